package io.synap.server.cluster.sharding;

import io.synap.engine.Shard;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.oplog.ShardMigrationFrames;
import io.synap.protocol.state.ShardImage;
import io.synap.protocol.state.ShardImageOverrunException;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileStore;
import io.synap.replication.log.OperationLog;
import io.synap.replication.log.WalPosition;
import io.synap.replication.log.WalTailer;
import io.synap.server.cluster.sharding.MigrationRpcs.BeginShardRequest;
import io.synap.server.cluster.sharding.MigrationRpcs.BeginShardResponse;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.CutoverGate;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One attempt to migrate a shard to a target group. It runs on the leader of the source group, confined to one thread.
 * Each group stores a <em>placement</em> for the shard: its state there, the other group involved, and a migration
 * count that acts as the ownership epoch.
 *
 * <ol>
 * <li>While clients still use the shard, the source sends its history files (files of older stream events), an image
 * (snapshot) of the shard, and then the shard's operations from the log.
 * <li>When the target has almost caught up, the source commits the placement {@code LEAVING}. This starts the cutover,
 * during which requests for the shard wait.
 * <li>The target receives the last operations, and commits the placement {@code SERVED}.
 * <li>The source commits {@code AWAY}, removes its data, and routes clients to the target.
 * </ol>
 *
 * <p>Several chunks are in flight at a time, within the window that the target grants; see {@link RpcWindow}.
 *
 * <p>History files that are created after the image are not sent: the target writes them itself when it replays the
 * operations.
 *
 * <p>A failure in the first step changes nothing for clients. After the second step the migration cannot be rolled
 * back, because the target may already serve the shard. Every leader of the source group then retries until the target
 * confirms the migration or is declared lost. If the current owner may lack the data, the source keeps a
 * <em>superseded</em> copy, which it does not serve.
 */
final class MigrationSource {

    private static final Logger LOG = LoggerFactory.getLogger(MigrationSource.class);

    /** The cutover starts once the target lacks at most this many bytes of operations; see {@link #catchUp}. */
    private static final long CUTOVER_BYTES_MAX = 64 << 10;

    private static final int ROUNDS_MAX = 20;
    private static final long LOG_WAIT_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Longer than any attempt, which releases its hold when it ends. */
    private static final Duration HOLD_EXTENSION = Duration.ofDays(7);

    /** The estimated heap size of one stream. The next constants are those of other objects. */
    private static final long ROOM_HEAP_BYTES = 400;

    private static final long QUEUE_HEAP_BYTES = 2_400;
    private static final long CONSUMER_GROUP_HEAP_BYTES = 1_500;
    private static final long HISTORY_FILE_HEAP_BYTES = 400;

    private final DataNode node;
    private final OperationLog log;
    private final ShardMigrationCommitter committer;
    private final ShardLeaderClient target;
    private final int shardIndex;
    private final int targetGroup;
    private final NativeBuffer header = new NativeBuffer(ShardMigrationFrames.HEADER_BYTES);

    /** Collects frames (image data or operations) until they are sent to the target in one RPC. */
    private final NativeBuffer chunk = new NativeBuffer(ShardMigrationCommitter.CHUNK_BYTES_MAX);

    private final MigrationFileSender fileSender;
    private int chunkBytes;

    /**
     * Whether an operation since the last {@link #sendAndLoad} may have copied a stream from another shard. Its history
     * files must then be sent first.
     */
    private boolean hasCopiedStream;

    /** Null until the target has begun this attempt. */
    private @Nullable MigrationChunkSender chunkSender;

    /** The feature level (data format version) that the target has accepted. */
    private int acceptedFeatureLevel;

    // The sequence and time that the frames added so far have reached.
    private long sequence;
    private long time;

    MigrationSource(
            DataNode node,
            OperationLog log,
            ShardMigrationCommitter committer,
            ShardLeaderClient target,
            int shardIndex,
            int targetGroup) {
        this.node = node;
        this.log = log;
        this.committer = committer;
        this.target = target;
        this.shardIndex = shardIndex;
        this.targetGroup = targetGroup;
        this.fileSender = new MigrationFileSender(node, shardIndex, target, targetGroup, this::holdFilesOnTarget);
    }

    /**
     * Runs the migration. If the shard is already {@code LEAVING}, it resumes an interrupted cutover by sending the
     * whole image again.
     */
    void run() throws IOException, InterruptedException {
        try (fileSender) {
            migrate();
        }
    }

