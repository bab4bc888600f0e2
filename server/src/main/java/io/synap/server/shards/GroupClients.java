package io.synap.server.shards;

import io.synap.replication.consensus.Group;
import io.synap.replication.consensus.Member;
import io.synap.server.node.Node;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/**
 * Opens clients for the groups of the cluster, the own one included. Thread-safe.
 *
 * @param listText the text of the current {@link GroupList}
 */
public record GroupClients(Node node, Group own, Supplier<String> listText) {

    /** For most requests. Some wait for a commit, or until a shard is loaded. */
    static final Duration PATIENCE = Duration.ofSeconds(15);

    public GroupClients(Node node, Group own) {
        this(node, own, () -> node.groups().list());
    }

    /** A client for the leader of a group. The caller closes it. */
    public GroupClient of(int group, Duration patience) {
        return new GroupClient(own, group, () -> members(group), this::list, patience);
    }

    GroupClient of(int group) {
        return of(group, PATIENCE);
    }

    GroupList list() {
        return GroupList.of(listText.get());
    }

    /** The members of a group; none if there is no such group. */
    List<Member> members(int group) {
        GroupList list = list();
        return group == list.self() ? own.others("") : list.members().getOrDefault(group, List.of());
    }
}
