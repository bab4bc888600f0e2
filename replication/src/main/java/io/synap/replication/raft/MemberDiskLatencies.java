package io.synap.replication.raft;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The flush latency of this member and, while it leads, of the other voters (decision 104). Thread-safe. A follower's latency is the time
 * until the leader has its acknowledgement, so it includes the network and the leader's own lack of CPU.
 */
public final class MemberDiskLatencies {
    // Guarded by this.
    private final FlushLatency ownLatency = new FlushLatency();
    private final Map<String, FlushLatency> followers = new TreeMap<>();

    /**
     * Takes one sample; see {@link FlushLatency#tick}.
     *
     * @param matchIndexes the match indexes of the other voters; empty unless this member is the leader
     */
    synchronized void tick(long lastIndex, long flushIndex, Map<String, Long> matchIndexes) {
        ownLatency.tick(lastIndex, flushIndex);
        followers.keySet().retainAll(matchIndexes.keySet());
        matchIndexes.forEach((name, index) ->
                followers.computeIfAbsent(name, _ -> new FlushLatency()).tick(lastIndex, index));
    }

    /** The current latency of this member's disk. */
    public synchronized long ownMillis() {
        return ownLatency.millis();
    }

    /** Whether the disk of this member has been slow for some seconds. */
    synchronized boolean isOwnDiskSlow() {
        return ownLatency.isSlow();
    }

    /** Whether a follower has acknowledged entries slowly for some seconds. */
    public synchronized boolean isSlow(String follower) {
        FlushLatency latency = followers.get(follower);
        return latency != null && latency.isSlow();
    }

    /**
     * Whether a follower has acknowledged entries quickly for some seconds. At the start of a term, followers are
     * neither slow nor fast.
     */
    public synchronized boolean isFast(String follower) {
        FlushLatency latency = followers.get(follower);
        return latency != null && latency.isFast();
    }

    /**
     * The followers that are several times faster than this leader's slow disk. The list is empty unless they are a quorum, because
     * the commits of a successor would otherwise wait for a slow disk too.
     */
    public synchronized List<String> fasterQuorum() {
        List<String> faster = followers.entrySet().stream()
                .filter(entry -> entry.getValue().isMuchFasterThan(ownLatency))
                .map(Map.Entry::getKey)
                .toList();
        // A quorum is a majority of all voters: the followers plus this leader.
        return 2 * faster.size() > followers.size() + 1 ? faster : List.of();
    }
}
