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
import org.jspecify.annotations.Nullable;

/**
 * Turns the data folder of a stopped member into a cluster with one voter after the quorum was lost, like etcd's
 * --force-new-cluster. The <em>tail</em> consists of the member's Raft entries that it has not applied, which may be
 * uncommitted. Confined to one thread. An interrupted recovery can be run again; until then, no member can start on the
 * folder.
 */
public final class ClusterQuorumRecovery implements Closeable {
    /**
     * A preview of the result of a recovery.
     *
     * @param members the members of the former cluster
     * @param newest the time of the newest data in the folder
     * @param missingEntries a lower bound of the number of committed entries that the folder lacks
     */
    public record Plan(List<ClusterMember> members, RaftLogTail.Summary tail, Instant newest, long missingEntries) {}

    /**
     * The first line of the marker file of a recovery in progress. The second line is the id of the recovered cluster.
     */
    private static final String MARKER_HEADER = "synap-recovering 1\n";

    /** The name prefix of the folder that keeps the former Raft log. */
    private static final String FORMER_LOG_PREFIX = "consensus-former-";

    private final RaftProvider.Storage raftStorage;
    private final FileStore files;
    private final Path directory;
    private final StateMachine machine;
    private final Clock clock;
    private final RandomGenerator random;
    private final NodePersistence persistence;
    private final RaftGroupId newClusterId;

    /** Null if an interrupted recovery has moved the former Raft log already. */
    private final @Nullable RaftGroupId formerClusterId;

    /**
     * Locks the folder, and loads its data into an empty state machine, as at startup.
     *
     * @throws IOException if the folder is in use, damaged or fenced, or does not belong to a voter
     */
    public ClusterQuorumRecovery(
            FileStore files, Path directory, StateMachine machine, Clock clock, RandomGenerator random)
            throws IOException {
        this(RaftProvider.RATIS, files, directory, machine, clock, random);
    }

    /** Reads and replaces the Raft log through another provider. {@link #verifyMembersDownAndPlan} needs Ratis. */
    public ClusterQuorumRecovery(
            RaftProvider raft,
            FileStore files,
            Path directory,
            StateMachine machine,
            Clock clock,
            RandomGenerator random)
            throws IOException {
        this.raftStorage = raft.storage(files, directory);
        this.files = files;
        this.directory = directory;
        this.machine = machine;
        this.clock = clock;
        this.random = random;
        // A folder is fenced once its cluster is known to have been recovered from another member.
        FormerMemberFence.ensureNotFenced(files, directory);
        RaftGroupId id = raftStorage.clusterId();
        Path marker = directory.resolve(FormerMemberFence.RECOVERING);
        if (files.exists(marker)) {
            newClusterId = RaftGroupId.valueOf(UUID.fromString(ChecksummedTextFile.read(files, marker)
                    .substring(MARKER_HEADER.length())
                    .strip()));
        } else if (id == null || ReplicaOfState.wasReplica(files, directory)) {
            throw new IOException(directory + " is not the folder of a voter, or was in a full sync. To use its data,"
                    + " restore a backup of it, and start that with cluster.keep_data");
        } else {
            newClusterId = FormerMemberFence.nextClusterId(id, random);
        }
        formerClusterId = newClusterId.equals(id) ? null : id;
        // Disable automatic snapshots, and open the folder as a replica, so that opening it starts no replication
        // history.
        PersistenceOptions options = new PersistenceOptions(
                RaftLogTail.LOG_OPTIONS,
                new SnapshotOptions(
                        Long.MAX_VALUE, /* intervalMillis= */ 0, /* bytesPerSecond= */ 0, /* attemptsPerShard= */ 1),
                Runtime.getRuntime().availableProcessors(),
                /* isReplica= */ true);
        persistence = NodePersistence.open(directory, options, files, machine, clock, random);
    }

    /**
     * Examines the folder, and checks that no former member is running.
     *
     * @param assumedDown the names of the members that are not contacted
     * @throws IOException if a former member is running, because it may have a longer log, be part of a quorum, or be
     *     recovered already
     */
    public Plan verifyMembersDownAndPlan(@Nullable RaftTls tls, List<String> assumedDown) throws IOException {
        RaftLogTail.Summary tail =
                RaftLogTail.read(files, directory, persistence.recovery().sequences(), _ -> {});
        long time =
                IntStream.range(0, HashSlots.SHARDS).mapToLong(machine::time).reduce(tail.timeMillis(), Math::max);
        // Convert from the state machine's clock to wall-clock time.
        Instant newest = Instant.ofEpochMilli(
                time + PersistedClock.read(files, directory).wallAheadMillis());
        if (formerClusterId == null) {
            return new Plan(List.of(), tail, newest, 0);
        }
        List<ClusterMember> members = RaftNode.readStoredVoters(directory, formerClusterId);
        if (members.isEmpty() && AppliedIndex.BOOTSTRAP.equals(AppliedIndex.read(files, directory))) {
            throw new IOException(directory + " was recovered already; start its server");
        }
        if (members.isEmpty() && assumedDown.isEmpty()) {
            throw new IOException(directory + " has lost its list of members, so they cannot be asked whether they run."
                    + " Stop all of them, and name them with --assume-down");
        }
        RaftGroupClient group = new RaftGroupClient(members, tls);
        for (ClusterMember member : members) {
            if (!assumedDown.contains(member.name()) && acceptsConnections(member)) {
                ensureNotRunningAsMember(group, member, formerClusterId);
            }
        }
        // The stored match indexes give the highest Raft index that this member knew to be committed.
        MatchIndexes matchIndexes = new MatchIndexes();
        matchIndexes.read(files, RaftNode.raftStorageDirectory(directory, formerClusterId));
        return new Plan(members, tail, newest, Math.max(0, matchIndexes.highest() - tail.index()));
    }

