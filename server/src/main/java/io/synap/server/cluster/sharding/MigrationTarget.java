package io.synap.server.cluster.sharding;

import io.synap.engine.Shard;
import io.synap.protocol.HashSlots;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.ShardControlOperation;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.protocol.tiering.RunId;
import io.synap.server.cluster.sharding.ShardLeaderClient.Body;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives migrating shards from other groups, on the leader. Thread-safe. See {@link MigrationSource} for the steps.
 *
 * <p>Each response has the sequence of the shard's last step, and the next request must name it. So a late request, or
 * one of an earlier attempt, changes nothing.
 */
final class MigrationTarget {

    static final String BEGIN = "begin shard";
    static final String CHUNK = "piece of shard";
    static final String HOLD = "hold history files";

    static final String TAKE_OVER = "take over shards";
    static final String DISCARD = "discard superseded shards";

    /** A shard that is taken over counts as moved at least so much more often than any group knows. */
    private static final long TAKEN_OVER_MOVES = 1 << 16;

    /**
     * The response to {@link #BEGIN} if this group has got the shard before. Its number of moves follows, and whether the
     * shard has left this group again. Earlier versions omit them.
     */
    static final long ALREADY_MIGRATED = -1;

    /** Action after a chunk. */
    static final int THEN_NOTHING = 0;

    static final int THEN_LOAD = 1;
    static final int THEN_SERVE = 2;

    private static final Logger LOG = LoggerFactory.getLogger(MigrationTarget.class);

    /** Deadlines move with a shard, so they end so much too early or too late at most. */
    private static final long CLOCK_SKEW_MILLIS_MAX = 1_000;

    private static final long SILENT_NANOS_MAX = TimeUnit.SECONDS.toNanos(60);

    private final DataNode node;
    private final ShardMigrationCommitter writer;
    private final AtomicLongArray lastRequestNanos = new AtomicLongArray(HashSlots.SHARDS);

    /** The shards whose image is arriving while their source serves them. */
    private final Set<Integer> beforeFirstLoad = ConcurrentHashMap.newKeySet();

    MigrationTarget(DataNode node, ShardMigrationCommitter writer) {
        this.node = node;
        this.writer = writer;
        restartTimeouts();
        // A follower sees no requests.
        node.onRoleChange(this::restartTimeouts);
    }

