package io.synap.bench.soak;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** The periods of planned server downtime. Times are those of {@link System#nanoTime}. Thread-safe. */
final class SoakOutageWindows {
    /** Clients need this time to find the server again, and a member to catch up. */
    private static final Duration RECOVERY = Duration.ofSeconds(8);

    private static final Duration BUSY_RECOVERY = Duration.ofSeconds(20);

    /** The data loss window of a killed server that replies before fsync, with a margin for a busy machine. */
    private static final long UNSYNCED_NANOS = Duration.ofSeconds(1).toNanos();

    /** Longer than any run, and short enough for differences of times. */
    private static final long OPEN_NANOS = Long.MAX_VALUE / 4;

    private record Outage(long begin, long end) {}

    private final List<Outage> all = new CopyOnWriteArrayList<>();

    private final List<Outage> elections = new CopyOnWriteArrayList<>();
    private final long recoveryNanos;

    SoakOutageWindows() {
        this(false);
    }

    SoakOutageWindows(boolean busyMachine) {
        recoveryNanos = (busyMachine ? BUSY_RECOVERY : RECOVERY).toNanos();
    }

    /** An election without a kill has ended between these times. It excuses only messages of channels. */
    void election(long from, long to) {
        elections.add(new Outage(from - recoveryNanos, to));
    }

    /** Only one thread begins and ends outages. */
    void begin(long nanos) {
        all.add(new Outage(nanos, nanos + OPEN_NANOS));
    }

    void end(long nanos) {
        all.set(all.size() - 1, new Outage(all.getLast().begin(), nanos));
    }

    /** Whether a request of this time may have failed or waited because of a kill. */
    boolean disturbed(long from, long to) {
        return overlaps(all, from - recoveryNanos, to);
    }

    /** The remaining recovery time of the last outage, which has ended; not positive if none. */
    long recoveryLeft(long nanos) {
        return all.isEmpty() ? 0 : all.getLast().end() + recoveryNanos - nanos;
    }

    /** Whether a write of this time may have been in the memory only when the server was killed. */
    boolean unsynced(long from, long to) {
        return all.stream()
                .anyMatch(each -> from - each.begin() <= UNSYNCED_NANOS && each.begin() - to <= UNSYNCED_NANOS);
    }

    /** Whether a message of this time may have been on its way to a subscriber that lost its connection. */
    boolean unheard(long from, long to) {
        return disturbed(from, to + UNSYNCED_NANOS) || overlaps(elections, from - recoveryNanos, to);
    }

    private static boolean overlaps(List<Outage> outages, long from, long to) {
        return outages.stream().anyMatch(each -> from - each.end() <= 0 && each.begin() - to <= 0);
    }
}