    private void migrate() throws IOException, InterruptedException {
        Shard shard = node.engine().shard(shardIndex);
        ShardPlacement initialPlacement = shard.placement();
        boolean isLeaving = initialPlacement.state() == State.LEAVING;
        ShardPlacement leaving = isLeaving
                ? initialPlacement
                : new ShardPlacement(State.LEAVING, targetGroup, initialPlacement.epoch() + 1);
        if (!isLeaving) {
            fileSender.checkTargetCanStoreFiles();
            Set<Bytes> topics = new LinkedHashSet<>();
            // The first argument is a bit mask of the shards to lock; -1L locks all.
            committer.commit(-1L, operations -> topics.addAll(ColocationRules.topicsToShare(node, shardIndex)));
            // A topic that spans this shard and others must first be converted, so that its partitions may be in
            // different groups.
            ColocationRules.share(node, topics, shardIndex, targetGroup);
        }
        // Wait for a commit: the following steps must rely on committed state, not on operations that only this node
        // has executed.
        committer.commit(isLeaving ? 1L << shardIndex : -1L, operations -> checkCanMigrate(initialPlacement));
        acceptedFeatureLevel = node.featureLevel().inUse();
        BeginShardResponse beginResponse = sendBeginRequest(leaving.epoch() - 1, isLeaving, shard);
        long fencingToken = beginResponse.fencingToken();
        if (fencingToken == MigrationTarget.ALREADY_MIGRATED && !isLeaving) {
            throw new RpcRefusedException("group " + targetGroup + " knows of later moves of shard " + shardIndex
                    + "; one of the groups has the data of an earlier time");
        }
        if (fencingToken == MigrationTarget.ALREADY_MIGRATED
                && TakeOverEpochs.isAfter(beginResponse.ownershipEpoch(), leaving)) {
            // The target's migration count shows a take-over: an operator assigned the shard without its data. Keep the
            // local data as a superseded copy.
            committer.supersede(shardIndex, leaving, targetGroup);
            return;
        }
        if (fencingToken == MigrationTarget.ALREADY_MIGRATED && beginResponse.hasLeft()) {
            // The target received the shard, but it has since migrated elsewhere. If this group was restored from a
            // backup taken during the cutover, the shard may have returned here after that backup, and this copy may be
            // the only one. So keep it as superseded, which is encoded as SERVED with another group's number. It is
            // removed once a poll finds another owner.
            committer.setPlacement(shardIndex, leaving, new ShardPlacement(State.SERVED, targetGroup, leaving.epoch()));
            LOG.warn(
                    "shard {} has left group {} again, so this group keeps its copy until the owner answers; if the"
                            + " shard had returned after a backup, serve the copy with './synap cluster take-over {}'",
                    shardIndex,
                    targetGroup,
                    node.groups().ownGroup());
            return;
        }
        if (fencingToken != MigrationTarget.ALREADY_MIGRATED) {
            transfer(beginResponse, initialPlacement, leaving);
        }
        committer.setPlacement(shardIndex, leaving, new ShardPlacement(State.AWAY, targetGroup, leaving.epoch()));
    }

    /** Sends the shard to a target that has begun this attempt, and returns when the target serves it. */
    private void transfer(BeginShardResponse beginResponse, ShardPlacement initialPlacement, ShardPlacement leaving)
            throws IOException, InterruptedException {
        int windowChunks = Math.clamp(beginResponse.windowChunks(), 1, RpcWindow.affordableChunks());
        fileSender.useWindow(windowChunks);
        try (MigrationChunkSender sender = new MigrationChunkSender(
                node.scheduler(), target, shardIndex, beginResponse.fencingToken(), windowChunks)) {
            chunkSender = sender;
            if (initialPlacement.state() == State.LEAVING) {
                sendImageAndHistoryFiles();
                // Check the placement again. ShardGroupPoller may have deleted the local data meanwhile, and the target
                // must not serve the resulting empty image.
                checkCanMigrate(initialPlacement);
                sendAndLoad(MigrationTarget.THEN_SERVE);
            } else {
                fileSender.copyInRounds();
                copyLiveShardAndCutOver(initialPlacement, leaving);
            }
        }
    }

    /**
     * Checks that the shard can still migrate; another leader may have changed its placement meanwhile. All shards must
     * be locked, unless the shard is already leaving.
     */
    private void checkCanMigrate(ShardPlacement expected) throws IOException {
        Shard shard = node.engine().shard(shardIndex);
        if (!shard.placement().equals(expected) || (expected.state() != State.LEAVING && !shard.isServed())) {
            throw new IOException("shard " + shardIndex + " has moved meanwhile");
        }
        if (shard.isServed() && !ColocationRules.topicsToShare(node, shardIndex).isEmpty()) {
            // The next attempt first makes the topic a SharedTopic, which may span shard groups.
            throw new IOException("a topic has begun to use shard " + shardIndex + " and others");
        }
    }

    /**
     * Fails if the feature level has risen, because the target may not understand data written since. The next attempt
     * checks the target's level again.
     */
    private void checkFeatureLevelUnchanged() throws IOException {
        if (node.featureLevel().inUse() > acceptedFeatureLevel) {
            throw new IOException("the feature level has risen while shard " + shardIndex + " was copied");
        }
    }

