package io.synap.server.cluster.membership;

import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.ClusterStatus;
import io.synap.replication.raft.MemberCapabilities;
import io.synap.replication.raft.MemberStatus;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.scheduler.Task;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches the last known version and limits of the other members, including those that are down. Thread-safe; its RPCs
 * block.
 */
final class MemberCapabilitiesCache {
    private static final Logger LOG = LoggerFactory.getLogger(MemberCapabilitiesCache.class);

    private final RaftGroupClient raftClient;
    private final String self;
    private final Supplier<MemberCapabilities> own;
    private final Map<String, MemberCapabilities> capabilitiesByMember = new ConcurrentHashMap<>();

    MemberCapabilitiesCache(RaftGroupClient raftClient, String self, Supplier<MemberCapabilities> own) {
        this.raftClient = raftClient;
        this.self = self;
        this.own = own;
    }

    MemberCapabilities own() {
        return own.get();
    }

    List<String> otherNames() {
        return raftClient.otherMembers(self).stream().map(ClusterMember::name).toList();
    }

    /** Requests the status of a member, and remembers its capabilities. */
    MemberStatus fetchStatus(String name) throws IOException {
        MemberStatus response = raftClient.fetchMemberStatus(name);
        capabilitiesByMember.put(name, response.capabilities());
        return response;
    }

    /** Queries the members in parallel, caches their capabilities, and returns the statuses of those that respond. */
    Map<String, MemberStatus> fetch(List<String> names) {
        Map<String, MemberStatus> responses = fetchStatuses(raftClient, names);
        responses.forEach((name, status) -> capabilitiesByMember.put(name, status.capabilities()));
        return responses;
    }

    /** Fetches the status of each member that this cluster status lists as reachable. */
    static Map<String, MemberStatus> fetchReachableStatuses(RaftGroupClient raftClient, ClusterStatus status) {
        List<String> reachable = status.members().stream()
                .filter(ClusterStatus.MemberProgress::reachable)
                .map(progress -> progress.member().name())
                .toList();
        return fetchStatuses(raftClient, reachable);
    }

    private static Map<String, MemberStatus> fetchStatuses(RaftGroupClient raftClient, List<String> names) {
        Map<String, MemberStatus> responses = new ConcurrentHashMap<>();
        List<Task> requests = new ArrayList<>();
        for (String name : names) {
            requests.add(raftClient.scheduler().start("synap-member-status", () -> {
                try {
                    responses.put(name, raftClient.fetchMemberStatus(name));
                } catch (IOException e) {
                    LOG.debug("{} does not answer", name, e);
                }
            }));
        }
        requests.forEach(Task::joinOrInterrupt);
        return responses;
    }

    /** Whether data of this size may have been admitted by a current member that has more memory than this member. */
    boolean isFromLargerMember(long usedBytes) {
        capabilitiesByMember.keySet().retainAll(otherNames());
        long ownLimitBytes = own().memoryBytesMax();
        // Either a member is known to have more memory, or some member's limit is unknown and the data clearly exceeds
        // this member's.
        return capabilitiesByMember.values().stream()
                        .anyMatch(capabilities ->
                                MemberCapabilities.isMoreMemory(capabilities.memoryBytesMax(), ownLimitBytes))
                || (!capabilitiesByMember.keySet().containsAll(otherNames())
                        && MemberCapabilities.isMoreMemory(usedBytes, ownLimitBytes));
    }
}
