package io.synap.server.cluster.membership;

import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.ReplicatedLog;
import io.synap.replication.raft.AppliedIndex;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.ClusterStatus;
import io.synap.replication.raft.MemberStatus;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.raft.RaftNode;
import io.synap.replication.raft.SpareToLeaderConnection;
import io.synap.replication.replica.PrimaryStatus;
import io.synap.replication.replica.ReplicationStorage;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.replication.scheduler.Deadline;
import io.synap.server.cluster.replica.ReplicationService;
import io.synap.server.core.node.DataNode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The last step of a member's full sync (decision 139). Confined to the thread that starts the server.
 *
 * <p>{@link MemberFullSync} ends with a restart, which loads all data again. The others can purge their Raft log meanwhile. Before
 * Raft starts, this class therefore streams what was written since from a member's write-ahead log, and stores a later applied
 * index. The Raft log then has to cover only the start of the Raft node, whatever the size of the data.
 *
 * <p>It works in rounds, each up to the leader's applied index at the start of the round. If it fails, the member starts at the
 * last index that it has reached, and does another full sync if the leader has purged that.
 */
public final class PostLoadCatchUp {
    /** The leader's position, and a member list that is at least as recent. */
    private record Target(AppliedIndex index, ShardSequenceVector sequences, ClusterStatus status) {}

    private static final Logger LOG = LoggerFactory.getLogger(PostLoadCatchUp.class);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);
    private static final Duration STALL_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration LEADER_CHECK_INTERVAL = Duration.ofSeconds(2);
    private static final int ROUNDS_MAX = 20;

    /** A round of at most this duration is the last one. */
    private static final long SHORT_ROUND_MILLIS = 500;

    private final RaftGroupClient raftClient;
    private final ClusterScheduler scheduler;
    private final String self;
    private final DataNode node;
    private final ReplicationStorage storage;
    private final ReplicatedLog log;
    private final ReplicationService replication;

    /** The members that were not yet tried as the source. */
    private final Deque<ClusterMember> sources = new ArrayDeque<>();

    private @Nullable Target reached;

    /**
     * Creates the step, without running it.
     *
     * @param raftClient a client for the members that the configuration lists, which nothing else uses
     */
    public PostLoadCatchUp(
            RaftGroupClient raftClient,
            String self,
            DataNode node,
            ReplicationStorage storage,
            ReplicatedLog log,
            ReplicationService replication) {
        this.raftClient = raftClient;
        this.scheduler = node.scheduler();
        this.self = self;
        this.node = node;
        this.storage = storage;
        this.log = log;
        this.replication = replication;
    }

    /**
     * Catches up as far as possible. Must be called before the Raft node starts.
     *
     * @throws IOException only if the local disk fails
     */
    public void run() throws IOException {
        try {
            runRounds();
        } catch (IOException | IllegalArgumentException e) {
            LOG.info("this server starts as a member without the latest writes: {}", e.getMessage());
        } finally {
            replication.stopStreaming();
            log.restoreSequences(storage.sequences());
        }
        Target target = reached;
        if (target != null && node.failure() == null) {
            RaftNode.advanceAppliedIndex(storage, raftClient, self, target.index(), target.status());
        }
    }

    private void runRounds() throws IOException {
        Target target = fetchTarget(/* knowsCluster= */ false);
        // The leader is the usual source of a full sync, and so the likeliest to retain the log for this server.
        sources.add(raftClient.member(target.status().leader()));
        target.status().successors().stream()
                .filter(name -> !name.equals(self))
                .forEach(name -> sources.add(raftClient.member(name)));
        long previousMillis = Long.MAX_VALUE;
        for (int round = 1; ; round++) {
            long startNanos = scheduler.nanoTime();
            streamUntil(target.sequences());
            reached = target;
            long millis = scheduler.millisSince(startNanos);
            // Further rounds are useless if the writes arrive faster than this server applies them.
            if (millis <= SHORT_ROUND_MILLIS || millis >= previousMillis || round == ROUNDS_MAX) {
                return;
            }
            previousMillis = millis;
            target = fetchTarget(/* knowsCluster= */ true);
        }
    }

    private Target fetchTarget(boolean knowsCluster) throws IOException {
        try (var leader = SpareToLeaderConnection.open(raftClient, self, knowsCluster)) {
            if (!RaftNode.isSyncedWithCluster(storage, raftClient)) {
                throw new IOException("the cluster has another id than during the full sync");
            }
            MemberStatus position = leader.memberStatus();
            ClusterStatus status = leader.status();
            AppliedIndex index = position.appliedIndex();
            if (index == null || !status.leader().equals(leader.leader().name())) {
                throw new IOException(leader.leader().name() + " does not lead");
            }
            return new Target(index, position.sequences(), status);
        }
    }

    /** Waits until the local data has these sequences. It changes the source if that fails or stalls. */
    private void streamUntil(ShardSequenceVector sequences) throws IOException {
        ShardSequenceVector applied = storage.sequences();
        Deadline stall = scheduler.deadline(STALL_TIMEOUT);
        Deadline leaderCheck = scheduler.deadline(LEADER_CHECK_INTERVAL);
        while (!sequences.isWithin(applied)) {
            if (leaderCheck.isExpired()) {
                requireLeaderIfVoter();
                leaderCheck = scheduler.deadline(LEADER_CHECK_INTERVAL);
            }
            PrimaryStatus source = replication.primaryStatus();
            if (source == null || !source.problem().isEmpty() || stall.isExpired()) {
                streamFromNextSource();
                stall = scheduler.deadline(STALL_TIMEOUT);
            }
            if (!scheduler.trySleep(POLL_INTERVAL) || node.failure() != null) {
                throw new IOException("the server stops");
            }
            ShardSequenceVector before = applied;
            applied = storage.sequences();
            if (!applied.equals(before)) {
                stall = scheduler.deadline(STALL_TIMEOUT);
            }
        }
    }

    /** Ends the catch-up of a returning voter if its group has no leader, because the election may need its vote. */
    private void requireLeaderIfVoter() throws IOException {
        if (RaftNode.hasRaftLog(storage, raftClient)
                && raftClient.fetchClusterStatus().leader().isEmpty()) {
            throw new IOException("the cluster has no leader");
        }
    }

    private void streamFromNextSource() throws IOException {
        for (ClusterMember member = sources.poll(); member != null; member = sources.poll()) {
            try {
                MemberStatus status = raftClient.fetchMemberStatus(member.name());
                if (status.replicationPort() != 0) {
                    replication.streamLogFrom(
                            member.host() + ":" + status.replicationPort(),
                            status.requiresToken() ? status.token() : "");
                    return;
                }
            } catch (IOException e) {
                LOG.debug("{} does not answer", member.name(), e);
            }
        }
        throw new IOException("no member sends its log");
    }
}
