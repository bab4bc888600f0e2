package io.synap.server.shards;

import io.synap.protocol.Slots;
import io.synap.protocol.state.Placement.State;
import io.synap.replication.clock.ClusterTime;
import io.synap.server.node.Groups;
import io.synap.server.node.Node;
import io.synap.server.node.Role;
import io.synap.server.shards.GroupClient.Body;
import io.synap.server.time.NodeTime;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the leader of another group again and again where it is and which shards it has, until that group is removed. It runs on each
 * member, on a thread of its own.
 */
final class GroupWatch {

    static final long INTERVAL_MILLIS = 500;

    private static final Logger LOG = LoggerFactory.getLogger(GroupWatch.class);
    private static final Duration PATIENCE = Duration.ofSeconds(2);

    /** How far the time catches up in one round: ten percent. */
    private static final long APPROACH_MILLIS = INTERVAL_MILLIS / 10;

    private final Node node;
    private final Groups groups;
    private final GroupClients clients;
    private final GroupChanges changes;
    private final int group;

    GroupWatch(GroupClients clients, GroupChanges changes, int group) {
        this.node = clients.node();
        this.groups = node.groups();
        this.clients = clients;
        this.changes = changes;
        this.group = group;
    }

    boolean run() throws IOException, InterruptedException {
        boolean answered = true;
        try (GroupClient client = clients.of(group, PATIENCE)) {
            while (groups.others().contains(group)) {
                try {
                    ask(client);
                    answered = true;
                } catch (IOException | RuntimeException away) {
                    groups.leader(group, null);
                    if (answered && !Thread.currentThread().isInterrupted()) {
                        LOG.warn("the leader of group {} does not answer: {}", group, away.getMessage());
                    }
                    answered = false;
                }
                Thread.sleep(INTERVAL_MILLIS);
            }
        }
        return true;
    }

    private void ask(GroupClient client) throws IOException, InterruptedException {
        long begin = System.nanoTime();
        DataInputStream answer = client.ask(GroupState.QUESTION, Body.NONE);
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin) + 1;
        GroupState state = GroupState.read(answer);
        GroupList its = GroupList.parse(answer.readUTF());
        if (its.self() != group) {
            throw new IOException("group " + its.self() + " runs at its addresses");
        }
        state.moves().forEach((shard, moves) -> groups.serves(group, shard, moves));
        groups.leader(group, state.leader().in(group));
        follow(state.time(), millis);
        if (node.role() == Role.PRIMARY) {
            var _ = changes.change(present -> {
                GroupList next = group == Groups.FIRST ? present.withGroupsOf(its) : present;
                return next.members().containsKey(group) ? next.with(group, state.members()) : next;
            });
        }
    }

    /**
     * Deadlines move with their shards, so the groups need one time. A group without data takes over that of the first one. Otherwise the
     * one that is behind catches up slowly.
     */
    private void follow(ClusterTime other, long agoMillisMax) {
        NodeTime time = node.time();
        boolean leads = node.role() == Role.PRIMARY;
        if (isEmpty()) {
            if (group == Groups.FIRST) {
                time.follow(other, agoMillisMax);
            }
            if (leads) {
                time.lead(0);
            }
        } else if (leads && groups.shardsOf(group) != 0) {
            time.lead(Math.min(other.stateMillis(), time.now() + APPROACH_MILLIS));
        }
    }

    private boolean isEmpty() {
        return IntStream.range(0, Slots.SHARDS)
                .allMatch(shard -> node.engine().shard(shard).placement().state() == State.AWAY);
    }
}
