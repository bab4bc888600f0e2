package io.synap.server.cluster.membership;

import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.MemberCapabilities;
import io.synap.replication.raft.MemberStatus;
import io.synap.replication.raft.RaftGroupClient;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The last known version and limits of the other members, also of those that are down. Thread-safe; its RPCs block. */
final class MemberCapabilitiesCache {
    private static final Logger LOG = LoggerFactory.getLogger(MemberCapabilitiesCache.class);

    private final RaftGroupClient group;
    private final String self;
    private final Supplier<MemberCapabilities> own;
    private final Map<String, MemberCapabilities> known = new ConcurrentHashMap<>();

    MemberCapabilitiesCache(RaftGroupClient group, String self, Supplier<MemberCapabilities> own) {
        this.group = group;
        this.self = self;
        this.own = own;
    }

    MemberCapabilities own() {
        return own.get();
    }

    List<String> otherNames() {
        return group.others(self).stream().map(ClusterMember::name).toList();
    }

    /** Requests the status of a member, and remembers its capabilities. */
    MemberStatus fetchStatus(String name) throws IOException {
        MemberStatus response = group.fetchStatus(name);
        known.put(name, response.capabilities());
        return response;
    }

    /** Asks members in parallel, and returns the status of those that respond. */
    Map<String, MemberStatus> fetch(List<String> names) {
        Map<String, MemberStatus> responses = fetchStatuses(group, names);
        responses.forEach((name, status) -> known.put(name, status.capabilities()));
        return responses;
    }

    static Map<String, MemberStatus> fetchStatuses(RaftGroupClient group, List<String> names) {
        Map<String, MemberStatus> responses = new ConcurrentHashMap<>();
        try (ExecutorService requests = Executors.newVirtualThreadPerTaskExecutor()) {
            for (String name : names) {
                requests.execute(() -> {
                    try {
                        responses.put(name, group.fetchStatus(name));
                    } catch (IOException unreachable) {
                        LOG.debug("{} does not answer", name, unreachable);
                    }
                });
            }
        }
        return responses;
    }

    /** Whether a member is known not to understand this feature level. */
    boolean isAnyBelow(int level) {
        return known.values().stream().anyMatch(each -> each.levelMax() < level);
    }

    /** Whether data of this size can have been admitted by a current member with more memory than this one. */
    boolean isFromLargerMember(long usedBytes) {
        known.keySet().retainAll(otherNames());
        long limit = own().memoryBytesMax();
        return known.values().stream().anyMatch(each -> MemberCapabilities.isMoreMemory(each.memoryBytesMax(), limit))
                || (!known.keySet().containsAll(otherNames()) && MemberCapabilities.isMoreMemory(usedBytes, limit));
    }
}
