package io.synap.server.cluster.sharding;

import io.synap.engine.Shard;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.operation.ShardControlOperation;
import io.synap.protocol.operation.ShardMigrationFrames;
import io.synap.protocol.state.ShardImage;
import io.synap.protocol.state.ShardImageOverrunException;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.protocol.tiering.RunId;
import io.synap.protocol.tiering.RunStore;
import io.synap.replication.log.OperationLog;
import io.synap.replication.log.WalPosition;
import io.synap.replication.log.WalTailer;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.node.ReplicationRole;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One attempt to migrate a shard to another group, on the leader of the group that has it. Confined to one thread.
 *
 * <ol>
 *   <li>It sends the history files, an image of the shard, and then the shard's operations from the log, while clients use the shard.
 *   <li>When the other group has almost everything, this one commits that the shard is leaving. Requests for it wait.
 *   <li>The other group gets the last operations, and commits that it serves the shard.
 *   <li>This group removes its data, and tells clients where the shard is.
 * </ol>
 *
 * <p>Sealing continues meanwhile: the other group writes the files of later runs itself, when it executes their operations.
 *
 * <p>After a failure in the first step nothing has changed for clients. After the second step there is no way back,
 * because the other group may serve the shard already: each leader of this group attempts again until that group
 * confirms it, or is declared lost.
 */
final class MigrationSource {

    private static final Logger LOG = LoggerFactory.getLogger(MigrationSource.class);

    /** The shard stops changing when a round has had less than this to send, or after the last round. */
    private static final long FREEZE_BYTES_MAX = 64 << 10;

    private static final int ROUNDS_MAX = 20;
    private static final long LOG_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

    private static final long ROOM_HEAP_BYTES = 400;
    private static final long QUEUE_HEAP_BYTES = 2_400;
    private static final long GROUP_HEAP_BYTES = 1_500;

    private final DataNode node;
    private final OperationLog log;
    private final ShardMigrationCommitter writer;
    private final ShardLeaderClient target;
    private final int index;
    private final int to;
    private final NativeBuffer header = new NativeBuffer(ShardMigrationFrames.HEADER_BYTES);
    private final NativeBuffer chunk = new NativeBuffer(ShardMigrationCommitter.CHUNK_BYTES_MAX);
    private final MigrationFileSender files;
    private int filled;

    /** Whether an operation since the last load can have brought the runs of another shard. */
    private boolean hasCopiedRoom;

    /** The target's last reported step. */
    private long step;

    /** The feature level that the target has accepted. */
    private int level;

    // What the frames so far have reached.
    private long sequence;
    private long time;

    MigrationSource(
            DataNode node,
            OperationLog log,
            ShardMigrationCommitter writer,
            ShardLeaderClient target,
            int index,
            int to) {
        this.node = node;
        this.log = log;
        this.writer = writer;
        this.target = target;
        this.index = index;
        this.to = to;
        this.files = new MigrationFileSender(node, index, target, to, this::hold);
    }

    void run() throws IOException, InterruptedException {
        Shard shard = node.engine().shard(index);
        ShardPlacement first = shard.placement();
        boolean isLeaving = first.state() == State.LEAVING;
        ShardPlacement leaving = isLeaving ? first : new ShardPlacement(State.LEAVING, to, first.moves() + 1);
        if (!isLeaving) {
            files.ensureFits();
            Set<Bytes> topics = new LinkedHashSet<>();
            writer.commit(-1L, operations -> topics.addAll(ColocationRules.topicsToShare(node, index)));
            ColocationRules.share(node, topics, index, to);
        }
        // What follows relies on what the group has committed, not on what only this node has executed.
        writer.commit(isLeaving ? 1L << index : -1L, operations -> ensureMovable(first));
        level = node.featureLevel().inUse();
        DataInputStream begun = begin(leaving.moves() - 1, isLeaving, shard);
        step = begun.readLong();
        if (step == MigrationTarget.ALREADY_MIGRATED && !isLeaving) {
            throw new RpcRefusedException("group " + to + " knows of later moves of shard " + index
                    + "; one of the groups has the data of an earlier time");
        }
        if (step == MigrationTarget.ALREADY_MIGRATED
                && begun.available() > 0
                && MigrationTarget.isAfterTakeOver(begun.readLong(), leaving)) {
            writer.supersede(index, leaving, to);
            return;
        }
        if (step == MigrationTarget.ALREADY_MIGRATED && begun.available() > 0 && begun.readBoolean()) {
            if (!node.featureLevel().allows(FeatureLevel.SUPERSEDED_SHARDS)) {
                // An earlier version would serve the copy, and then remove it with the writes that it has accepted.
                throw new IOException("the shard has left that group again; upgrade all members of this group");
            }
            // If this group was restored from a backup of the cutover, the shard can have returned, and this copy be
            // the only one. Otherwise the poll of the owner removes it.
            writer.setPlacement(index, leaving, new ShardPlacement(State.SERVED, to, leaving.moves()));
            LOG.warn(
                    "shard {} has left group {} again, so this group keeps its copy until the owner answers; if the"
                            + " shard had returned after a backup, serve the copy with './synap cluster take-over {}'",
                    index,
                    to,
                    node.groups().self());
            return;
        }
        if (step != MigrationTarget.ALREADY_MIGRATED) {
            if (isLeaving) {
                sendImage();
                // A poll can have removed the copy, and a restored target must not serve an empty image.
                ensureMovable(first);
                load(MigrationTarget.THEN_SERVE);
            } else {
                files.copyInRounds();
                sendWhileServed(first, leaving);
            }
        }
        writer.setPlacement(index, leaving, new ShardPlacement(State.AWAY, to, leaving.moves()));
    }

