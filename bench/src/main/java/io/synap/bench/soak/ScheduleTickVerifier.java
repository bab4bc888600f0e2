package io.synap.bench.soak;

import io.synap.bench.soak.SoakFindings.Kind;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;

/** A schedule that ticks every second. Each tick must be one message, which a worker may receive again. Thread-safe. */
final class ScheduleTickVerifier implements SoakLoad {
    static final String SCHEDULE = "tick";

    private final InstantSource clock;
    private final SoakFindings findings;

    /** The message of each job: one entry for each second of the run. */
    private final Map<String, Long> messages = new HashMap<>();

    private Instant next;

    ScheduleTickVerifier(Instant first, InstantSource clock, SoakFindings findings) {
        next = first;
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
        judgeBefore(clock.instant().minus(DeliveryCheckedLoad.PATIENCE));
    }

    @Override
    public void finish() throws IOException, InterruptedException {
        Instant end = clock.instant();
        DeliveryCheckedLoad.await(() -> hasAllBefore(end));
        judgeBefore(end);
    }

    private synchronized boolean hasAllBefore(Instant end) {
        Instant tick = next;
        while (messages.containsKey(job(tick))) {
            tick = tick.plusSeconds(1);
        }
        return !tick.isBefore(end);
    }

    private synchronized void judgeBefore(Instant end) {
        for (; next.isBefore(end); next = next.plusSeconds(1)) {
            if (messages.containsKey(job(next))) {
                findings.add(Kind.TICK);
            } else {
                findings.fault(Kind.LOST, "schedule: " + job(next) + " has not run");
            }
        }
    }

    private static String job(Instant tick) {
        return SCHEDULE + "@" + tick;
    }
}
