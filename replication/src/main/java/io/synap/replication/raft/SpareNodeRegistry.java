package io.synap.replication.raft;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** The spares that send heartbeats to a leader. Thread-safe. */
final class SpareNodeRegistry {
    private record SpareHeartbeat(SpareNodeStatus spare, long nanos) {}

    static final int COUNT_MAX = 64;

    private static final long SILENT_NANOS_MAX = TimeUnit.SECONDS.toNanos(3);
    private static final long RETENTION_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Map<String, SpareHeartbeat> heartbeats = new TreeMap<>();

    /** Records a heartbeat, unless another live spare has the same name or the registry is full. */
    synchronized void onHeartbeat(SpareNodeStatus spare, long nanos) {
        SpareHeartbeat previous = heartbeats.get(spare.member().name());
        boolean accepted = previous == null
                ? heartbeats.size() < COUNT_MAX
                : previous.spare.member().equals(spare.member()) || nanos - previous.nanos > SILENT_NANOS_MAX;
        if (accepted) {
            heartbeats.put(spare.member().name(), new SpareHeartbeat(spare, nanos));
        }
    }

    /** Returns the spares that have sent a heartbeat within the last minute, sorted by name. */
    synchronized List<SpareNodeStatus> all(long nanos) {
        heartbeats.values().removeIf(heartbeat -> nanos - heartbeat.nanos > RETENTION_NANOS);
        return heartbeats.values().stream()
                .map(heartbeat -> nanos - heartbeat.nanos > SILENT_NANOS_MAX
                        ? new SpareNodeStatus(
                                heartbeat.spare.member(),
                                /* reachable= */ false,
                                -1,
                                heartbeat.spare.capabilities(),
                                Optional.empty())
                        : heartbeat.spare)
                .toList();
    }

    /** Removes the entry of a voter, unless it is still reporting a full sync. */
    synchronized void removeVoter(String name, long nanos) {
        SpareHeartbeat last = heartbeats.get(name);
        if (last != null && (last.spare.fullSync().isEmpty() || nanos - last.nanos > SILENT_NANOS_MAX)) {
            heartbeats.remove(name);
        }
    }
}
