package io.synap.replication.raft;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** The spares that send heartbeats to a leader. Thread-safe. */
final class SpareNodeRegistry {
    private record SpareHeartbeat(SpareNodeStatus spare, long nanos) {}

    static final int COUNT_MAX = 64;

    private static final long SILENT_NANOS_MAX = TimeUnit.SECONDS.toNanos(3);
    private static final long RETENTION_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Map<String, SpareHeartbeat> heartbeats = new TreeMap<>();

    /** Records a heartbeat, unless another server that runs has this name. */
    synchronized void onHeartbeat(SpareNodeStatus spare, long nanos) {
        SpareHeartbeat before = heartbeats.get(spare.member().name());
        boolean accepted = before == null
                ? heartbeats.size() < COUNT_MAX
                : before.spare.member().equals(spare.member()) || nanos - before.nanos > SILENT_NANOS_MAX;
        if (accepted) {
            heartbeats.put(spare.member().name(), new SpareHeartbeat(spare, nanos));
        }
    }

    /** Those that have reported during the last minute, by name. */
    synchronized List<SpareNodeStatus> all(long nanos) {
        heartbeats.values().removeIf(each -> nanos - each.nanos > RETENTION_NANOS);
        return heartbeats.values().stream()
                .map(each -> nanos - each.nanos > SILENT_NANOS_MAX
                        ? new SpareNodeStatus(each.spare.member(), false, -1, each.spare.capabilities())
                        : each.spare)
                .toList();
    }

    /** Forgets a spare, because it votes. */
    synchronized void remove(String name) {
        heartbeats.remove(name);
    }
}
