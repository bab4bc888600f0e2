package io.synap.server.core.profile;

import java.time.Duration;
import java.util.Locale;
import jdk.jfr.EventSettings;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;

/** The events of Java Flight Recorder that a profile can be made of. Immutable. */
enum JfrSampleType {
    /**
     * Samples each thread by its CPU time, including native code and the kernel. Available only on Linux. The JDK marks
     * it as experimental, so it is never a default.
     */
    CPU_TIME("jdk.CPUTimeSample", "microseconds"),
    /** Samples the threads that are executing Java code. */
    EXECUTION("jdk.ExecutionSample", "samples"),
    ALLOCATION("jdk.ObjectAllocationSample", "bytes");

    static final String LOST = "jdk.CPUTimeSamplesLost";

    private final String event;
    private final String unit;

    JfrSampleType(String event, String unit) {
        this.event = event;
        this.unit = unit;
    }

    static JfrSampleType ofCpu() {
        return "Linux".equals(System.getProperty("os.name")) ? CPU_TIME : EXECUTION;
    }

    /**
     * Enables only the sampling events, so the recording contains no environment variables, system properties or
     * arguments.
     */
    void enable(Recording recording, Duration interval, int samplesPerSecondMax) {
        EventSettings settings = recording.enable(event).withStackTrace();
        var _ = switch (this) {
            case CPU_TIME -> {
                settings.with("throttle", interval.toMillis() + "ms");
                yield recording.enable(LOST);
            }
            case EXECUTION -> settings.withPeriod(interval);
            case ALLOCATION -> settings.with("throttle", samplesPerSecondMax + "/s");
        };
    }

    /** A sample's weight, in the {@link #unit}. */
    long weight(RecordedEvent sample) {
        return switch (this) {
            case CPU_TIME -> sample.getDuration("samplingPeriod").toNanos() / 1000;
            case EXECUTION -> 1;
            case ALLOCATION -> sample.getLong("weight");
        };
    }

    String event() {
        return event;
    }

    String unit() {
        return unit;
    }

    String text() {
        return name().toLowerCase(Locale.ROOT);
    }
}
