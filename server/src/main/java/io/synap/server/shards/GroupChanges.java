package io.synap.server.shards;

import io.synap.engine.Shard;
import io.synap.engine.stream.Room;
import io.synap.protocol.Slots;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.SystemOperation;
import io.synap.protocol.state.Placement;
import io.synap.protocol.state.Placement.State;
import io.synap.replication.consensus.Member;
import io.synap.server.node.Groups;
import io.synap.server.node.Node;
import io.synap.server.shards.GroupClient.Body;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adds and removes shard groups, on the leaders. Thread-safe; changes are serialized. */
final class GroupChanges {

    /** For the first group. */
    static final String ADD = "add group";

    static final String REMOVE = "remove group";

    /** For the group that is added. It is the only request that a group of another cluster answers. */
    static final String JOIN = "join";

    private static final Logger LOG = LoggerFactory.getLogger(GroupChanges.class);
    private static final int ROUNDS_MAX = 10;

    private final Node node;
    private final GroupClients clients;
    private final ShardWriter writer;
    private final ReentrantLock changing = new ReentrantLock();

    private volatile @Nullable JoinTerms terms;

    GroupChanges(GroupClients clients, ShardWriter writer) {
        this.node = clients.node();
        this.clients = clients;
        this.writer = writer;
    }

    void require(JoinTerms required) {
        terms = required;
    }

    private Body offer(GroupList list) {
        return out -> {
            out.writeUTF(list.print());
            Objects.requireNonNull(terms).offer(out);
        };
    }

    /** Makes a cluster without data a further group, and answers its number. It can be repeated. */
    Body add(DataInputStream in) throws IOException, InterruptedException {
        List<Member> members = GroupList.members(in.readUTF());
        GroupList list = change(present -> new GroupList(
                        present.cluster().isEmpty() ? UUID.randomUUID().toString() : present.cluster(),
                        present.self(),
                        present.last(),
                        present.members())
                .with(Groups.FIRST, clients.members(Groups.FIRST)));
        try (GroupClient client = new GroupClient(clients.own(), 0, () -> members, () -> list, GroupClients.PATIENCE)) {
            // The first request only checks, so that a mistake uses up no number.
            int known = client.ask(JOIN, offer(list)).readInt();
            int number = known != 0 ? known : join(client);
            var _ = change(present -> present.with(number, members));
            LOG.info("the cluster has a group {}: {}", number, GroupList.print(members));
            return out -> out.writeInt(number);
        }
    }

    private int join(GroupClient client) throws IOException, InterruptedException {
        GroupList list = change(
                present -> new GroupList(present.cluster(), present.self(), present.last() + 1, present.members()));
        GroupList its = new GroupList(list.cluster(), list.last(), list.last(), list.members());
        return client.ask(JOIN, offer(its)).readInt();
    }

    /**
     * Gives up all shards, adopts the topology, and returns the number of this group. For the topology of the first
     * group it only checks whether it could, and returns 0 then.
     */
    Body join(DataInputStream in) throws IOException, InterruptedException {
        GroupList offered = GroupList.parse(in.readUTF());
        changing.lockInterruptibly();
        try {
            GroupList present = clients.list();
            boolean belongs = present.cluster().equals(offered.cluster());
            if (belongs && present.self() != Groups.FIRST) {
                return out -> out.writeInt(present.self());
            }
            if (belongs || !present.others().isEmpty()) {
                throw new RefusedException(
                        "these servers belong to " + (belongs ? "the first group" : "another cluster with groups"));
            }
            boolean checks = offered.self() == Groups.FIRST;
            writer.change(-1L, operations -> {
                ensureEmpty();
                for (int shard = 0; shard < Slots.SHARDS && !checks; shard++) {
                    operations.execute(shard, new SystemOperation.Place(new Placement(State.AWAY, Groups.FIRST, 0)));
                }
            });
            Objects.requireNonNull(terms).accept(in, !checks);
            if (!checks) {
                writer.keep(offered);
                LOG.info("this cluster has become group {} of another one", offered.self());
            }
            return out -> out.writeInt(checks ? 0 : offered.self());
        } finally {
            changing.unlock();
        }
    }

    /** All shards are locked. The audit log does not count, because each server with accounts has one. */
    private void ensureEmpty() throws RefusedException {
        for (int index = 0; index < Slots.SHARDS; index++) {
            Shard shard = node.engine().shard(index);
            long count =
                    shard.keyCount() + shard.queues().count() + shard.topics().topicCount();
            for (Room room : shard.streams().tables().all()) {
                count += node.isReservedRoom(Bytes.of(room.name())) ? 0 : 1;
            }
            if (count > 0) {
                throw new RefusedException(
                        "these servers have data, which would be lost; start them with empty folders");
            }
        }
    }

    /** Removes a group from the list, if the others have all shards. It does not have to run. */
    Body remove(DataInputStream in) throws IOException, InterruptedException {
        int removed = in.readInt();
        GroupList list = clients.list();
        if (!list.others().contains(removed)) {
            throw new RefusedException(
                    removed == Groups.FIRST ? "the first group cannot be removed" : "there is no group " + removed);
        }
        ensureWithout(removed, false);
        var _ = change(present -> present.without(removed));
        try {
            // A move to it can have started until all others knew that.
            ensureWithout(removed, true);
        } catch (IOException used) {
            var _ = change(present ->
                    present.with(removed, Objects.requireNonNull(list.members().get(removed))));
            throw used;
        }
        LOG.info("group {} does not belong to the cluster any more", removed);
        return Body.NONE;
    }

    /** @param isUnlisted whether to wait until each of the other groups has taken it off its list */
    private void ensureWithout(int removed, boolean isUnlisted) throws IOException, InterruptedException {
        long staying = 0;
        for (int group : clients.list().without(removed).members().keySet()) {
            try (GroupClient client = clients.of(group)) {
                GroupState state = GroupState.ask(client);
                for (int round = 0; isUnlisted && state.list().others().contains(removed); round++) {
                    if (round == ROUNDS_MAX) {
                        throw new IOException("group " + group + " does not reach the first group");
                    }
                    Thread.sleep(GroupWatch.INTERVAL_MILLIS);
                    state = GroupState.ask(client);
                }
                for (int shard : state.moves().keySet()) {
                    staying |= 1L << shard & ~state.leaving();
                }
            }
        }
        if (staying != -1L) {
            throw new RefusedException(Long.bitCount(~staying) + " shards are in group " + removed
                    + ", or are moving; './synap cluster rebalance --without " + removed + "' moves them away");
        }
    }

    /** Changes the topology, and returns it. */
    GroupList change(UnaryOperator<GroupList> change) throws IOException, InterruptedException {
        changing.lockInterruptibly();
        try {
            GroupList present = clients.list();
            GroupList next = change.apply(present);
            if (!next.equals(present)) {
                writer.keep(next);
            }
            return next;
        } finally {
            changing.unlock();
        }
    }
}
