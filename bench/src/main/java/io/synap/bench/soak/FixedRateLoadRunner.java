package io.synap.bench.soak;

import io.synap.bench.load.FixedRateSchedule;
import io.synap.bench.soak.SoakFindings.Kind;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Runs the steps of one soak test load on a fixed schedule. A late step starts at once, and its latency counts from the
 * scheduled time. The test kills servers on purpose, and steps may fail around such a kill. Confined to the thread that
 * runs it.
 *
 * @param family the name of the workload
 * @param timed whether step latencies are recorded
 */
record FixedRateLoadRunner(String family, double stepsPerSecond, boolean timed, SoakLoad load) {
    /**
     * Steps that lag more than this are skipped. Otherwise the backlog from a kill would flood the restarting server.
     */
    private static final long LAG_NANOS_MAX = Duration.ofSeconds(2).toNanos();

    /**
     * With {@code --busy-machine}, this many failures plus 1 % of the successful steps are tolerated outside server
     * kills.
     */
    private static final int FAILURES_TOLERATED = 3;

    /** Runs until the latch opens, and then checks the remaining writes. */
    void run(SoakContext run, CountDownLatch end) {
        FixedRateSchedule schedule = new FixedRateSchedule(System.nanoTime(), stepsPerSecond);
        Map<Kind, Long> outcomes = new EnumMap<>(Kind.class);
        try {
            while (!end.await(schedule.nextNanos() - System.nanoTime(), TimeUnit.NANOSECONDS)) {
                if (System.nanoTime() - schedule.nextNanos() > LAG_NANOS_MAX) {
                    run.findings().add(Kind.SKIPPED);
                } else {
                    outcomes.merge(step(run, schedule.nextNanos()), 1L, Long::sum);
                }
                recordLatency(run, schedule.nextNanos());
                schedule.issue();
            }
            long failures = outcomes.getOrDefault(Kind.FAILED, 0L);
            if (failures > FAILURES_TOLERATED + outcomes.getOrDefault(Kind.STEP, 0L) / 100) {
                run.findings().fault(Kind.ERROR, family + ": " + failures + " steps failed without a kill");
            }
            load.finish();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException | RuntimeException e) {
            run.findings().fault(Kind.ERROR, family + ": the last check failed: " + e);
        }
    }

    private Kind step(SoakContext run, long dueNanos) throws InterruptedException {
        try {
            load.step();
            run.findings().add(Kind.STEP);
            return Kind.STEP;
        } catch (IOException | RuntimeException e) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            } else if (run.outages().overlapsOutage(dueNanos, System.nanoTime())) {
                run.findings().add(Kind.INTERRUPTED);
                return Kind.INTERRUPTED;
            }
            String text = family + ": a step failed without a kill: " + e;
            if (run.plan().busyMachine()) {
                run.findings().note(Kind.FAILED, text);
                return Kind.FAILED;
            }
            run.findings().fault(Kind.ERROR, text);
            return Kind.ERROR;
        }
    }

    /** A skipped step counts with its delay. Otherwise a long stall would look like a short one. */
    private void recordLatency(SoakContext run, long dueNanos) {
        if (timed) {
            long now = System.nanoTime();
            run.latencies().record(family, dueNanos, now, run.outages().overlapsOutage(dueNanos, now));
        }
    }
}
