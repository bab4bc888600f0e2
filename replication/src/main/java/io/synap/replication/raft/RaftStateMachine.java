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

/** The Ratis state machine: applies committed entries to the replicated log, in order. Called by Ratis' threads. */
final class RaftStateMachine extends BaseStateMachine {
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
    // A checkpoint follows 64 MB or 2,048 entries, which a start applies again.
    private static final long CHECKPOINT_BYTES = 64 << 20;
    private static final long ENTRY_BYTES_MIN = CHECKPOINT_BYTES / 2_048;

    private final RaftGroupClient group;
    private final ReplicatedLog log;
    private final FileStore files;
    private final Path directory;
    private final ReplicatedLog.Replayer replayer;
    private final RoleListener roleListener;
    private final MembershipRpcHandler rpcHandler;

    /** A removal is no failure if a spare has replaced this server; {@link MembershipMonitor} decides. */
    private final Runnable onRemoved;

    /** Runs checkpoints, so that no reply waits for their fsyncs. One that is queued also covers later requests. */
    private final ExecutorService checkpoints = new ThreadPoolExecutor(
            0,
            1,
            1,
            TimeUnit.MINUTES,
            new ArrayBlockingQueue<>(1),
            Thread.ofPlatform().name("synap-raft-checkpoint").daemon().factory(),
            new ThreadPoolExecutor.DiscardPolicy());

    private final Object checkpointLock = new Object();

    /** The last applied entry that ends at a record boundary; written by the apply thread. */
    private volatile @Nullable AppliedIndex applied;

    private volatile @Nullable AppliedIndex checkpointed;
    private volatile boolean leads;

    /** The last term in which this member has led; -1 for none. */
    private volatile long ledTerm = -1;

    /** Null until Ratis has opened it. */
    private volatile @Nullable RaftDirectorySyncer directorySyncer;
    /** Null until Ratis has opened its directory. */
    private volatile @Nullable RaftWatermark watermark;

