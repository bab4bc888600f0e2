package io.synap.server.cluster.sharding;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.raft.ClusterMember;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The admin operations on shard groups, on any member. Thread-safe; its methods block. */
public final class ShardGroupAdmin {

    /**
     * A group.
     *
     * @param shards those that it has; bit i is shard i
     * @param state null if its leader does not answer
     */
    public record GroupOverview(
            int number,
            List<ClusterMember> members,
            long shards,
            @Nullable ShardGroupStatus state) {}

    private static final Logger LOG = LoggerFactory.getLogger(ShardGroupAdmin.class);
    private static final Pattern MEMBER = Pattern.compile("[\\w.-]{1,64}@[^\\s,@]{1,255}:\\d{1,5}");
    private static final int MEMBERS_MAX = 16;
    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(2);

    /** Longer than an election takes. */
    private static final long FAILING_NANOS_MAX = TimeUnit.SECONDS.toNanos(20);

    /** Of those that fail after they have run for some seconds. */
    private static final int LONG_ATTEMPTS_MAX = 3;

    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final ShardLeaderClientFactory clients;
    private final ShardGroupTopology groups;

    public ShardGroupAdmin(ShardLeaderClientFactory clients) {
        this.clients = clients;
        this.groups = clients.node().groups();
    }

    /** Asks the leaders of all groups at the same time. */
    public List<GroupOverview> list() {
        ClusterTopology list = clients.topology();
        Set<Integer> numbers = new TreeSet<>(list.others());
        numbers.add(list.self());
        Map<Integer, ShardGroupStatus> states = new ConcurrentHashMap<>();
        try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
            numbers.forEach(group -> executor.execute(() -> fetchStatus(group, states)));
        }
        states.forEach((group, state) -> state.moves().forEach((shard, moves) -> groups.serves(group, shard, moves)));
        return numbers.stream()
                .map(group -> {
                    ShardGroupStatus state = states.get(group);
                    List<ClusterMember> members = state == null ? clients.members(group) : state.members();
                    return new GroupOverview(group, members, groups.shardsOf(group), state);
                })
                .toList();
    }

    private void fetchStatus(int group, Map<Integer, ShardGroupStatus> states) {
        try (ShardLeaderClient client = clients.of(group, STATUS_TIMEOUT)) {
            states.put(group, ShardGroupStatus.fetch(client));
        } catch (IOException unreachable) {
            LOG.debug("group {} does not answer", group, unreachable);
        }
    }

    /**
     * Makes a cluster without data a further group, and returns its number.
     *
     * @param members some or all of its members, as in cluster.nodes and separated by commas
     */
    public int add(String members) throws IOException {
        List<String> each = List.of(members.split(",", -1));
        if (each.size() > MEMBERS_MAX || !each.stream().allMatch(MEMBER.asMatchPredicate())) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT,
                    "members are written as in cluster.nodes, such as m1@db4:15700,m2@db5:15700");
        }
        try (ShardLeaderClient first = clients.of(ShardGroupTopology.FIRST)) {
            return first.call(TopologyChangeExecutor.ADD, out -> out.writeUTF(members))
                    .readInt();
        }
    }

    /** Removes a group that has no shards. */
    public boolean remove(int group) throws IOException {
        try (ShardLeaderClient first = clients.of(ShardGroupTopology.FIRST)) {
            var _ = first.call(TopologyChangeExecutor.REMOVE, out -> out.writeInt(group));
            return true;
        }
    }

    /**
     * Lets a group serve, without their data, the shards that no group has that answers; returns their number. A shard that
     * was leaving for a lost group stays in its source, with its data.
     *
     * @param lost the groups that are given up; all others must answer
     */
    public int takeOver(int to, List<Integer> lost) throws IOException {
        var _ = known(to);
        long missing = -1L;
        long elsewhere = 0;
        Map<Integer, Long> leaving = new TreeMap<>();
        boolean isInCutover = false;
        List<GroupOverview> all = list();
        for (GroupOverview each : all) {
            ShardGroupStatus state = each.state();
            if ((state == null) != lost.contains(each.number())) {
                throw new RpcRefusedException("group " + each.number()
                        + (state == null
                                ? " does not answer; name it as lost if it never will"
                                : " answers, so it is not lost"));
            }
            if (state != null && state.leaving() != 0) {
                leaving.put(each.number(), state.leaving());
            }
            for (int shard : state == null ? Set.<Integer>of() : state.moves().keySet()) {
                isInCutover |= (missing & 1L << shard) == 0;
                missing &= ~(1L << shard);
                elsewhere |= each.number() == to ? 0 : 1L << shard;
            }
        }
        for (Map.Entry<Integer, Long> each : leaving.entrySet()) {
            if (lost.isEmpty() || isInCutover) {
                throw ShardMigrationScheduler.stillMoving(each.getKey());
            }
            call(each.getKey(), ShardMigrationScheduler.ABORT, each.getValue(), lost);
        }
        if (!lost.isEmpty()) {
            ensureNoOlderCopy(all, to);
        }
        call(to, MigrationTarget.TAKE_OVER, lost.isEmpty() ? missing : ~elsewhere, lost);
        return Long.bitCount(missing);
    }

    /**
     * A restored group lists a shard that has left until its first poll. The receiver would not mark that shard as taken over, so the
     * return of a lost group could remove its writes.
     */
    private static void ensureNoOlderCopy(List<GroupOverview> all, int to) throws RpcRefusedException {
        Map<Integer, Map<Integer, Long>> moves = new TreeMap<>();
        for (GroupOverview each : all) {
            ShardGroupStatus state = each.state();
            moves.put(each.number(), state == null ? Map.of() : state.moves());
        }
        for (Map.Entry<Integer, Long> own : moves.getOrDefault(to, Map.of()).entrySet()) {
            for (Map.Entry<Integer, Map<Integer, Long>> other : moves.entrySet()) {
                if (other.getValue().getOrDefault(own.getKey(), Long.MAX_VALUE) < own.getValue()) {
                    throw new RpcRefusedException("group " + other.getKey() + " still has an older copy of shard "
                            + own.getKey() + "; repeat this when it has reached group " + to);
                }
            }
        }
    }

    /** Lets a restored group stop waiting for groups that will return. It takes over no shard, so it returns 0. */
    public int stopWaiting(int restored, List<Integer> down) throws IOException {
        down.forEach(this::known);
        for (GroupOverview each : list()) {
            if (each.state() != null && down.contains(each.number())) {
                throw new RpcRefusedException("group " + each.number() + " answers, so it is not down");
            }
        }
        call(known(restored), MigrationTarget.TAKE_OVER, 0, down);
        return 0;
    }

    /** Removes a group's copies of the shards that others have after a take-over; returns their number. */
    public int discard(int group) throws IOException {
        try (ShardLeaderClient client = clients.of(known(group))) {
            long owned = list().stream()
                    .map(GroupOverview::state)
                    .filter(Objects::nonNull)
                    .flatMap(state -> state.moves().keySet().stream())
                    .mapToLong(shard -> 1L << shard)
                    .reduce(0, (all, shard) -> all | shard);
            return client.call(MigrationTarget.DISCARD, out -> out.writeLong(owned))
                    .readInt();
        }
    }

    private void call(int receiver, String kind, long shards, List<Integer> lost) throws IOException {
        try (ShardLeaderClient client = clients.of(receiver)) {
            var _ = client.call(kind, out -> {
                out.writeLong(shards);
                for (int group : lost) {
                    out.writeInt(group);
                }
            });
        }
    }

    private int known(int group) {
        if (clients.members(group).isEmpty()) {
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, "the cluster has no group " + group);
        }
        return group;
    }

    /** Moves a shard, also while leaders change; returns false if the group has it already. */
    public boolean move(int shard, int to) throws IOException {
        if (shard < 0 || shard >= HashSlots.SHARDS) {
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, "the shards are 0 to " + (HashSlots.SHARDS - 1));
        }
        boolean moves = groups.owner(shard) != known(to);
        int longAttempts = 0;
        boolean inProgress = false;
        long heard = System.nanoTime();
        for (int owner = groups.owner(shard); owner != to; owner = groups.owner(shard)) {
            try (ShardLeaderClient client = clients.of(owner)) {
                long count = client.call(ShardMigrationScheduler.MOVE, out -> {
                            out.writeInt(shard);
                            out.writeInt(to);
                        })
                        .readLong();
                heard = System.nanoTime();
                inProgress = count == ShardMigrationScheduler.IN_PROGRESS;
                if (!inProgress) {
                    groups.serves(to, shard, count);
                    break;
                }
            } catch (IOException failed) {
                longAttempts += inProgress ? 1 : 0;
                inProgress = false;
                if (failed instanceof RpcRefusedException
                        || Thread.currentThread().isInterrupted()
                        || longAttempts == LONG_ATTEMPTS_MAX
                        || System.nanoTime() - heard > FAILING_NANOS_MAX) {
                    throw failed;
                }
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
        return moves;
    }
}
