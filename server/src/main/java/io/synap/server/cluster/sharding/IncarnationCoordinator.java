package io.synap.server.cluster.sharding;

import io.synap.engine.Shard;
import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Incarnations;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.replication.clock.ClusterTime;
import io.synap.server.cluster.sharding.TopologyRpcs.RecoveryRequest;
import io.synap.server.cluster.sharding.TopologyRpcs.RecoveryResponse;
import io.synap.server.core.node.DataNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the numbers of a recovered shard above those that the surviving shard groups know. Thread-safe; its methods
 * block, and those that change something run on the leader.
 *
 * <p>Each group stores the highest {@linkplain Incarnations incarnation} of the cluster in a system record, and the
 * leaders exchange it. Together with the other groups' wall clocks, it protects a recovery on a machine whose clock is
 * behind. In the same exchange, a restored group learns the ownership epochs that its shards have reached since the backup.
 */
final class IncarnationCoordinator {
    /**
     * What an incarnation must exceed.
     *
     * @param wallMillis the wall clock of the group whose clock is furthest ahead
     */
    record Knowledge(long incarnation, long wallMillis) {}

    private static final String RECORD = "incarnation";
    private static final Logger LOG = LoggerFactory.getLogger(IncarnationCoordinator.class);

    private final DataNode node;
    private final ShardMigrationCommitter committer;

    /** The clock skew of each other group's leader at the last poll; positive if it was ahead of this machine. */
    private final Map<Integer, Long> clockLeadMillis = new ConcurrentHashMap<>();

    IncarnationCoordinator(DataNode node, ShardMigrationCommitter committer) {
        this.node = node;
        this.committer = committer;
    }

    void onPoll(int group, ClusterTime time) {
        clockLeadMillis.put(group, time.wallMillis() - node.time().clusterTime().wallMillis());
    }

    /** The highest incarnation that this group knows; 0 if no shard of the cluster is known to have been recovered. */
    long highestKnown() {
        node.groups().recordIncarnation(stored());
        return node.groups().highestIncarnation();
    }

    /** Must be called before shards are locked. */
    Knowledge knowledge() {
        long leadMillis = clockLeadMillis.values().stream().reduce(0L, Math::max);
        return new Knowledge(highestKnown(), node.time().clusterTime().wallMillis() + leadMillis);
    }

    private long stored() {
        SystemRecordState record = node.records().get(RECORD);
        return record == null ? 0 : Long.parseLong(new String(record.value().toArray(), StandardCharsets.UTF_8));
    }

    /** Stores the highest known incarnation, unless the record has it. The leader calls this periodically. */
    void store() throws IOException, InterruptedException {
        long highest = highestKnown();
        if (highest > stored()) {
            committer.storeRecord(RECORD, Long.toString(highest));
        }
    }

    /** Tells another group of an incarnation, and adopts what that group knows. */
    void exchange(ShardLeaderClient peer, long incarnation) throws IOException, InterruptedException {
        RecoveryResponse response = peer.call(
                TopologyRpcs.RECOVERY, new RecoveryRequest(node.groups().ownGroup(), incarnation));
        node.groups().recordIncarnation(response.incarnation());
        for (Map.Entry<Integer, Long> entry : response.ownershipEpochs().entrySet()) {
            ShardPlacement placement = node.engine().shard(entry.getKey()).placement();
            // The lost state had exactly this epoch, so a group that has received the shard since then still wins.
            if (isServed(placement) && placement.epoch() < entry.getValue()) {
                committer.setPlacement(
                        entry.getKey(), placement, new ShardPlacement(State.SERVED, 0, entry.getValue()));
            }
        }
    }

    RecoveryResponse handleExchange(RecoveryRequest request) {
        node.groups().recordIncarnation(request.incarnation());
        NavigableMap<Integer, Long> epochs = new TreeMap<>();
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            ShardPlacement known = node.groups().latestPlacement(shard);
            if (!known.isOwned() && known.group() == request.group()) {
                epochs.put(shard, known.epoch());
            }
        }
        return new RecoveryResponse(highestKnown(), epochs);
    }

    /** Repeats the incarnation with which a restored group has started, after it has heard from the other groups. */
    void renewAfterRestore() throws IOException, InterruptedException {
        Knowledge known = knowledge();
        committer.commit(
                -1L,
                operations -> start(operations, known, index -> {
                    Shard shard = node.engine().shard(index);
                    return shard.incarnation() != 0 && isServed(shard.placement());
                }));
    }

    /**
     * Starts an incarnation of shards that a lost group may have served. They must be locked, and not yet be served, so
     * that the change feed takes the versions of the lost group as earlier than their placement.
     *
     * @param shards bit i is shard i
     */
    void startBeforeServing(ShardMigrationCommitter.Operations operations, long shards, Knowledge known) {
        start(operations, known, shard -> (shards & 1L << shard) != 0);
    }

    /** Serves the locked shards of a lost group in another incarnation. */
    void takeOver(ShardMigrationCommitter.Operations operations, long shards, Knowledge known) {
        startBeforeServing(operations, shards, known);
        for (long remaining = shards; remaining != 0; remaining &= remaining - 1) {
            int shard = Long.numberOfTrailingZeros(remaining);
            operations.execute(shard, new ShardControlOperation.SetPlacement(TakeOverEpochs.placement(node, shard)));
        }
    }

    private void start(ShardMigrationCommitter.Operations operations, Knowledge known, IntPredicate isRecovered) {
        int[] shards = IntStream.range(0, HashSlots.SHARDS).filter(isRecovered).toArray();
        long highest = IntStream.of(shards)
                .mapToLong(shard -> node.engine().shard(shard).sequence())
                .reduce(known.incarnation(), Math::max);
        long incarnation = Incarnations.next(highest, known.wallMillis());
        if (shards.length > 0 && !Incarnations.followsClock(highest, known.wallMillis())) {
            LOG.warn("the wall clocks are wrong, or one was ahead at an earlier recovery, so versions, ids and offsets"
                    + " continue 2^32 above the known ones; see docs/reference/backup.md");
        }
        for (int shard : shards) {
            operations.execute(shard, new ShardControlOperation.StartIncarnation(incarnation));
        }
    }

    private static boolean isServed(ShardPlacement placement) {
        return placement.state() == State.SERVED && !placement.isSuperseded();
    }
}