    /** The last index of the newest segment that could not be read; -1 for none. */
    private final AtomicLong unreadableIndex = new AtomicLong(-1);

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
        this.group = group;
        this.log = log;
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
            log.continueAfter(0, 0, ShardSequenceVector.ZERO);
        } else {
            log.continueAfter(appliedIndex.executedTerm(), appliedIndex.number(), appliedIndex.sequences());
        }
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId group, RaftStorage storage) throws IOException {
        super.initialize(server, group, storage);
        closeWatermark();
        // Before the directory syncer, which makes the name of this file durable.
        RaftWatermark opened =
                new RaftWatermark(storage.getStorageDir().getRoot().toPath());
        opened.startSyncing(roleListener::onFailure);
        watermark = opened;
        directorySyncer = new RaftDirectorySyncer(
                files, storage.getStorageDir().getCurrentDir().toPath(), System::nanoTime);
        AppliedIndex appliedIndex = checkpointed;
        if (appliedIndex != null) {
            setLastAppliedTermIndex(TermIndex.valueOf(appliedIndex.term(), appliedIndex.index()));
        }
    }

    @Override
    public @Nullable SnapshotInfo getLatestSnapshot() {
        AppliedIndex appliedIndex = checkpointed;
        return appliedIndex == null
                ? null
                : new DirectoryAsSnapshot(TermIndex.valueOf(appliedIndex.term(), appliedIndex.index()));
    }

    /** Called before Ratis syncs entries. Their file can be new, and so can the term. */
    @Override
    public CompletableFuture<Void> flush(long index) {
        syncDirectory();
        return CompletableFuture.completedFuture(null);
    }

    /** Makes the last vote and the names of the files durable, or stops this member. */
    private void syncDirectory() {
        RaftDirectorySyncer open = directorySyncer;
        try {
            if (open != null) {
                open.sync();
            }
        } catch (IOException failed) {
            roleListener.onFailure(failed);
            throw new UncheckedIOException(failed);
        }
    }

    /** Makes the term and the vote durable, and records them. Must be called before another member relies on them. */
    void recordVote() {
        update(open -> {
            // Read first, because the sync does not cover a later vote.
            RaftStorageMetadata vote = division().getRaftLog().loadMetadata();
            syncDirectory();
            open.recordVote(vote);
        });
    }

    /** Must be called before this member acknowledges durable entries in a term, to the leader or to a client. */
    void recordAcknowledged(long term, long index) {
        update(open -> {
            if (term > open.term()) {
                recordVote();
            }
            open.advance(term, index);
        });
    }

    /** Called before Ratis removes the uncommitted entries from this index on. */
    @Override
    public CompletableFuture<Void> truncate(long index) {
        update(open -> open.truncate(division().getInfo().getCurrentTerm(), index));
        return CompletableFuture.completedFuture(null);
    }

    /** Updates the watermark, or stops this member. */
    private void update(WatermarkUpdate update) {
        RaftWatermark open = watermark;
        try {
            if (open != null) {
                update.apply(open);
            }
        } catch (IOException failed) {
            roleListener.onFailure(failed);
            throw new UncheckedIOException(failed);
        }
    }

    /** Called when the server has closed. Ratis closes the state machine earlier, while it can still acknowledge entries. */
    void closeWatermark() throws IOException {
        RaftWatermark open = watermark;
        if (open != null) {
            open.close();
        }
    }

    /** Purges the log up to the end of a damaged segment, once the data has its entries. A follower that needs them gets a full sync. */
    void purgeUnreadable(long index, IOException cause) {
        long end = RaftLogSegment.endOfSegment(
                RaftNode.folder(directory, getGroupId()).resolve(RaftNode.CURRENT), index);
        if (unreadableIndex.getAndAccumulate(end, Math::max) < end) {
            LOG.error(
                    "entry {} of the Raft log cannot be read, so the log is purged up to entry {}", index, end, cause);
        }
        checkpoints.execute(this::checkpointAndPurge);
    }

    /** Returns no index, because Ratis would delete all entries up to it. */
    @Override
    public long takeSnapshot() throws IOException {
        var _ = checkpoint();
        return -1;
    }

    /** Purges the entries that neither this member needs nor, probably, one that returns or joins. */
    private void checkpointAndPurge() {
        try {
            long durableIndex = checkpoint();
            if (checkpoints.isShutdown()) {
                return;
            }
            RaftServer.Division member = division();
            long unneededIndex = RaftLogRetention.purgeIndex(
                    directory.resolve(AppliedIndex.RAFT_DIRECTORY),
                    member.getRaftConf().getAllPeers(),
                    member.getCommitInfos(),
                    log.ownLog().holds().wasHeldWithin(RaftLogRetention.FULL_SYNC_GRACE));
            long purgeIndex = Math.min(durableIndex, Math.max(unneededIndex, unreadableIndex.get()));
            if (purgeIndex >= 0) {
                // Without its entry, only the watermark can verify the stored configuration.
                update(RaftWatermark::sync);
                // Ratis logs a failure, and the next call deletes these too.
                var _ = member.getRaftLog().purge(purgeIndex);
            }
        } catch (IOException | RuntimeException | Error failed) {
            roleListener.onFailure(failed);
        }
    }

    /** Makes everything durable that was applied; returns the index of the last entry of that, or -1. */
    long checkpoint() throws IOException {
        synchronized (checkpointLock) {
            // Read before the fsync, which does not cover the entries that are applied meanwhile.
            AppliedIndex appliedIndex = applied;
            if (appliedIndex == null) {
                return -1;
            }
            if (!appliedIndex.equals(checkpointed)) {
                log.awaitStored();
                appliedIndex.write(files, directory);
                checkpointed = appliedIndex;
            }
            return appliedIndex.index();
        }
    }

    /** Waits for a running checkpoint, because a full sync can replace the directory next. */
    @Override
    public void close() {
        checkpoints.close();
        if (directorySyncer != null) {
            stopCacheEviction();
        }
    }

    /**
     * Ratis closes its log next. It joins the eviction thread under the write lock, and deadlocks if that thread waits for the lock.
     * The thread cannot stop earlier: Ratis first applies all committed entries, which loads their segments into the heap.
     */
    private void stopCacheEviction() {
        try {
            Field eviction = SegmentedRaftLog.class.getDeclaredField("cacheEviction");
            eviction.setAccessible(true);
            ((AwaitToRun) eviction.get(division().getRaftLog())).close();
        } catch (ReflectiveOperationException changed) {
            throw new IllegalStateException("cannot stop the cache eviction of Ratis", changed);
        }
    }

    boolean hasUnproposedRecords() {
        return log.hasUnproposedRecords();
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        LogEntryProto entry = transaction.getLogEntry();
        byte[] content = entry.getStateMachineLogEntry().getLogData().toByteArray();
        if (entry.getTerm() == ledTerm) {
            // A leader commits only what is on its own disk.
            recordAcknowledged(entry.getTerm(), entry.getIndex());
        }
        try {
            if (log.applyCommitted(entry.getTerm(), content, replayer) && log.isBetweenRecords()) {
                applied = new AppliedIndex(entry.getTerm(), entry.getIndex(), log.term(), log.number(), log.reached());
            }
            bytesSinceCheckpoint += Math.max(content.length, ENTRY_BYTES_MIN);
            if (bytesSinceCheckpoint >= CHECKPOINT_BYTES) {
                bytesSinceCheckpoint = 0;
                checkpoints.execute(this::checkpointAndPurge);
            }
        } catch (IOException | RuntimeException | Error failed) {
            roleListener.onFailure(failed);
            // Ratis only stops if the call itself fails, and must not go on.
            throw failed instanceof IOException io ? new UncheckedIOException(io) : asUnchecked(failed);
        }
        updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
        return CompletableFuture.completedFuture(Message.EMPTY);
    }

    /** Receives the RPCs of other members and shard groups. */
    @Override
    public CompletableFuture<Message> queryStale(Message request, long indexMin) {
        // A member that copied the bootstrap index would bootstrap the cluster itself.
        AppliedIndex appliedIndex = AppliedIndex.BOOTSTRAP.equals(applied) ? null : applied;
        return rpcHandler.handle(request.getContent(), appliedIndex).thenApply(Message::valueOf);
    }

    private static RuntimeException asUnchecked(Throwable failed) {
        if (failed instanceof Error error) {
            throw error;
        }
        return (RuntimeException) failed;
    }

    /** Whether this member leads, so that it has to load its state again when it steps down. */
    void leads(boolean now) {
        leads = now;
    }

    @Override
    public void notifyLeaderReady() {
        leads = true;
        long term = division().getInfo().getCurrentTerm();
        ledTerm = term;
        roleListener.onLeaderReady(term);
    }

    RaftServer.Division division() {
        try {
            return getServer().join().getDivision(getGroupId());
        } catch (IOException gone) {
            throw new UncheckedIOException(gone);
        }
    }

    @Override
    public void notifyConfigurationChanged(long term, long index, RaftConfigurationProto members) {
        group.setMembers(ProtoUtils.toRaftPeers(members.getPeersList()));
        // Ratis has just stored this entry in a file of its own.
        LogEntryProto entry = LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(index)
                .setConfigurationEntry(members)
                .build();
        syncDirectory();
        update(open -> {
            // Ratis only logs a failed write, and keeps the former file.
            byte[] stored = RaftStorageCheck.contentOf(
                    RaftNode.folder(directory, getGroupId()).resolve(RaftNode.MEMBERS));
            if (Arrays.equals(stored, entry.toByteArray())) {
                open.recordConfiguration(stored);
            }
        });
    }

    /** Called when the others do not count this server as a member any more. */
    @Override
    public void notifyServerShutdown(RoleInfoProto role, boolean allServer) {
        if (!allServer) {
            onRemoved.run();
        }
    }

    @Override
    public void notifyNotLeader(Collection<TransactionContext> pending) {
        if (leads) {
            roleListener.onStepDown();
        }
    }

    /** Ratis takes no entry any more after its log has failed, for example on a full disk, and says so only here. */
    @Override
    public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto entry) {
        roleListener.onFailure(cause);
    }

    @Override
    public void notifyFollowerSlowness(RoleInfoProto role, RaftPeer slow) {
        roleListener.onFollowerUnreachable(ClusterMember.name(slow.getId()));
    }

    @Override
    public void notifyLeaderChanged(RaftGroupMemberId group, RaftPeerId leader) {
        boolean self = leader != null && leader.equals(getId());
        if (self) {
            // It has voted for itself, and has sent no entry yet.
            recordVote();
            LeaderStallWatchdog.watch(division());
        } else if (leads) {
            roleListener.onStepDown();
        } else {
            roleListener.onLeaderChanged(leader == null ? null : ClusterMember.name(leader));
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