    private void restartTimeouts() {
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            lastRequestNanos.set(shard, System.nanoTime());
        }
    }

    /** Removes what has arrived of a shard until now, except history files, and expects a copy. */
    Body begin(DataInputStream in) throws IOException, InterruptedException {
        int index = in.readInt();
        ShardPlacement arriving = new ShardPlacement(State.ARRIVING, in.readInt(), in.readLong());
        boolean isLeaving = in.readBoolean();
        long bytes = in.readLong();
        long time = in.readLong();
        int level = in.readInt();
        // Earlier versions do not send it.
        long heapBytes = in.available() > 0 ? in.readLong() : 0;
        Shard shard = node.engine().shard(index);
        // Nobody else can serve a shard that is leaving.
        if (isLeaving) {
            beforeFirstLoad.remove(index);
        } else {
            ensureFits(bytes - shard.usedBytes(), heapBytes, time, level);
            beforeFirstLoad.add(index);
        }
        lastRequestNanos.set(index, System.nanoTime());
        long[] step = {ALREADY_MIGRATED};
        long[] moves = new long[1];
        boolean[] hasLeft = new boolean[1];
        writer.commit(1L << index, operations -> {
            ShardPlacement current = shard.placement();
            moves[0] = current.moves();
            hasLeft[0] = current.state() == State.AWAY || current.state() == State.ARRIVING;
            if (shard.placement().moves() <= arriving.moves()) {
                if (shard.placement().state() == State.SERVED) {
                    throw new RpcRefusedException(
                            shard.placement().isSuperseded()
                                    ? node.groups().describeSuperseded(index)
                                    : "group " + node.groups().self() + " serves shard " + index + " too");
                }
                // The next poll of the source marks this copy as superseded.
                if (shard.placement().isOwned() && isAfterTakeOver(arriving.moves(), shard.placement())) {
                    throw new IOException("group " + node.groups().self() + " has a copy of shard " + index
                            + " from before its take-over");
                }
                operations.execute(index, new ShardControlOperation.Place(arriving));
                step[0] = shard.moveStep();
            }
        });
        return out -> {
            out.writeLong(step[0]);
            out.writeLong(moves[0]);
            out.writeBoolean(hasLeft[0]);
        };
    }

    private void ensureFits(long bytes, long heapBytes, long time, int level) throws IOException {
        String group = "group " + node.groups().self();
        DataMemoryBudget budget = node.budget();
        if (budget.maxBytes() > 0 && budget.usedBytes() + bytes > budget.maxBytes()) {
            throw new RpcRefusedException(group + " has no memory for " + bytes + " more bytes (memory.max)");
        }
        if (heapBytes > 0 && RetainedHeapLimit.isReachedWith(heapBytes)) {
            throw new RpcRefusedException(group + " has no heap for " + heapBytes + " more bytes of queues, rooms and"
                    + " groups; set a larger one with SYNAP_JAVA_OPTS=-Xmx");
        }
        writer.ensureDiskSpace();
        if (!node.featureLevel().allows(level)) {
            String lacks = group + " does not have feature level " + level;
            // A leader raises the level a moment after its election, so the sender tries again.
            throw level <= FeatureLevel.MAX
                    ? new IOException(lacks + " yet; upgrade and start all of its members")
                    : new RpcRefusedException(lacks + "; upgrade it first");
        }
        long skew = Math.abs(node.time().now() - time);
        if (skew > CLOCK_SKEW_MILLIS_MAX) {
            throw new IOException("the time of " + group + " differs by " + skew + " ms; it approaches slowly");
        }
    }

    /** Logs a hold on history files. Without any it only restarts the timeout. */
    Body hold(DataInputStream in) throws IOException, InterruptedException {
        int index = in.readInt();
        long after = in.readLong();
        List<RunId> runs = ShardGroupRpcCodec.runs(in);
        Shard shard = node.engine().shard(index);
        long[] step = new long[1];
        node.featureLevel().use(FeatureLevel.HISTORY, true);
        writer.commit(1L << index, operations -> {
            var _ = arriving(shard, after);
            if (!runs.isEmpty()) {
                operations.execute(index, new ShardControlOperation.Hold(runs));
            }
            step[0] = shard.moveStep();
            lastRequestNanos.set(index, System.nanoTime());
        });
        return out -> out.writeLong(step[0]);
    }

    private ShardPlacement arriving(Shard shard, long step) throws IOException {
        ShardPlacement current = shard.placement();
        if (current.state() != State.ARRIVING || shard.moveStep() != step) {
            throw new IOException(
                    "group " + node.groups().self() + " has given up this copy of shard " + shard.index());
        }
        return current;
    }

    /** Stores the next chunk; can load the chunks, and serve the shard. */
    Body receiveChunk(DataInputStream in) throws IOException, InterruptedException {
        int index = in.readInt();
        long after = in.readLong();
        int then = in.readByte();
        long sequence = in.readLong();
        Bytes chunk = Bytes.of(in.readNBytes(ShardMigrationCommitter.CHUNK_BYTES_MAX));
        // Any other chunk can belong to the cutover, which may use the reserve of the log.
        if (then == THEN_LOAD || (then == THEN_NOTHING && beforeFirstLoad.contains(index))) {
            writer.ensureDiskSpace();
        }
        if (then != THEN_NOTHING) {
            beforeFirstLoad.remove(index);
        }
        Shard shard = node.engine().shard(index);
        long[] step = new long[1];
        writer.commit(1L << index, operations -> {
            ShardPlacement current = arriving(shard, after);
            if (chunk.length() > 0) {
                operations.execute(index, new ShardControlOperation.Piece(chunk));
            }
            if (then != THEN_NOTHING) {
                operations.execute(index, new ShardControlOperation.Load(sequence));
            }
            if (then == THEN_SERVE) {
                operations.execute(
                        index,
                        new ShardControlOperation.Place(new ShardPlacement(State.SERVED, 0, current.moves() + 1)));
            }
            step[0] = shard.moveStep();
            lastRequestNanos.set(index, System.nanoTime());
        });
        if (then == THEN_SERVE) {
            LOG.info("this group serves shard {}", index);
        }
        return out -> out.writeLong(step[0]);
    }

    /** Its count follows from the time, because the highest one may be known only to a group that is lost. */
    static ShardPlacement takenOver(DataNode node) {
        return new ShardPlacement(State.SERVED, 0, node.time().now() * TAKEN_OVER_MOVES);
    }

    /** Whether a take-over lies between a placement and another group's number of moves. Then that group can lack the data. */
    static boolean isAfterTakeOver(long moves, ShardPlacement own) {
        return moves - own.moves() >= TAKEN_OVER_MOVES;
    }

    /**
     * Serves shards without their data. A fenced shard keeps its data and counts as taken over too: a lost group can have got it since the
     * backup, and its return must not remove the writes from here on.
     */
    Body takeOver(DataInputStream in, RestoredGroupFence fence) throws IOException, InterruptedException {
        long shards = in.readLong();
        List<Integer> lost = ShardGroupRpcCodec.groups(in);
        ShardPlacement served = takenOver(node);
        int[] emptied = new int[1];
        writer.commit(shards, operations -> {
            for (long rest = shards; rest != 0; rest &= rest - 1) {
                int index = Long.numberOfTrailingZeros(rest);
                ShardPlacement current = node.engine().shard(index).placement();
                if (current.state() == State.AWAY || current.state() == State.ARRIVING) {
                    operations.execute(
                            index,
                            new ShardControlOperation.Place(
                                    new ShardPlacement(State.AWAY, current.group(), current.moves())));
                    operations.execute(index, new ShardControlOperation.Place(served));
                    emptied[0]++;
                } else if (current.state() == State.SERVED && node.engine().isFenced(index)) {
                    operations.execute(index, new ShardControlOperation.Place(served));
                }
            }
        });
        LOG.warn("this group has taken over {} shards without their data", emptied[0]);
        fence.settle(lost);
        return Body.NONE;
    }

    /** Removes all superseded shards or none, and answers their number. The request names the shards that have an owner. */
    Body discard(DataInputStream in) throws IOException, InterruptedException {
        long owned = in.readLong();
        Map<Integer, ShardPlacement> removed = new TreeMap<>();
        writer.commit(-1L, operations -> {
            for (int index = 0; index < HashSlots.SHARDS; index++) {
                ShardPlacement current = node.engine().shard(index).placement();
                if (!current.isSuperseded()) {
                    continue;
                }
                if ((owned & 1L << index) == 0) {
                    throw new RpcRefusedException("no other group that answers has shard " + index
                            + ", so this copy can be the only one; start its owner, or take the shard over");
                }
                removed.put(index, new ShardPlacement(State.AWAY, current.group(), current.moves()));
            }
            removed.forEach((index, away) -> operations.execute(index, new ShardControlOperation.Place(away)));
        });
        LOG.warn("this group has discarded its copies of the shards {}", removed.keySet());
        return out -> out.writeInt(removed.size());
    }

    /** Removes the copies that nobody continues. The other group still has these shards, and can begin again. */
    void removeAbandoned() throws IOException, InterruptedException {
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            ShardPlacement current = node.engine().shard(index).placement();
            if (current.state() == State.ARRIVING
                    && System.nanoTime() - lastRequestNanos.get(index) > SILENT_NANOS_MAX) {
                LOG.warn("group {} has not completed the move of shard {}", current.group(), index);
                writer.setPlacement(index, current, new ShardPlacement(State.AWAY, current.group(), current.moves()));
            }
        }
    }
}
