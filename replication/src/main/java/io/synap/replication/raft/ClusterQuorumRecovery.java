package io.synap.replication.raft;

import io.synap.protocol.HashSlots;
import io.synap.protocol.state.StateMachine;
import io.synap.replication.NodePersistence;
import io.synap.replication.PersistenceOptions;
import io.synap.replication.clock.PersistedClock;
import io.synap.replication.files.ChecksummedTextFile;
import io.synap.replication.files.FileStore;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalRecordBuilder;
import io.synap.replication.snapshot.SnapshotOptions;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.FileUtils;
import org.apache.ratis.util.SizeInBytes;
import org.jspecify.annotations.Nullable;

/**
 * Turns the folder of a stopped member into a cluster with one voter, after the majority was lost. Confined to one thread. A recovery
 * that was interrupted can be repeated; until then no member starts on the folder.
 */
public final class ClusterQuorumRecovery implements Closeable {
    /**
     * The result that a recovery would have.
     *
     * @param members those of the former cluster
     * @param newest when the folder received its last data
     * @param missingEntries how many committed entries the folder is known to lack; it can lack more
     */
    public record Plan(List<ClusterMember> members, RaftLogTail.Summary tail, Instant newest, long missingEntries) {}

    private static final String HEADER = "synap-recovering 1\n";

    /** Begins the name of the folder that keeps the former Raft log. */
    private static final String FORMER = "consensus-former-";

    private final FileStore files;
    private final Path directory;
    private final StateMachine machine;
    private final Clock clock;
    private final RandomGenerator random;
    private final NodePersistence data;
    private final RaftGroupId next;

    /** Null if an interrupted recovery has moved the former Raft log already. */
    private final @Nullable RaftGroupId former;

    /**
     * Locks the folder, and loads its data into an empty state machine, as a start does.
     *
     * @throws IOException if the folder is in use, damaged, fenced, or not that of a voter
     */
    public ClusterQuorumRecovery(
            FileStore files, Path directory, StateMachine machine, Clock clock, RandomGenerator random)
            throws IOException {
        this.files = files;
        this.directory = directory;
        this.machine = machine;
        this.clock = clock;
        this.random = random;
        FormerMemberFence.ensureNotFenced(files, directory);
        RaftGroupId id = RaftNode.clusterIdOf(files, directory);
        Path marker = directory.resolve(FormerMemberFence.RECOVERING);
        if (files.exists(marker)) {
            next = RaftGroupId.valueOf(UUID.fromString(ChecksummedTextFile.read(files, marker)
                    .substring(HEADER.length())
                    .strip()));
        } else if (id == null || ReplicaOfState.hasFollowed(files, directory)) {
            throw new IOException(directory + " is not the folder of a voter, or was in a full sync. To use its data,"
                    + " restore a backup of it, and start that with cluster.keep_data");
        } else {
            next = FormerMemberFence.next(id, random);
        }
        former = next.equals(id) ? null : id;
        PersistenceOptions options = new PersistenceOptions(
                RaftLogTail.LOG_OPTIONS,
                new SnapshotOptions(Long.MAX_VALUE, 0, 0, 1),
                Runtime.getRuntime().availableProcessors(),
                true);
        data = NodePersistence.open(directory, options, files, machine, clock, random);
    }

    /**
     * Examines the folder, and asks the former members.
     *
     * @param assumedDown the names of members that are not asked
     * @throws IOException if one of them runs: it can have a longer log, a quorum, or the recovered cluster
     */
    public Plan plan(RaftGroupClient.@Nullable Tls tls, List<String> assumedDown) throws IOException {
        RaftLogTail.Summary tail =
                RaftLogTail.read(files, directory, data.recovery().sequences(), _ -> {});
        long time =
                IntStream.range(0, HashSlots.SHARDS).mapToLong(machine::time).reduce(tail.timeMillis(), Math::max);
        Instant newest = Instant.ofEpochMilli(
                time + PersistedClock.read(files, directory).wallAheadMillis());
        if (former == null) {
            return new Plan(List.of(), tail, newest, 0);
        }
        List<ClusterMember> members = RaftNode.storedMembers(directory, former);
        if (members.isEmpty() && AppliedIndex.BOOTSTRAP.equals(AppliedIndex.read(files, directory))) {
            throw new IOException(directory + " was recovered already; start its server");
        }
        if (members.isEmpty() && assumedDown.isEmpty()) {
            throw new IOException(directory + " has lost its list of members, so they cannot be asked whether they run."
                    + " Stop all of them, and name them with --assume-down");
        }
        RaftGroupClient group = new RaftGroupClient(members, tls);
        for (ClusterMember each : members) {
            if (!assumedDown.contains(each.name()) && acceptsConnections(each)) {
                ensureNoMember(group, each, former);
            }
        }
        MatchIndexes matchIndexes = new MatchIndexes();
        matchIndexes.read(files, RaftNode.folder(directory, former));
        return new Plan(members, tail, newest, Math.max(0, matchIndexes.highest() - tail.index()));
    }

