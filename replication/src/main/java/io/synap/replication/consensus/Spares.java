package io.synap.replication.consensus;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** The spares that send heartbeats to a leader. Thread-safe. */
final class Spares {
    private record Report(Spare spare, long nanos) {}

    static final int COUNT_MAX = 64;

    private static final long SILENT_NANOS_MAX = TimeUnit.SECONDS.toNanos(3);
    private static final long KEPT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Map<String, Report> reports = new TreeMap<>();

    /** Records a heartbeat, unless another server that runs has this name. */
    synchronized void hear(Spare spare, long nanos) {
        Report before = reports.get(spare.member().name());
        boolean accepted = before == null
                ? reports.size() < COUNT_MAX
                : before.spare.member().equals(spare.member()) || nanos - before.nanos > SILENT_NANOS_MAX;
        if (accepted) {
            reports.put(spare.member().name(), new Report(spare, nanos));
        }
    }

    /** Those that have reported during the last minute, by name. */
    synchronized List<Spare> all(long nanos) {
        reports.values().removeIf(each -> nanos - each.nanos > KEPT_NANOS);
        return reports.values().stream()
                .map(each -> nanos - each.nanos > SILENT_NANOS_MAX
                        ? new Spare(each.spare.member(), false, -1, each.spare.setup())
                        : each.spare)
                .toList();
    }

    /** Forgets a spare, because it votes. */
    synchronized void forget(String name) {
        reports.remove(name);
    }
}