    /** Another member can have led in between. All shards are locked, unless this one is leaving. */
    private void ensureMovable(ShardPlacement expected) throws IOException {
        Shard shard = node.engine().shard(index);
        if (!shard.placement().equals(expected) || (expected.state() != State.LEAVING && !shard.isServed())) {
            throw new IOException("shard " + index + " has moved meanwhile");
        }
        if (shard.isServed() && !ColocationRules.topicsToShare(node, index).isEmpty()) {
            // The next attempt shares it.
            throw new IOException("a topic has begun to use shard " + index + " and others");
        }
    }

    /** The target may not understand what was stored after a rise of the level. The next attempt asks it again. */
    private void ensureAcceptedLevel() throws IOException {
        if (node.featureLevel().inUse() > level) {
            throw new IOException("the feature level has risen while shard " + index + " was copied");
        }
    }

    private DataInputStream begin(long moves, boolean isLeaving, Shard shard) throws IOException {
        return target.call(MigrationTarget.BEGIN, out -> {
            out.writeInt(index);
            out.writeInt(node.groups().self());
            out.writeLong(moves);
            out.writeBoolean(isLeaving);
            out.writeLong(shard.usedBytes());
            out.writeLong(node.time().now());
            out.writeInt(level);
            out.writeLong(heapBytes(shard));
        });
    }

    /** An estimate, without consumers and the names of objects. */
    private static long heapBytes(Shard shard) {
        return ROOM_HEAP_BYTES * shard.streams().roomCount()
                + QUEUE_HEAP_BYTES * shard.queues().count()
                + GROUP_HEAP_BYTES
                        * (shard.streams().groupCount() + shard.topics().groupCount());
    }