    private static boolean acceptsConnections(ClusterMember member) {
        try (Socket probe = new Socket()) {
            probe.connect(
                    new InetSocketAddress(member.host(), member.port()),
                    RaftGroupClient.RPC_TIMEOUT.toIntExact(TimeUnit.MILLISECONDS));
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private static void ensureNotRunningAsMember(
            RaftGroupClient group, ClusterMember member, RaftGroupId formerClusterId) throws IOException {
        Optional<RaftGroupId> id;
        try {
            id = group.fetchClusterId(member);
        } catch (IOException e) {
            throw new IOException(
                    member + " accepts connections but does not answer, so it may run. Pass the member's"
                            + " certificates (--config), or stop it. If only a proxy listens there, add --assume-down "
                            + member.name(),
                    e);
        }
        if (id.filter(clusterId -> FormerMemberFence.supersedes(clusterId, formerClusterId))
                .isPresent()) {
            throw FormerMemberFence.alreadyRecoveredException(member.name());
        }
        if (id.equals(Optional.of(formerClusterId))) {
            throw new IOException("the member " + member.name() + " runs. If a majority can run, start it: that loses"
                    + " nothing. Otherwise stop all members, and recover the one with the last entry");
        }
    }

    /**
     * Replaces the former Raft log with empty Raft storage under a new cluster id.
     *
     * @param withTail whether to apply the {@link RaftLogTail} to the data first
     */
    public void recover(boolean withTail) throws IOException {
        // Write the marker first: once the folder has uncommitted operations, it must never rejoin the former cluster.
        ChecksummedTextFile.write(
                files, directory, FormerMemberFence.RECOVERING, MARKER_HEADER + newClusterId.getUuid() + "\n");
        Path raftDirectory = directory.resolve(AppliedIndex.RAFT_DIRECTORY);
        if (formerClusterId != null) {
            if (withTail) {
                branchHistoryAndApplyTail();
            }
            // Start an incarnation, because clients may hold the versions and offsets of lost writes.
            var _ = persistence.promote();
            files.rename(raftDirectory, directory.resolve(FORMER_LOG_PREFIX + formerClusterId.getUuid()));
            files.syncDirectory(directory);
        }
        // This special applied index makes the next start bootstrap a cluster from the folder's data.
        AppliedIndex.BOOTSTRAP.write(files, directory);
        raftStorage.reset(newClusterId);
        MemberStateMachine.deleteMarkers(files, directory);
        files.delete(directory.resolve(FormerMemberFence.RECOVERING));
        files.syncDirectory(directory);
    }

    private void branchHistoryAndApplyTail() throws IOException {
        ShardSequenceVector loggedSequences = persistence.recovery().sequences();
        // Start another replication history. The former cluster may have committed other operations than this tail, so
        // its replicas must not treat the two as the same log.
        var _ = persistence
                .manifest()
                .change(manifest -> manifest.branched(
                        ReplicationHistoryId.random(random),
                        loggedSequences,
                        ReplicationHistory.Cause.REPAIR,
                        clock.millis()));
        var _ = RaftLogTail.read(raftStorage, files, directory, loggedSequences, record -> {
            persistence.historyFiles().awaitRecoveryCapacity();
            replay(record);
            persistence.log().awaitCapacity(record.bytes());
            var _ = persistence.log().append(record);
        });
    }

    private void replay(WalRecordBuilder record) throws IOException {
        try {
            for (int i = 0; i < record.count(); i++) {
                machine.replay(record.shard(i), record.sequence(i), record.time(), record.operation(i));
            }
        } catch (RuntimeException e) {
            throw new IOException(
                    "an operation in the Raft log does not apply to the data (" + e.getMessage()
                            + "); repeat the command with --applied-only",
                    e);
        }
    }

    @Override
    public void close() throws IOException {
        persistence.close();
    }
}