    private static boolean acceptsConnections(ClusterMember member) {
        try (Socket probe = new Socket()) {
            probe.connect(
                    new InetSocketAddress(member.host(), member.port()),
                    RaftGroupClient.REPLY_TIME_MAX.toIntExact(TimeUnit.MILLISECONDS));
            return true;
        } catch (IOException down) {
            return false;
        }
    }

    private static void ensureNoMember(RaftGroupClient group, ClusterMember member, RaftGroupId former)
            throws IOException {
        Optional<RaftGroupId> id;
        try {
            id = group.clusterId(member);
        } catch (IOException silent) {
            throw new IOException(
                    member + " accepts connections but does not answer, so it may run. Pass the member's"
                            + " certificates (--config), or stop it. If only a proxy listens there, add --assume-down "
                            + member.name(),
                    silent);
        }
        if (id.filter(each -> FormerMemberFence.supersedes(each, former)).isPresent()) {
            throw FormerMemberFence.recoveredAt(member.name());
        }
        if (id.equals(Optional.of(former))) {
            throw new IOException("the member " + member.name() + " runs. If a majority can run, start it: that loses"
                    + " nothing. Otherwise stop all members, and recover the one with the last entry");
        }
    }

    /** @param withTail whether the cluster gets the {@link RaftLogTail} */
    public void recover(boolean withTail) throws IOException {
        // First: with uncommitted operations, the folder must never return to the former cluster.
        ChecksummedTextFile.write(files, directory, FormerMemberFence.RECOVERING, HEADER + next.getUuid() + "\n");
        Path raft = directory.resolve(AppliedIndex.RAFT_DIRECTORY);
        if (former != null) {
            if (withTail) {
                applyTail();
            }
            // Lost writes had versions and offsets that clients may hold.
            var _ = data.promote();
            files.rename(raft, directory.resolve(FORMER + former.getUuid()));
            files.syncDirectory(directory);
        }
        AppliedIndex.BOOTSTRAP.write(files, directory);
        FileUtils.deleteFully(raft);
        try (RaftStorage storage = RaftStorage.newBuilder()
                .setDirectory(RaftNode.folder(directory, next).toFile())
                .setOption(RaftStorage.StartupOption.FORMAT)
                .setStorageFreeSpaceMin(SizeInBytes.ZERO)
                .build()) {
            storage.initialize();
            new RaftDirectorySyncer(
                            files, storage.getStorageDir().getCurrentDir().toPath(), System::nanoTime)
                    .sync();
        }
        MemberStateMachine.deleteMarkers(files, directory);
        files.delete(directory.resolve(FormerMemberFence.RECOVERING));
        files.syncDirectory(directory);
    }

    private void applyTail() throws IOException {
        ShardSequenceVector logged = data.recovery().sequences();
        // The former cluster can have committed other operations instead, so its replicas share no history with the
        // tail.
        var _ = data.manifest()
                .change(own -> own.branched(
                        ReplicationHistoryId.random(random), logged, ReplicationHistory.Cause.REPAIR, clock.millis()));
        var _ = RaftLogTail.read(files, directory, logged, record -> {
            data.runs().awaitRecoveryCapacity();
            replay(record);
            data.log().awaitCapacity(record.bytes());
            var _ = data.log().append(record);
        });
    }

    private void replay(WalRecordBuilder record) throws IOException {
        try {
            for (int i = 0; i < record.count(); i++) {
                machine.replay(record.shard(i), record.sequence(i), record.time(), record.operation(i));
            }
        } catch (RuntimeException wrong) {
            throw new IOException(
                    "an operation in the Raft log does not apply to the data (" + wrong.getMessage()
                            + "); repeat the command with --applied-only",
                    wrong);
        }
    }

    @Override
    public void close() throws IOException {
        data.close();
    }
}
