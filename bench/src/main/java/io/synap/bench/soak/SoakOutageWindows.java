package io.synap.bench.soak;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** The periods of planned server downtime. Times are those of {@link System#nanoTime}. Thread-safe. */
final class SoakOutageWindows {
    /** The time after an outage for clients to reconnect. */
    private static final Duration RECOVERY = Duration.ofSeconds(8);

    private static final Duration BUSY_RECOVERY = Duration.ofSeconds(20);

    /** The data loss window of a killed server that replies before fsync, with a margin for a busy machine. */
    private static final long UNSYNCED_NANOS = Duration.ofSeconds(1).toNanos();

    /** The placeholder length of an ongoing outage: longer than any run, but safe from overflow in subtractions. */
    private static final long OPEN_NANOS = Long.MAX_VALUE / 4;

    private record Outage(long begin, long end) {}

    private final List<Outage> killOutages = new CopyOnWriteArrayList<>();

    private final List<Outage> elections = new CopyOnWriteArrayList<>();
    private final long recoveryNanos;

    SoakOutageWindows() {
        this(false);
    }

    SoakOutageWindows(boolean busyMachine) {
        recoveryNanos = (busyMachine ? BUSY_RECOVERY : RECOVERY).toNanos();
    }

    /** Records an unplanned leader election that completed in this interval. It excuses only lost pub/sub messages. */
    void recordElection(long from, long to) {
        elections.add(new Outage(from - recoveryNanos, to));
    }

    /** Only one thread begins and ends outages. */
    void begin(long nanos) {
        killOutages.add(new Outage(nanos, nanos + OPEN_NANOS));
    }

    void end(long nanos) {
        killOutages.set(killOutages.size() - 1, new Outage(killOutages.getLast().begin(), nanos));
    }

    /** Whether a request in this interval may have failed or been delayed by a kill. */
    boolean overlapsOutage(long from, long to) {
        return overlaps(killOutages, from - recoveryNanos, to);
    }

    /** The remaining recovery time of the last outage, which has ended; not positive if none. */
    long remainingRecoveryNanos(long nanos) {
        return killOutages.isEmpty() ? 0 : killOutages.getLast().end() + recoveryNanos - nanos;
    }

    /** Whether a write in this interval may not have been fsynced when the server was killed. */
    boolean mayBeUnsynced(long from, long to) {
        return killOutages.stream()
                .anyMatch(each -> from - each.begin() <= UNSYNCED_NANOS && each.begin() - to <= UNSYNCED_NANOS);
    }

    /** Whether a pub/sub message in this interval may have been in flight to a subscriber that lost its connection. */
    boolean mayBeUndelivered(long from, long to) {
        return overlapsOutage(from, to + UNSYNCED_NANOS) || overlaps(elections, from - recoveryNanos, to);
    }

    private static boolean overlaps(List<Outage> outages, long from, long to) {
        return outages.stream().anyMatch(each -> from - each.end() <= 0 && each.begin() - to <= 0);
    }
}
