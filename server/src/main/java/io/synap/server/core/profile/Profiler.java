package io.synap.server.core.profile;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import javax.management.JMException;
import javax.management.ObjectName;
import jdk.jfr.FlightRecorder;
import jdk.jfr.Recording;
import jdk.jfr.RecordingState;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records one CPU or allocation profile of this process with Java Flight Recorder (JFR), on a dedicated thread.
 * Thread-safe. JFR is process-wide, so only one recording can run at a time.
 */
public final class Profiler {
    public static final long DURATION_MILLIS_MIN = 100;
    public static final long DURATION_MILLIS_MAX = 300_000;

    private static final Logger LOG = LoggerFactory.getLogger(Profiler.class);
    private static final Semaphore RECORDING_PERMIT = new Semaphore(1);

    /** The recording ends early at this size. */
    private static final long FILE_BYTES_MAX = 64 << 20;

    /** The disk space needed for the recording, its last chunk, and a copy of both. */
    private static final long FREE_BYTES_MIN = 3 * FILE_BYTES_MAX;

    private static final int FRAMES_MAX = 128;
    private static final int INTERVAL_MILLIS_MIN = 4;
    private static final int ALLOCATIONS_PER_SECOND = 500;

    /**
     * The maximum number of samples in one JFR chunk (a segment of the recording): one per 128 KiB of heap, at most
     * 2000. The parser holds the stacks of two chunks on the heap, up to 10 KB per sample.
     */
    private static final int CHUNK_SAMPLES_MAX = RecordedProfile.heapShare(128 << 10, 2000);

    private final JfrSampleType sampleType;
    private final Duration duration;
    private final boolean includeCollapsedStacks;
    private final CountDownLatch cancelled = new CountDownLatch(1);

    /** @throws SynapException INVALID_ARGUMENT unless the event is cpu, java or alloc */
    public Profiler(String event, Duration duration, boolean includeCollapsedStacks) {
        this.sampleType = switch (event) {
            case "cpu" -> JfrSampleType.ofCpu();
            case "java" -> JfrSampleType.EXECUTION;
            case "alloc" -> JfrSampleType.ALLOCATION;
            default -> throw new SynapException(ErrorCode.INVALID_ARGUMENT, "'event' must be cpu, java or alloc");
        };
        this.duration = duration;
        this.includeCollapsedStacks = includeCollapsedStacks;
    }

    /**
     * Starts recording in the background. The stage completes with the profile as JSON, or fails with NOT_SUPPORTED if
     * the process cannot record.
     *
     * @throws SynapException LIMIT_REACHED during another recording
     */
    public CompletionStage<byte[]> start() {
        if (!RECORDING_PERMIT.tryAcquire()) {
            throw new SynapException(ErrorCode.LIMIT_REACHED, "another profile is being recorded; wait for its end");
        }
        return CompletableFuture.supplyAsync(
                this::profileAndReleasePermit,
                task -> Thread.ofPlatform().name("synap-profile").daemon().start(task));
    }

    /** Ends the recording early. */
    public void cancel() {
        cancelled.countDown();
    }

    private byte[] profileAndReleasePermit() {
        try {
            return profile();
        } catch (IOException | IllegalStateException | NoClassDefFoundError | InterruptedException e) {
            LOG.warn("a profile could not be recorded", e);
            throw new SynapException(
                    ErrorCode.NOT_SUPPORTED,
                    "the server cannot record; it needs the module jdk.jfr and free space in its temporary folder: "
                            + e);
        } finally {
            RECORDING_PERMIT.release();
        }
    }

    private byte[] profile() throws IOException, InterruptedException {
        Path file = Files.createTempFile("synap-profile-", ".jfr");
        try {
            ensureDiskSpace(file.toFile().getUsableSpace());
            raiseStackDepth();
            Instant start;
            Duration recorded;
            try (Recording recording = new Recording()) {
                record(recording);
                recording.dump(file);
                start = recording.getStartTime();
                recorded = Duration.between(start, recording.getStopTime());
            }
            RecordedProfile profile = new RecordedProfile(sampleType);
            profile.read(file);
            return profile.json(start, recorded, includeCollapsedStacks)
                    .toString()
                    .getBytes(StandardCharsets.UTF_8);
        } finally {
            Files.delete(file);
        }
    }

    /** Checks the free space up front, because JFR terminates the process if it cannot write. */
    static void ensureDiskSpace(long freeBytes) throws IOException {
        if (freeBytes < FREE_BYTES_MIN) {
            throw new IOException((freeBytes >> 20) + " MiB are free, but " + (FREE_BYTES_MIN >> 20) + " are needed");
        }
    }

    /**
     * Runs the recording. A chunk has a sample limit and lasts at least a second, so a machine with many cores samples
     * less often.
     */
    private void record(Recording recording) throws InterruptedException {
        int cores = Runtime.getRuntime().availableProcessors();
        long intervalMillis = Math.max(INTERVAL_MILLIS_MIN, Math.ceilDiv(1000 * cores, CHUNK_SAMPLES_MAX));
        // The time in which a chunk reaches its sample limit at the highest sampling rate.
        Duration chunkDuration = Duration.ofMillis(
                sampleType == JfrSampleType.ALLOCATION
                        ? 1000L * CHUNK_SAMPLES_MAX / ALLOCATIONS_PER_SECOND
                        : CHUNK_SAMPLES_MAX * intervalMillis / cores);
        recording.setName("synap profile");
        sampleType.enable(recording, Duration.ofMillis(intervalMillis), ALLOCATIONS_PER_SECOND);
        recording.start();
        LOG.info("recording a profile for {} ms", duration.toMillis());
        long end = System.nanoTime() + duration.toNanos();
        while (!cancelled.await(Math.min(chunkDuration.toNanos(), end - System.nanoTime()), TimeUnit.NANOSECONDS)
                && end - System.nanoTime() > 0
                && recording.getSize() < FILE_BYTES_MAX) {
            // Taking a snapshot makes JFR start another chunk.
            FlightRecorder.getFlightRecorder().takeSnapshot().close();
        }
        // The recorder stops its recordings itself when the process gets a signal to end.
        if (recording.getState() != RecordingState.RUNNING) {
            throw new SynapException(ErrorCode.SHUTTING_DOWN, "the recording was stopped from outside");
        }
        var _ = recording.stop();
    }

    /**
     * Raises JFR's stack depth, because the default of 64 frames truncates the stacks of HTTP requests. It can be set
     * only before JFR starts.
     */
    private static void raiseStackDepth() {
        if (FlightRecorder.isInitialized()) {
            return;
        }
        try {
            var _ = ManagementFactory.getPlatformMBeanServer()
                    .invoke(
                            new ObjectName("com.sun.management:type=DiagnosticCommand"),
                            "jfrConfigure",
                            new Object[] {new String[] {"stackdepth=" + FRAMES_MAX}},
                            new String[] {String[].class.getName()});
        } catch (JMException e) {
            LOG.warn("profiles keep only the default number of frames: {}", e.toString());
        }
    }
}
