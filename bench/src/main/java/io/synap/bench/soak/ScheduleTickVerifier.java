package io.synap.bench.soak;

import io.synap.bench.soak.SoakFindings.Kind;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;

/**
 * Verifies that a schedule that fires every second publishes exactly one message per tick. Redeliveries are allowed.
 * Thread-safe.
 */
final class ScheduleTickVerifier implements SoakLoad {
    static final String SCHEDULE = "tick";

    private final InstantSource clock;
    private final SoakFindings findings;

    /** The message id by job id: one entry per second of the run. */
    private final Map<String, Long> messages = new HashMap<>();

    private Instant nextUnverifiedTick;

    ScheduleTickVerifier(Instant first, InstantSource clock, SoakFindings findings) {
        nextUnverifiedTick = first;
        this.clock = clock;
        this.findings = findings;
    }

    synchronized void received(String job, long messageId) {
        Long earlier = messages.putIfAbsent(job, messageId);
        if (earlier != null && earlier != messageId) {
            findings.fault(Kind.ERROR, "schedule: " + job + " was published twice");
        }
    }

    @Override
    public void step() {
        verifyTicksBefore(clock.instant().minus(DeliveryCheckedLoad.DELIVERY_TIMEOUT));
    }

    @Override
    public void finish() throws IOException, InterruptedException {
        Instant end = clock.instant();
        DeliveryCheckedLoad.await(() -> hasAllBefore(end));
        verifyTicksBefore(end);
    }

    private synchronized boolean hasAllBefore(Instant end) {
        Instant tick = nextUnverifiedTick;
        while (messages.containsKey(jobId(tick))) {
            tick = tick.plusSeconds(1);
        }
        return !tick.isBefore(end);
    }

    private synchronized void verifyTicksBefore(Instant end) {
        for (; nextUnverifiedTick.isBefore(end); nextUnverifiedTick = nextUnverifiedTick.plusSeconds(1)) {
            if (messages.containsKey(jobId(nextUnverifiedTick))) {
                findings.add(Kind.TICK);
            } else {
                findings.fault(Kind.LOST, "schedule: " + jobId(nextUnverifiedTick) + " has not run");
            }
        }
    }

    private static String jobId(Instant tick) {
        return SCHEDULE + "@" + tick;
    }
}
