package io.synap.replication.raft;

import io.synap.replication.files.FileStore;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.ReplicatedLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.AwaitToRun;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Ratis state machine: passes committed entries to the {@link ReplicatedLog} in order, and reports Ratis' events to
 * the {@link RoleListener}. It is called by Ratis' threads, one of which applies all entries.
 *
 * <p>The data directory serves as the Raft snapshot. A checkpoint waits until the applied operations are durable in the
 * operation log, and then stores the {@link AppliedIndex}. After a restart, Ratis applies the entries after that index
 * again. Periodic checkpoints run on their own thread, and then purge the entries that {@link RaftLogRetention} does
 * not keep. A follower that needs purged entries gets a full sync instead of a Ratis snapshot.
 *
 * <p>This class also adds durability guarantees that Ratis lacks. It fsyncs the storage directory, and records votes
 * and acknowledged indexes in the {@link RaftWatermark} before another member or a client relies on them.
 *
 * <p>Membership and shard group RPCs arrive as Ratis stale reads; see {@link #queryStale}.
 *
 * <p>A failure to apply, sync or checkpoint is fatal, and is reported to {@link RoleListener#onFailure}.
 */
public final class RaftStateMachine extends BaseStateMachine {
    /** A Raft snapshot without files: the data directory is the snapshot. */
    private record DirectoryAsSnapshot(TermIndex termIndex) implements SnapshotInfo {
        @Override
        public TermIndex getTermIndex() {
            return termIndex;
        }

        @Override
        public List<FileInfo> getFiles() {
            return List.of();
        }
    }

    @FunctionalInterface
    private interface WatermarkUpdate {
        void apply(RaftWatermark watermark) throws IOException;
    }

    private static final Logger LOG = LoggerFactory.getLogger(RaftStateMachine.class);
    private static final long FULL_SYNC_START_SECONDS_MAX = 10;
    /** A checkpoint is taken after this size or {@link RaftProvider#checkpointEntries}, which bounds what a restart applies again. */
    private static final long CHECKPOINT_BYTES = 64 << 20;

    /** Each entry counts as at least this many bytes, so that one counter enforces both checkpoint limits. */
    private final long entryBytesMin;

    private final RaftGroupClient group;
    private final ReplicatedLog log;
    private final LeadershipConfirmer leadershipConfirmer;
    private final FileStore files;
    private final Path directory;
    private final ReplicatedLog.Replayer replayer;
    private final RoleListener roleListener;
    private final MembershipRpcHandler rpcHandler;

    /**
     * Called when this server is removed. {@link MembershipMonitor} decides whether that is a failure or a replacement
     * by a spare.
     */
    private final Runnable onRemoved;

    /** Runs checkpoints, so that no reply waits for their fsyncs. A queued checkpoint also covers later requests. */
    private final ExecutorService checkpointExecutor = new ThreadPoolExecutor(
            0,
            1,
            1,
            TimeUnit.MINUTES,
            new ArrayBlockingQueue<>(1),
            Thread.ofPlatform().name("synap-raft-checkpoint").daemon().factory(),
            new ThreadPoolExecutor.DiscardPolicy());

    private final Object checkpointLock = new Object();

    /**
     * The last applied entry that ends with a complete operation log record; a large record can span several entries.
     * Written by the apply thread.
     */
    private volatile @Nullable AppliedIndex applied;

    /** The applied index that the last checkpoint stored; null if there is none. */
    private volatile @Nullable AppliedIndex checkpointed;

    /**
     * Set when Ratis reports this member ready to lead, and cleared for a leadership transfer. While it is set, a loss
     * of leadership is reported as a step-down.
     */
    private volatile boolean isLeader;

    /** The last term in which this member has led; -1 for none. */
    private volatile long lastLeaderTerm = -1;

    /** Null until Ratis has opened its storage directory. */
    private volatile @Nullable RaftDirectorySyncer directorySyncer;

    /** Null until Ratis has opened its storage directory. */
    private volatile @Nullable RaftSegmentPreallocator preallocator;
    /**
     * The file that records the last acknowledged index, vote and configuration. Null until Ratis has opened its
     * directory.
     */
    private volatile @Nullable RaftWatermark watermark;

    /** The last entry that is purged regardless of the retention, because it is unreadable or erased; -1 for none. */
    private final AtomicLong forcedPurgeIndex = new AtomicLong(-1);

    /** Confined to the apply thread. */
    private long bytesSinceCheckpoint;

    RaftStateMachine(
            RaftGroupClient group,
            ReplicatedLog log,
            FileStore files,
            Path directory,
            ReplicatedLog.Replayer replayer,
            RoleListener roleListener,
            MembershipRpcHandler rpcHandler,
            Runnable onRemoved)
            throws IOException {
        this.entryBytesMin = CHECKPOINT_BYTES / group.provider().checkpointEntries();
        this.group = group;
        this.log = log;
        this.leadershipConfirmer = new LeadershipConfirmer(log, this::division);
        this.files = files;
        this.directory = directory;
        this.replayer = replayer;
        this.roleListener = roleListener;
        this.rpcHandler = rpcHandler;
        this.onRemoved = onRemoved;
        this.checkpointed = AppliedIndex.read(files, directory);
        this.applied = checkpointed;
        AppliedIndex appliedIndex = checkpointed;
        if (appliedIndex == null) {
            log.restoreLastAppliedEntry(0, 0, ShardSequenceVector.ZERO);
        } else {
            log.restoreLastAppliedEntry(appliedIndex.executedTerm(), appliedIndex.number(), appliedIndex.sequences());
        }
    }

    /** Called before the log is opened. The storage is null if the {@link RaftProvider} has no files to guard. */
    @Override
    public void initialize(RaftServer server, RaftGroupId id, @Nullable RaftStorage storage) throws IOException {
        super.initialize(server, id, storage);
        if (storage != null) {
            guardStorage(storage);
        }
        AppliedIndex appliedIndex = checkpointed;
        if (appliedIndex != null) {
            setLastAppliedTermIndex(TermIndex.valueOf(appliedIndex.term(), appliedIndex.index()));
        }
    }

    private void guardStorage(RaftStorage storage) throws IOException {
        closeWatermark();
        // Create the watermark before the directory syncer, which makes the file's directory entry durable.
        RaftWatermark opened =
                new RaftWatermark(storage.getStorageDir().getRoot().toPath());
        opened.startSyncing(roleListener::onFailure);
        watermark = opened;
        preallocator = new RaftSegmentPreallocator(
                storage.getStorageDir().getCurrentDir().toPath());
        directorySyncer = new RaftDirectorySyncer(
                files, storage.getStorageDir().getCurrentDir().toPath(), group.scheduler()::nanoTime);
    }

    @Override
    public @Nullable SnapshotInfo getLatestSnapshot() {
        AppliedIndex appliedIndex = checkpointed;
        return appliedIndex == null
                ? null
                : new DirectoryAsSnapshot(TermIndex.valueOf(appliedIndex.term(), appliedIndex.index()));
    }

    /**
     * Called before Ratis syncs entries. Preallocates their segment, and fsyncs the directory, because that file or the
     * stored term may be new.
     */
    @Override
    public CompletableFuture<Void> flush(long index) {
        RaftSegmentPreallocator segments = preallocator;
        try {
            if (segments != null) {
                segments.extendIfExhausted();
            }
        } catch (IOException e) {
            // Ratis handles this like a failure of its own write.
            return CompletableFuture.failedFuture(e);
        }
        syncDirectory();
        return CompletableFuture.completedFuture(null);
    }

    /** Fsyncs the storage directory, which makes the last vote and new files durable. A failure stops this member. */
    private void syncDirectory() {
        RaftDirectorySyncer syncer = directorySyncer;
        try {
            if (syncer != null) {
                syncer.sync();
            }
        } catch (IOException e) {
            roleListener.onFailure(e);
            throw new UncheckedIOException(e);
        }
    }

    /** Makes the term and the vote durable, and records them. Must be called before another member relies on them. */
    void syncAndRecordVote() {
        updateWatermark(openWatermark -> {
            // Read first, because the sync does not cover a later vote.
            RaftStorageMetadata vote = division().getRaftLog().loadMetadata();
            syncDirectory();
            openWatermark.recordVote(vote);
        });
    }

    /**
     * Records a durable index in the watermark. Must be called before this member acknowledges that entry to the leader
     * or to a client.
     */
    void recordAcknowledged(long term, long index) {
        updateWatermark(openWatermark -> {
            if (term > openWatermark.term()) {
                syncAndRecordVote();
            }
            openWatermark.advance(term, index);
        });
    }

    /** Lowers the watermark before Ratis removes the uncommitted entries from this index on. */
    @Override
    public CompletableFuture<Void> truncate(long index) {
        updateWatermark(
                openWatermark -> openWatermark.truncate(division().getInfo().getCurrentTerm(), index));
        return CompletableFuture.completedFuture(null);
    }

    /** Updates the watermark. A failure stops this member. */
    private void updateWatermark(WatermarkUpdate update) {
        RaftWatermark openWatermark = watermark;
        try {
            if (openWatermark != null) {
                update.apply(openWatermark);
            }
        } catch (IOException e) {
            roleListener.onFailure(e);
            throw new UncheckedIOException(e);
        }
    }

    /** Called when the server has closed. Ratis closes the state machine earlier, while it can still acknowledge entries. */
    void closeWatermark() throws IOException {
        RaftWatermark openWatermark = watermark;
        if (openWatermark != null) {
            openWatermark.close();
        }
    }

    /**
     * Purges the log up to the end of a damaged segment, once its entries are applied. A follower that needs them gets
     * a full sync.
     */
    void schedulePurgeOfUnreadableSegment(long index, IOException cause) {
        long end = RaftLogSegment.lastIndexOfSegmentContaining(
                RaftNode.raftStorageDirectory(directory, getGroupId()).resolve(RaftNode.CURRENT_DIRECTORY), index);
        if (schedulePurge(end)) {
            LOG.error(
                    "entry {} of the Raft log cannot be read, so the log is purged up to entry {}", index, end, cause);
        }
    }

    /** Purges the applied entries up to the end of a segment. Returns whether no earlier call has covered that index. */
    boolean schedulePurge(long index) {
        boolean isHighest = forcedPurgeIndex.getAndAccumulate(index, Math::max) < index;
        checkpointExecutor.execute(this::checkpointAndPurge);
        return isHighest;
    }

    /** Takes a checkpoint. Returns -1 instead of its index, because Ratis would purge all entries up to that index. */
    @Override
    public long takeSnapshot() throws IOException {
        var _ = checkpoint();
        return -1;
    }

    /**
     * Takes a checkpoint, and purges the entries that this member no longer needs and that other members are unlikely
     * to need.
     */
    private void checkpointAndPurge() {
        try {
            long durableIndex = checkpoint();
            if (checkpointExecutor.isShutdown()) {
                return;
            }
            RaftServer.Division member = division();
            // A recent retention hold on the local log indicates a full sync, whose receiver will need the entries that
            // follow it.
            long unneededIndex = RaftLogRetention.purgeIndex(
                    group.provider().storage(files, directory)::lastPurgeableIndex,
                    member.getRaftConf().getAllPeers(),
                    member.getCommitInfos(),
                    log.localLog().retentionHolds().wasHeldWithin(RaftLogRetention.FULL_SYNC_GRACE));
            long purgeIndex = Math.min(durableIndex, Math.max(unneededIndex, forcedPurgeIndex.get()));
            if (purgeIndex >= 0) {
                // Fsync the watermark first. Once the configuration entry is purged, only the watermark's checksum can
                // verify the stored configuration.
                updateWatermark(RaftWatermark::sync);
                // Ratis logs a failed purge, and the next purge covers these entries too.
                var _ = member.getRaftLog().purge(purgeIndex);
            }
        } catch (IOException | RuntimeException | Error e) {
            roleListener.onFailure(e);
        }
    }

    /** Makes all applied entries durable. Returns the index of the last one, or -1 if there is none. */
    long checkpoint() throws IOException {
        synchronized (checkpointLock) {
            // Read before the fsync, which does not cover the entries that are applied meanwhile.
            AppliedIndex appliedIndex = applied;
            if (appliedIndex == null) {
                return -1;
            }
            if (!appliedIndex.equals(checkpointed)) {
                log.awaitLocalLogSynced();
                appliedIndex.write(files, directory);
                checkpointed = appliedIndex;
            }
            return appliedIndex.index();
        }
    }

    /** Waits for a running checkpoint, because a full sync can replace the directory next. */
    @Override
    public void close() {
        checkpointExecutor.close();
        // Without a syncer, Ratis has never opened its storage.
        if (directorySyncer != null) {
            stopCacheEviction();
        }
    }

    /**
     * Stops Ratis' cache eviction thread before Ratis closes its log. Ratis joins that thread under the write lock, and
     * deadlocks if the thread waits for the lock. The thread cannot stop earlier: Ratis first applies all committed
     * entries, which loads their segments into the heap.
     */
    private void stopCacheEviction() {
        try {
            Field eviction = SegmentedRaftLog.class.getDeclaredField("cacheEviction");
            eviction.setAccessible(true);
            ((AwaitToRun) eviction.get(division().getRaftLog())).close();
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot stop the cache eviction of Ratis", e);
        }
    }

    /** Returns the log to which this state machine passes the committed entries. */
    public ReplicatedLog log() {
        return log;
    }

    /** The rounds of heartbeats for reads, which the leader's appenders send. */
    public LeadershipConfirmer leadershipConfirmer() {
        return leadershipConfirmer;
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        LogEntryProto entry = transaction.getLogEntry();
        byte[] content = entry.getStateMachineLogEntry().getLogData().toByteArray();
        if (entry.getTerm() == lastLeaderTerm) {
            // This member committed the entry as the leader, so the entry is on its own disk. Record that before
            // clients get their replies.
            recordAcknowledged(entry.getTerm(), entry.getIndex());
        }
        try {
            if (log.applyCommitted(entry.getTerm(), content, replayer) && log.isAtRecordBoundary()) {
                applied = new AppliedIndex(
                        entry.getTerm(),
                        entry.getIndex(),
                        log.lastExecutionTerm(),
                        log.lastEntryNumber(),
                        log.lastEntrySequences());
            }
            bytesSinceCheckpoint += Math.max(content.length, entryBytesMin);
            if (bytesSinceCheckpoint >= CHECKPOINT_BYTES) {
                bytesSinceCheckpoint = 0;
                checkpointExecutor.execute(this::checkpointAndPurge);
            }
        } catch (IOException | RuntimeException | Error e) {
            roleListener.onFailure(e);
            // Throw instead of returning a failed future, because only an exception stops Ratis from applying further
            // entries.
            throw e instanceof IOException io ? new UncheckedIOException(io) : asUnchecked(e);
        }
        updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
        return CompletableFuture.completedFuture(Message.EMPTY);
    }

    /** Receives the RPCs of other members and shard groups. */
    @Override
    public CompletableFuture<Message> queryStale(Message request, long indexMin) {
        // Do not report the placeholder index that marks pre-cluster data. A member that copied it in a full sync would
        // bootstrap a cluster itself.
        AppliedIndex appliedIndex = AppliedIndex.BOOTSTRAP.equals(applied) ? null : applied;
        return rpcHandler.handle(request.getContent(), appliedIndex).thenApply(Message::valueOf);
    }

    private static RuntimeException asUnchecked(Throwable failure) {
        if (failure instanceof Error error) {
            throw error;
        }
        return (RuntimeException) failure;
    }

    /** Sets whether this member is the leader, in which case it must reload its state when it steps down. */
    void setLeader(boolean leader) {
        isLeader = leader;
    }

    @Override
    public void notifyLeaderReady() {
        isLeader = true;
        long term = division().getInfo().getCurrentTerm();
        lastLeaderTerm = term;
        roleListener.onLeaderReady(term);
    }

    /** Returns Ratis' handle for this server's member of the Raft group. */
    RaftServer.Division division() {
        try {
            return getServer().join().getDivision(getGroupId());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void notifyConfigurationChanged(long term, long index, RaftConfigurationProto members) {
        group.setMembers(ProtoUtils.toRaftPeers(members.getPeersList()));
        leadershipConfirmer.onConfigurationChanged();
        // Ratis has just stored this entry in a file of its own.
        LogEntryProto entry = LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(index)
                .setConfigurationEntry(members)
                .build();
        syncDirectory();
        updateWatermark(openWatermark -> {
            // Read the file back before recording its checksum, because Ratis only logs a failed write and keeps the
            // former file.
            byte[] stored = RaftStorageCheck.readOrEmpty(
                    RaftNode.raftStorageDirectory(directory, getGroupId()).resolve(RaftNode.CONFIGURATION_FILE));
            if (Arrays.equals(stored, entry.toByteArray())) {
                openWatermark.recordConfiguration(stored);
            }
        });
    }

    /** Called when the other members have removed this server from the group. */
    @Override
    public void notifyServerShutdown(RoleInfoProto role, boolean allServer) {
        if (!allServer) {
            onRemoved.run();
        }
    }

    @Override
    public void notifyNotLeader(Collection<TransactionContext> pending) {
        if (isLeader) {
            roleListener.onStepDown();
        }
    }

    /**
     * Stops this member. After its log has failed, for example on a full disk, Ratis accepts no more entries and
     * reports that only here.
     */
    @Override
    public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto entry) {
        roleListener.onFailure(cause);
    }

    @Override
    public void notifyFollowerSlowness(RoleInfoProto role, RaftPeer slow) {
        roleListener.onFollowerUnreachable(ClusterMember.name(slow.getId()));
    }

    @Override
    public void notifyLeaderChanged(RaftGroupMemberId member, RaftPeerId leader) {
        boolean isSelf = leader != null && leader.equals(getId());
        if (isSelf) {
            // The new leader has voted for itself. Record that vote before it sends any entry.
            syncAndRecordVote();
            LeaderStallWatchdog.watch(group.scheduler(), division());
        } else if (isLeader) {
            roleListener.onStepDown();
        } else {
            roleListener.onLeaderChanged(
                    leader == null ? null : ClusterMember.name(leader),
                    division().getInfo().getCurrentTerm());
        }
    }

    @Override
    public CompletableFuture<TermIndex> notifyInstallSnapshotFromLeader(RoleInfoProto role, TermIndex firstInLog) {
        roleListener.onFullSyncNeeded(
                ClusterMember.name(role.getFollowerInfo().getLeaderInfo().getId()));
        // The server restarts for the full sync. If that cannot begin, Ratis asks again after this failure.
        return new CompletableFuture<TermIndex>().orTimeout(FULL_SYNC_START_SECONDS_MAX, TimeUnit.SECONDS);
    }
}