    private BeginShardResponse sendBeginRequest(long ownershipEpoch, boolean isLeaving, Shard shard)
            throws IOException {
        // The target takes any delay after the request's timestamp for clock skew.
        target.connectFor(MigrationRpcs.BEGIN_SHARD);
        return target.call(
                MigrationRpcs.BEGIN_SHARD,
                new BeginShardRequest(
                        shardIndex,
                        node.groups().ownGroup(),
                        ownershipEpoch,
                        isLeaving,
                        shard.usedBytes(),
                        node.time().now(),
                        acceptedFeatureLevel,
                        estimateHeapBytes(shard)));
    }

    /** Estimates the shard's heap usage, excluding consumers and object names. */
    private static long estimateHeapBytes(Shard shard) {
        return ROOM_HEAP_BYTES * shard.streams().roomCount()
                + HISTORY_FILE_HEAP_BYTES * shard.streams().history().fileCount()
                + QUEUE_HEAP_BYTES * shard.queues().count()
                + CONSUMER_GROUP_HEAP_BYTES
                        * (shard.streams().groupCount() + shard.topics().groupCount());
    }

    /**
     * Sends the image and the log while clients use the shard, and then performs the cutover. An extended retention hold
     * keeps the log segments meanwhile.
     */
    private void copyLiveShardAndCutOver(ShardPlacement initialPlacement, ShardPlacement leaving)
            throws IOException, InterruptedException {
        String holdName = "move of shard " + shardIndex;
        try (WalTailer tailer = log.openTailer(node.resumableSequences())) {
            log.retentionHolds().hold(holdName, tailer.startPosition().segment());
            log.retentionHolds().extend(holdName, HOLD_EXTENSION);
            sendImageAndHistoryFiles();
            sendAndLoad(MigrationTarget.THEN_LOAD);
            catchUp(tailer);
            long cutoverStartNanos;
            long lastSequence;
            try (CutoverGate.Permit _ = node.groups().cutoverGate().drain(shardIndex)) {
                // Other writes have continued during the drain, and their backlog must not lengthen the cutover.
                if (addReadableOperations(tailer, Long.MAX_VALUE) > CUTOVER_BYTES_MAX || hasCopiedStream) {
                    sendAndLoad(MigrationTarget.THEN_LOAD);
                    catchUp(tailer);
                }
                cutoverStartNanos = node.scheduler().nanoTime();
                lastSequence = startCutover(initialPlacement, leaving);
            }
            awaitAndAddOperationsUntil(tailer, lastSequence);
            sendAndLoad(MigrationTarget.THEN_SERVE);
            LOG.info(
                    "shard {} has moved to group {}; its requests waited for {} ms",
                    shardIndex,
                    targetGroup,
                    node.scheduler().millisSince(cutoverStartNanos));
        } finally {
            log.retentionHolds().release(holdName);
        }
    }

    /**
     * Sends the log in rounds, and leaves the last few operations for the chunk that completes the cutover. A round takes
     * at least two round trips, so at a distance the rounds of a busy shard stop shrinking early. More rounds would not
     * shorten the cutover then, so half a chunk of operations may remain.
     */
    private void catchUp(WalTailer tailer) throws IOException, InterruptedException {
        long previousBytes = Long.MAX_VALUE;
        for (int round = 0; round < ROUNDS_MAX; round++) {
            long bytes = addReadableOperations(tailer, Long.MAX_VALUE);
            boolean isSteady = bytes >= previousBytes && bytes <= ShardMigrationCommitter.CHUNK_BYTES_MAX / 2;
            // The history files of a copied stream must not be sent while requests wait.
            if ((bytes <= CUTOVER_BYTES_MAX || isSteady) && !hasCopiedStream) {
                return;
            }
            sendAndLoad(MigrationTarget.THEN_LOAD);
            previousBytes = bytes;
        }
    }

    /** Starts the cutover by committing {@code LEAVING}, and returns the shard's final sequence. */
    private long startCutover(ShardPlacement initialPlacement, ShardPlacement leaving)
            throws IOException, InterruptedException {
        Shard shard = node.engine().shard(shardIndex);
        long[] lastSequence = new long[1];
        committer.commit(-1L, operations -> {
            checkCanMigrate(initialPlacement);
            checkFeatureLevelUnchanged();
            operations.execute(shardIndex, new ShardControlOperation.SetPlacement(leaving));
            lastSequence[0] = shard.sequence();
        });
        return lastSequence[0];
    }

    /**
     * Sends the shard image, and then its remaining history files. The image is closed before the files are copied,
     * because an open image retains the data that the shard overwrites.
     */
    private void sendImageAndHistoryFiles() throws IOException, InterruptedException {
        try (ShardImage image = node.engine().openImage(shardIndex)) {
            Set<HistoryFileId> fileIds = image.historyFiles().keySet();
            try (HistoryFileStore.Pin _ = fileSender.pinFiles(fileIds)) {
                addImageFrames(image);
                var _ = fileSender.copyPinnedFiles(fileIds);
            }
        }
    }

