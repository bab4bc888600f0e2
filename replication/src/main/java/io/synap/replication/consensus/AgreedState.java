package io.synap.replication.consensus;

import io.synap.replication.files.FileStore;
import io.synap.replication.history.SequenceVector;
import io.synap.replication.log.AgreedLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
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
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/** The Ratis state machine: applies committed entries to the replicated log, in order. Called by Ratis' threads. */
final class AgreedState extends BaseStateMachine {
    /** A Raft snapshot without files: the data directory is the snapshot. */
    private record DirectoryAsSnapshot(TermIndex place) implements SnapshotInfo {
        @Override
        public TermIndex getTermIndex() {
            return place;
        }

        @Override
        public List<FileInfo> getFiles() {
            return List.of();
        }
    }

    /**
     * Raft log retention. A member needs the entries that arrive while it loads a full sync, or it would need another
     * one at once.
     */
    private static final long KEPT_BYTES = 256 << 20;

    private static final long KEPT_ENTRIES = 100_000;
    private static final long COPY_BEGIN_SECONDS_MAX = 10;
    // A checkpoint follows 64 MB or 2,048 entries, which a start applies again.
    private static final long UNKEPT_BYTES_MAX = 64 << 20;
    private static final long ENTRY_BYTES_MIN = UNKEPT_BYTES_MAX / 2_048;

    private final Group group;
    private final AgreedLog log;
    private final FileStore files;
    private final Path directory;
    private final AgreedLog.Replayer replayer;
    private final Office office;
    private final Function<@Nullable Place, Standing> standing;

    /** The last applied entry that ends at a record boundary; written by the apply thread. */
    private volatile @Nullable Place reached;

    private volatile @Nullable Place kept;
    private volatile boolean leads;

    /** Null until Ratis has opened it. */
    private volatile @Nullable EntryFolder folder;
    /** Confined to the apply thread. */
    private long unkeptBytes;

    AgreedState(
            Group group,
            AgreedLog log,
            FileStore files,
            Path directory,
            AgreedLog.Replayer replayer,
            Office office,
            Function<@Nullable Place, Standing> standing)
            throws IOException {
        this.group = group;
        this.log = log;
        this.files = files;
        this.directory = directory;
        this.replayer = replayer;
        this.office = office;
        this.standing = standing;
        this.kept = Place.of(files, directory);
        this.reached = kept;
        Place place = kept;
        if (place == null) {
            log.continueAfter(0, 0, SequenceVector.ZERO);
        } else {
            log.continueAfter(place.executed(), place.number(), place.sequences());
        }
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId group, RaftStorage storage) throws IOException {
        super.initialize(server, group, storage);
        folder = new EntryFolder(files, storage.getStorageDir().getCurrentDir().toPath(), System::nanoTime);
        Place place = kept;
        if (place != null) {
            setLastAppliedTermIndex(TermIndex.valueOf(place.term(), place.index()));
        }
    }

    @Override
    public @Nullable SnapshotInfo getLatestSnapshot() {
        Place place = kept;
        return place == null ? null : new DirectoryAsSnapshot(TermIndex.valueOf(place.term(), place.index()));
    }

    /** Called before Ratis syncs entries. Their file can be new, and so can the term. */
    @Override
    public CompletableFuture<Void> flush(long index) {
        syncFolder();
        return CompletableFuture.completedFuture(null);
    }

    /** Makes the last vote and the names of the files durable, or stops this member. */
    void syncFolder() {
        EntryFolder open = folder;
        try {
            if (open != null) {
                open.sync();
            }
        } catch (IOException failed) {
            office.failed(failed);
            throw new UncheckedIOException(failed);
        }
    }

    /** Returns no index, because Ratis would delete all entries up to it. */
    @Override
    public long takeSnapshot() throws IOException {
        var _ = keep();
        return -1;
    }

    /** Purges the entries that neither this member needs nor, probably, one that returns or joins. */
    private void deleteEntries() throws IOException {
        long needless = Math.min(keep(), EntryFile.lastOld(directory.resolve(Place.FOLDER), KEPT_BYTES, KEPT_ENTRIES));
        if (needless >= 0) {
            // Ratis logs a failure, and the next call deletes these too.
            var _ = division().getRaftLog().purge(needless);
        }
    }