    private void sendWhileServed(ShardPlacement first, ShardPlacement leaving)
            throws IOException, InterruptedException {
        String hold = "move of shard " + index;
        try (WalTailer tailer = log.follow(node.sequences())) {
            log.holds().hold(hold, tailer.start().segment());
            sendImage();
            load(MigrationTarget.THEN_LOAD);
            long sent = Long.MAX_VALUE;
            for (int round = 0; round < ROUNDS_MAX && sent > FREEZE_BYTES_MAX; round++) {
                sent = addOperations(tailer, Long.MAX_VALUE);
                load(MigrationTarget.THEN_LOAD);
            }
            long begin = System.nanoTime();
            addUntil(tailer, freeze(first, leaving));
            load(MigrationTarget.THEN_SERVE);
            LOG.info(
                    "shard {} has moved to group {}; its requests waited for {} ms",
                    index,
                    to,
                    TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin));
        } finally {
            log.holds().release(hold);
        }
    }

    /** Returns the sequence of the operation after which the shard does not change. */
    private long freeze(ShardPlacement first, ShardPlacement leaving) throws IOException, InterruptedException {
        Shard shard = node.engine().shard(index);
        long[] last = new long[1];
        writer.commit(-1L, operations -> {
            ensureMovable(first);
            ensureAcceptedLevel();
            operations.execute(index, new ShardControlOperation.Place(leaving));
            last[0] = shard.sequence();
        });
        return last[0];
    }

    /** The last files follow when the image is closed, because an open one keeps what the shard changes. */
    private void sendImage() throws IOException, InterruptedException {
        try (ShardImage image = node.engine().openImage(index)) {
            Set<RunId> runs = image.runs().keySet();
            try (RunStore.Pin _ = files.keep(runs)) {
                addItems(image);
                var _ = files.copy(runs);
            }
        }
    }

    private void addItems(ShardImage image) throws IOException, InterruptedException {
        try (image) {
            while (image.next((items, length) -> add(ShardMigrationFrames.ITEMS, items, Math.toIntExact(length)))) {
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
            }
            sequence = image.sequence();
            time = image.time();
            add(sequence, 0, 0);
        } catch (ShardImageOverrunException overrun) {
            throw new IOException("shard " + index + " changes faster than it is copied", overrun);
        }
    }

    /** An operation is in the log's files a moment after its commit. */
    private void addUntil(WalTailer tailer, long last) throws IOException, InterruptedException {
        Semaphore readable = new Semaphore(0);
        Runnable wake = readable::release;
        log.onReadable(wake);
        try {
            log.requestSync();
            var _ = addOperations(tailer, last);
            while (sequence < last) {
                if (!readable.tryAcquire(LOG_NANOS_MAX, TimeUnit.NANOSECONDS)) {
                    throw new IOException("the log does not have the last operations of shard " + index);
                }
                var _ = addOperations(tailer, last);
            }
        } finally {
            log.removeOnReadable(wake);
        }
    }

    /** Adds the operations of the shard that the log has, up to a sequence; returns their size. */
    private long addOperations(WalTailer tailer, long last) throws IOException {
        long bytes = 0;
        WalPosition end = log.readableEnd();
        while (sequence < last && tailer.next(end)) {
            if (tailer.shard() != index || tailer.sequence() <= sequence) {
                continue;
            }
            sequence = tailer.sequence();
            time = Math.max(time, tailer.time());
            long operation = tailer.operation();
            byte type = EncodedOperation.type(operation);
            hasCopiedRoom |= type == OperationType.ROOM_LOAD_PART;
            // These are about this group.
            if (!OperationType.isOfRecords(type) && !OperationType.isOfMoves(type)) {
                add(sequence, operation, EncodedOperation.length(operation));
                bytes += EncodedOperation.length(operation);
            }
        }
        return bytes;
    }

    private void add(long frameSequence, long content, int length) throws IOException {
        ShardMigrationFrames.putHeader(header.address(), length, frameSequence, time);
        add(header.address(), ShardMigrationFrames.HEADER_BYTES);
        add(content, length);
    }

    private void add(long address, int length) throws IOException {
        for (int done = 0; done < length; ) {
            if (filled == ShardMigrationCommitter.CHUNK_BYTES_MAX) {
                send(MigrationTarget.THEN_NOTHING);
            }
            int part = Math.min(length - done, ShardMigrationCommitter.CHUNK_BYTES_MAX - filled);
            RawMemory.copy(address + done, chunk.address() + filled, part);
            filled += part;
            done += part;
        }
    }

    private long hold(List<RunId> runs) throws IOException {
        // A copy of files can outlast a term.
        if (node.role() != ReplicationRole.PRIMARY) {
            throw new IOException("this server is not the leader any more");
        }
        step = target.call(MigrationTarget.HOLD, out -> {
                    out.writeInt(index);
                    out.writeLong(step);
                    ShardGroupRpcCodec.writeRuns(out, runs);
                })
                .readLong();
        return step;
    }

    private void load(int then) throws IOException, InterruptedException {
        if (hasCopiedRoom) {
            hasCopiedRoom = false;
            var _ = files.copyPresent();
        }
        send(then);
    }

    private void send(int then) throws IOException {
        if (node.engine().shard(index).isServed()) {
            ensureAcceptedLevel();
        }
        step = target.call(MigrationTarget.CHUNK, out -> {
                    out.writeInt(index);
                    out.writeLong(step);
                    out.writeByte(then);
                    out.writeLong(sequence);
                    out.write(RawMemory.toArray(chunk.address(), filled));
                })
                .readLong();
        filled = 0;
    }
}