    private void addImageFrames(ShardImage image) throws IOException, InterruptedException {
        try (image) {
            while (image.next(
                    (items, length) -> addFrame(ShardMigrationFrames.ITEMS, items, Math.toIntExact(length)))) {
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
            }
            sequence = image.sequence();
            time = image.time();
            // An empty frame ends the image, and carries its sequence and time.
            addFrame(sequence, 0, 0);
        } catch (ShardImageOverrunException e) {
            throw new IOException("shard " + shardIndex + " changes faster than it is copied", e);
        }
    }

    /**
     * Adds the operations up to a sequence, waiting for them: an operation reaches the log files only shortly after its
     * commit.
     */
    private void awaitAndAddOperationsUntil(WalTailer tailer, long lastSequence)
            throws IOException, InterruptedException {
        Semaphore readable = new Semaphore(0);
        Runnable wake = readable::release;
        log.onReadable(wake);
        try {
            log.requestSync();
            var _ = addReadableOperations(tailer, lastSequence);
            while (sequence < lastSequence) {
                if (!readable.tryAcquire(LOG_WAIT_TIMEOUT_NANOS, TimeUnit.NANOSECONDS)) {
                    throw new IOException("the log does not have the last operations of shard " + shardIndex);
                }
                var _ = addReadableOperations(tailer, lastSequence);
            }
        } finally {
            log.removeOnReadable(wake);
        }
    }

    /** Adds the shard's operations that are readable in the log, up to a sequence. Returns their size in bytes. */
    private long addReadableOperations(WalTailer tailer, long lastSequence) throws IOException {
        long bytes = 0;
        WalPosition end = log.pollReadableEnd();
        while (sequence < lastSequence && tailer.next(end)) {
            if (tailer.shard() != shardIndex || tailer.sequence() <= sequence) {
                continue;
            }
            sequence = tailer.sequence();
            time = Math.max(time, tailer.time());
            long operationAddress = tailer.operationAddress();
            byte type = EncodedOperation.type(operationAddress);
            hasCopiedStream |= type == OperationType.ROOM_LOAD_PART;
            // System records and migration operations belong to this group, and do not migrate.
            if (!OperationType.isSystemRecordType(type) && !OperationType.isMigrationType(type)) {
                addFrame(sequence, operationAddress, EncodedOperation.length(operationAddress));
                bytes += EncodedOperation.length(operationAddress);
            }
        }
        return bytes;
    }

    private void addFrame(long frameSequence, long contentAddress, int length) throws IOException {
        ShardMigrationFrames.putHeader(header.address(), length, frameSequence, time);
        appendToChunk(header.address(), ShardMigrationFrames.HEADER_BYTES);
        appendToChunk(contentAddress, length);
    }

    private void appendToChunk(long address, int length) throws IOException {
        for (int copiedBytes = 0; copiedBytes < length; ) {
            if (chunkBytes == ShardMigrationCommitter.CHUNK_BYTES_MAX) {
                sendChunk(MigrationTarget.THEN_NOTHING);
            }
            int copyLength = Math.min(length - copiedBytes, ShardMigrationCommitter.CHUNK_BYTES_MAX - chunkBytes);
            RawMemory.copy(address + copiedBytes, chunk.address() + chunkBytes, copyLength);
            chunkBytes += copyLength;
            copiedBytes += copyLength;
        }
    }

    /** Asks the target not to delete these history files, and returns the updated fencing token. */
    private long holdFilesOnTarget(List<HistoryFileId> fileIds) throws IOException {
        // Copying files can take longer than this leader's term.
        if (node.role() != ReplicationRole.PRIMARY) {
            throw new IOException("this server is not the leader any more");
        }
        return Objects.requireNonNull(chunkSender).holdFiles(fileIds);
    }

    /**
     * Sends the buffered frames, and makes the target apply all frames received.
     *
     * @param action {@code THEN_LOAD}, or {@code THEN_SERVE} if the target must then serve the shard
     */
    private void sendAndLoad(int action) throws IOException, InterruptedException {
        if (hasCopiedStream) {
            hasCopiedStream = false;
            var _ = fileSender.copyCurrentFiles();
        }
        sendChunk(action);
    }

    private void sendChunk(int action) throws IOException {
        if (node.engine().shard(shardIndex).isServed()) {
            checkFeatureLevelUnchanged();
        }
        Bytes frames = Bytes.of(RawMemory.toArray(chunk.address(), chunkBytes));
        Objects.requireNonNull(chunkSender).send(action, sequence, frames);
        chunkBytes = 0;
    }
}