    /** Makes everything durable that was applied; returns the index of the last entry of that, or -1. */
    long keep() throws IOException {
        Place place = reached;
        if (place == null) {
            return -1;
        }
        if (!place.equals(kept)) {
            log.awaitStored();
            place.keep(files, directory);
            kept = place;
        }
        return place.index();
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        LogEntryProto entry = transaction.getLogEntry();
        byte[] content = entry.getStateMachineLogEntry().getLogData().toByteArray();
        try {
            if (log.agreed(entry.getTerm(), content, replayer) && log.isBetweenRecords()) {
                reached = new Place(entry.getTerm(), entry.getIndex(), log.term(), log.number(), log.reached());
            }
            unkeptBytes += Math.max(content.length, ENTRY_BYTES_MIN);
            if (unkeptBytes >= UNKEPT_BYTES_MAX) {
                unkeptBytes = 0;
                deleteEntries();
            }
        } catch (IOException | RuntimeException | Error failed) {
            office.failed(failed);
            // Ratis only stops if the call itself fails, and must not go on.
            throw failed instanceof IOException io ? new UncheckedIOException(io) : asUnchecked(failed);
        }
        updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
        return CompletableFuture.completedFuture(Message.EMPTY);
    }

    /** Handles the RPCs between members. The default response is the status of this member. */
    @Override
    public CompletableFuture<Message> queryStale(Message request, long indexMin) {
        if (request.getContent().startsWith(GroupLink.PREFIX)) {
            return office.answer(request.getContent()
                            .substring(GroupLink.PREFIX.size())
                            .asReadOnlyByteBuffer())
                    .thenApply(answer -> Message.valueOf(UnsafeByteOperations.unsafeWrap(answer)));
        }
        String text = request.getContent().toStringUtf8();
        if (text.startsWith(Group.HAND_OVER)) {
            long client = Long.parseLong(text.substring(Group.HAND_OVER.length()));
            return office.handOver(client, "").thenApply(done -> Message.EMPTY);
        }
        if (text.startsWith(Group.TRANSFER_TO)) {
            String[] words = text.substring(Group.TRANSFER_TO.length()).split(" ", 2);
            return office.handOver(Long.parseLong(words[1]), words[0]).thenApply(done -> Message.EMPTY);
        }
        if (text.startsWith(Group.DIFFERS)) {
            String[] words = text.substring(Group.DIFFERS.length()).split(" ", 3);
            boolean alike = office.differs(words[2], Long.parseLong(words[0]), Long.parseLong(words[1]));
            return CompletableFuture.completedFuture(Message.valueOf(String.valueOf(alike)));
        }
        // A member that copied the bootstrap index would bootstrap the cluster itself.
        Place place = Place.FIRST.equals(reached) ? null : reached;
        return CompletableFuture.completedFuture(
                Message.valueOf(standing.apply(place).print()));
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
        office.leads(division().getInfo().getCurrentTerm());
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
        group.has(ProtoUtils.toRaftPeers(members.getPeersList()));
    }

    /** The others do not count this server as a member any more. */
    static final class RemovedException extends IOException {
        private static final long serialVersionUID = 1;

        RemovedException() {
            super("this server was removed from the cluster; to let it join again, start it with an empty folder"
                    + " (--data)");
        }
    }

    /** Called when the others do not count this server as a member any more. */
    @Override
    public void notifyServerShutdown(RoleInfoProto role, boolean allServer) {
        if (!allServer) {
            office.failed(new RemovedException());
        }
    }

    @Override
    public void notifyNotLeader(Collection<TransactionContext> pending) {
        if (leads) {
            office.deposed();
        }
    }

    /** Ratis takes no entry any more after its log has failed, for example on a full disk, and says so only here. */
    @Override
    public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto entry) {
        office.failed(cause);
    }

    @Override
    public void notifyFollowerSlowness(RoleInfoProto role, RaftPeer slow) {
        office.misses(Member.name(slow.getId()));
    }

    @Override
    public void notifyLeaderChanged(RaftGroupMemberId group, RaftPeerId leader) {
        boolean self = leader != null && leader.equals(getId());
        if (self) {
            // It has voted for itself, and has sent no entry yet.
            syncFolder();
            Readiness.expect(division());
        } else if (leads) {
            office.deposed();
        } else {
            office.follows(leader == null ? null : Member.name(leader));
        }
    }

    @Override
    public CompletableFuture<TermIndex> notifyInstallSnapshotFromLeader(RoleInfoProto role, TermIndex firstInLog) {
        office.needsCopy(Member.name(role.getFollowerInfo().getLeaderInfo().getId()));
        // The server restarts for the full sync. If that cannot begin, Ratis asks again after this failure.
        return new CompletableFuture<TermIndex>().orTimeout(COPY_BEGIN_SECONDS_MAX, TimeUnit.SECONDS);
    }
}
