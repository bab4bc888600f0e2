package io.synap.server.cluster;

import io.synap.replication.consensus.Group;
import io.synap.replication.consensus.Member;
import io.synap.replication.consensus.Setup;
import io.synap.replication.consensus.Standing;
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
final class MemberSetups {
    private static final Logger LOG = LoggerFactory.getLogger(MemberSetups.class);

    private final Group group;
    private final String self;
    private final Supplier<Setup> own;
    private final Map<String, Setup> known = new ConcurrentHashMap<>();

    MemberSetups(Group group, String self, Supplier<Setup> own) {
        this.group = group;
        this.self = self;
        this.own = own;
    }

    Setup own() {
        return own.get();
    }

    List<String> otherNames() {
        return group.others(self).stream().map(Member::name).toList();
    }

    /** Requests the status of a member, and remembers its capabilities. */
    Standing ask(String name) throws IOException {
        Standing response = group.ask(name);
        known.put(name, response.setup());
        return response;
    }

    /** Asks members in parallel, and returns the capabilities of those that respond. */
    Map<String, Setup> fetch(List<String> names) {
        Map<String, Setup> responses = fetch(group, names);
        known.putAll(responses);
        return responses;
    }

    static Map<String, Setup> fetch(Group group, List<String> names) {
        Map<String, Setup> responses = new ConcurrentHashMap<>();
        try (ExecutorService requests = Executors.newVirtualThreadPerTaskExecutor()) {
            for (String name : names) {
                requests.execute(() -> {
                    try {
                        responses.put(name, group.ask(name).setup());
                    } catch (IOException away) {
                        LOG.debug("{} does not answer", name, away);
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
        return known.values().stream().anyMatch(each -> Setup.isMoreMemory(each.memoryBytesMax(), limit))
                || (!known.keySet().containsAll(otherNames()) && Setup.isMoreMemory(usedBytes, limit));
    }
}
