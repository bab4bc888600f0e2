package io.synap.server.cluster.membership;

import io.synap.protocol.text.Plural;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.raft.AppliedIndex;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.ClusterStatus;
import io.synap.replication.raft.FullSyncProgress;
import io.synap.replication.raft.FullSyncProgress.Stage;
import io.synap.replication.raft.MemberCapabilities;
import io.synap.replication.raft.MemberStatus;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.raft.RaftNode;
import io.synap.replication.raft.VoterPromotion;
import io.synap.replication.replica.ClientPorts;
import io.synap.replication.replica.PrimaryStatus;
import io.synap.replication.replica.ReplicationStorage;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.replication.scheduler.Deadline;
import io.synap.server.cluster.replica.ReplicationPersistence;
import io.synap.server.cluster.replica.ReplicationService;
import io.synap.server.config.ClusterConfig;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.LeaderTracker;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supervises the full sync of a server that is joining the cluster, lags too far, or has diverged. Thread-safe.
 *
 * <p>Meanwhile the server runs without Raft, as an ordinary replica of one member, its source. This class polls a
 * member's status as the catch-up target: an applied Raft index and the matching shard sequences (per-shard operation
 * counts). When the local data has reached those sequences, the server restarts as a voter at that index, and
 * {@link PostLoadCatchUp} fetches what was written during that restart. If the group needs no further voter, the
 * server stays a spare: a standby replica that keeps polling. If the source is lost, another member takes its place.
 */
public final class MemberFullSync implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MemberFullSync.class);
    private static final long POLL_MILLIS = 200;
    private static final Duration SOURCE_CHECK_INTERVAL = Duration.ofSeconds(5);
    private static final int FAILED_CHECKS_MAX = 3;
    private static final int FAILED_CHECKS_BEFORE_WARNING = 15;
    private static final int FAST_POLLS_MAX = 100;

    private final RaftGroupClient raftClient;
    private final String self;
    private final DataNode node;
    private final ClusterScheduler scheduler;
    private final ReplicationPersistence persistence;
    private final VoterPromotion promotion;
    private final SpareLeaderTracker leaderTracker;
    private final ReplicationService replication;
    private final String replicaName;
    private final Runnable restart;
    private volatile boolean closed;
    /**
     * The number of consecutive checks that did not reach the source. Confined to the sync thread, like the following
     * fields.
     */
    private int failedSourceChecks;

    /** Whether the source was a member of this cluster at the last check. */
    private boolean sourceIsClusterMember;

    /**
     * Whether a member has streamed its log to this server since the start, which proves that the local data belongs to
     * this cluster.
     */
    private boolean isDataAccepted;

    /** Whether this server has caught up, and has found no vacancy. */
    private boolean isStandingBy;

    private boolean hasLoggedMissingFiles;
    private boolean hasLoggedMissingEntries;

    /** The remaining polls at the short interval after the link to the leader was lost. */
    private int fastPollsLeft;

    /**
     * Creates the supervisor, without starting it.
     *
     * @param raftClient a client for the members that the configuration lists
     * @param replication copies the data
     * @param restart restarts the server as a member
     */
    public MemberFullSync(
            ClusterConfig config,
            RaftGroupClient raftClient,
            DataNode node,
            ReplicationPersistence persistence,
            Supplier<MemberCapabilities> capabilities,
            ClientPorts ports,
            ReplicationService replication,
            Runnable restart) {
        this.raftClient = raftClient;
        this.self = config.node();
        this.node = node;
        this.scheduler = node.scheduler();
        this.persistence = persistence;
        this.promotion = newPromotionPolicy(config, storage());
        this.leaderTracker = new SpareLeaderTracker(raftClient, node, capabilities, ports, config.advertisedAddress());
        this.replication = replication;
        this.replicaName = replication.replicaName();
        this.restart = restart;
    }

    /** Creates the policy that decides whether this server may become a voter. */
    static VoterPromotion newPromotionPolicy(ClusterConfig config, ReplicationStorage storage) {
        return new VoterPromotion(storage.files(), storage.directory(), config.spare(), config.replaceAfterSeconds());
    }

    public void start() {
        scheduler.start("synap-member-copy", this::run);
    }

    private void run() {
        MemberStatus catchUpTarget = null;
        String clusterId = raftClient.clusterIdText();
        // The first source check is due at once, because it fetches the authentication token that the source may
        // require.
        Deadline nextSourceCheck = scheduler.deadline(Duration.ZERO);
        try (leaderTracker) {
            leaderTracker.start();
            while (sleepUntilNextPoll()) {
                isDataAccepted |= isStreamingFromMember();
                SpareLeaderTracker.LeaderView leaderView =
                        leaderTracker.poll(storage().sequences(), isDataAccepted, progress());
                if (isReplicationStalled(leaderView) || nextSourceCheck.isExpired()) {
                    switchSourceIfLost(leaderView);
                    nextSourceCheck = scheduler.deadline(SOURCE_CHECK_INTERVAL);
                }
                if (!clusterId.equals(raftClient.clusterIdText())) {
                    // The cluster was recovered from quorum loss and has started another Raft log, so the target's
                    // index is no longer valid.
                    clusterId = raftClient.clusterIdText();
                    catchUpTarget = null;
                    continue;
                }
                // The role becomes REPLICA only when the copied data is consistent.
                if (node.role() != ReplicationRole.REPLICA) {
                    continue;
                }
                // A null view means that no leader has responded, so the target must come from another member.
                if (leaderView == null && isVoterOfLeaderlessGroup()) {
                    catchUpTarget = fetchCatchUpTarget(true);
                } else if (catchUpTarget == null) {
                    catchUpTarget = leaderView == null ? fetchCatchUpTarget(false) : leaderView.memberStatus();
                }
                if (catchUpTarget != null && hasCaughtUpWith(catchUpTarget)) {
                    ClusterStatus status = leaderView == null ? fetchClusterStatus() : leaderView.status();
                    AppliedIndex index = Objects.requireNonNull(catchUpTarget.appliedIndex());
                    if (status != null
                            && hasClusterData(status)
                            && isListedOrHasVacancy(status)
                            && hasHistoryFiles()
                            && canResumeAt(index)) {
                        restartAsVoter(index, status);
                        return;
                    }
                    catchUpTarget = null;
                }
            }
        } catch (IOException | RuntimeException e) {
            if (!closed) {
                var _ = node.failStop(e);
            } else {
                LOG.debug("the full sync has ended while the server stops", e);
            }
        }
    }

    /** The progress for the leader; empty once this server stands by with a complete copy. */
    private Optional<FullSyncProgress> progress() {
        PrimaryStatus source = replication.primaryStatus();
        if (source != null && source.stage() == PrimaryStatus.Stage.COPYING) {
            return Optional.of(
                    new FullSyncProgress(Stage.COPYING, source.copiedBytes(), source.copyBytes(), replicaName));
        }
        boolean hasData = storage().sequences().total() > 0;
        return isStandingBy
                ? Optional.empty()
                : Optional.of(new FullSyncProgress(hasData ? Stage.CATCHING_UP : Stage.COPYING, 0, 0, replicaName));
    }

    /**
     * Sleeps until the next poll, and returns false once closed. After the link to the leader is lost, it polls faster
     * for a while. The next leader holds back published messages only briefly, and this server must register its
     * subscribers within that time.
     */
    private boolean sleepUntilNextPoll() {
        for (long waitedMillis = 0; waitedMillis < POLL_MILLIS; waitedMillis += LeaderTracker.LEADER_POLL_MILLIS) {
            if (!scheduler.trySleep(Duration.ofMillis(LeaderTracker.LEADER_POLL_MILLIS)) || closed) {
                return false;
            }
            if (Objects.requireNonNull(node.leaderTracker()).links().toLeader() != null) {
                fastPollsLeft = FAST_POLLS_MAX;
            } else if (fastPollsLeft > 0) {
                fastPollsLeft--;
                break;
            }
        }
        return true;
    }

    /**
     * Whether this server is a voter and the group has no leader. The catch-up target may then be unreachable, because
     * only the lost leader had applied it, while the others need this server's vote to elect a leader. Resuming at an
     * earlier target is safe, because the local Raft log keeps all entries that this voter has acknowledged.
     */
    private boolean isVoterOfLeaderlessGroup() throws IOException {
        ClusterStatus status = RaftNode.hasRaftLog(storage(), raftClient) ? fetchClusterStatus() : null;
        return status != null && status.leader().isEmpty();
    }

    /** Whether a leader exists but replication from the source has stalled, so that subscribers get no events. */
    private boolean isReplicationStalled(SpareLeaderTracker.@Nullable LeaderView leaderView) {
        return leaderView != null
                && node.role() == ReplicationRole.REPLICA
                && (!replication.isConnected()
                        || !Objects.requireNonNull(node.leaderTracker()).hasLeaderContact());
    }

    /**
     * Whether the local data belongs to this cluster. Sequence numbers cannot prove that, but a member that streams to
     * this replica has compared the replication history ids. Without a leader, a Raft log of this cluster suffices,
     * because a voter must rejoin even if its source is lost.
     */
    private boolean hasClusterData(ClusterStatus status) throws IOException {
        return isStreamingFromMember() || (status.leader().isEmpty() && RaftNode.hasRaftLog(storage(), raftClient));
    }

    private boolean hasCaughtUpWith(MemberStatus member) {
        return member.sequences().isWithin(storage().sequences());
    }

    private boolean isStreamingFromMember() {
        return sourceIsClusterMember && replication.isStreaming();
    }

    /** Returns whether the cluster lists this server already, or needs another voter. */
    private boolean isListedOrHasVacancy(ClusterStatus status) {
        try {
            if (status.member(self).isPresent()
                    || promotion.vacancy(raftClient, self, status).isPresent()) {
                return true;
            }
        } catch (IOException e) {
            LOG.debug("the leader does not answer", e);
            return false;
        }
        if (!isStandingBy && !status.leader().isEmpty()) {
            LOG.info(
                    "this server stands by as a spare, beside {} (member {}, group {}, term {})",
                    Plural.of(status.voters().size(), "voter"),
                    self,
                    node.groups().ownGroup(),
                    status.term());
            isStandingBy = true;
        }
        return false;
    }

    /**
     * Whether all history files are present, which is required because a voter counts as a full copy of the data. The
     * source may have lacked a file that another member has.
     */
    private boolean hasHistoryFiles() {
        boolean complete = replication.hasAllObtainableHistoryFiles();
        if (!complete && !hasLoggedMissingFiles) {
            LOG.info("this server does not vote before it has fetched its missing history files");
            hasLoggedMissingFiles = true;
        }
        return complete;
    }

    /**
     * Whether the local Raft log can resume at this index. A diverged voter has discarded its data, and without a
     * leader its source may be behind the entries that the voter had applied.
     */
    private boolean canResumeAt(AppliedIndex index) throws IOException {
        boolean resumes = RaftNode.canResumeAt(storage(), raftClient, index);
        if (!resumes && !hasLoggedMissingEntries) {
            LOG.warn("this server does not vote before a member has the entries that it had applied; start the others");
            hasLoggedMissingEntries = true;
        }
        return resumes;
    }

    /**
     * Switches to another source if the current one has been unreachable for some time, is cut off from the leader, or
     * has changed its port.
     */
    private void switchSourceIfLost(SpareLeaderTracker.@Nullable LeaderView leaderView) throws IOException {
        String candidateAddress = null;
        String token = "";
        sourceIsClusterMember = false;
        for (ClusterMember member : raftClient.otherMembers(self)) {
            try {
                if ((leaderView != null && leaderView.isUnreachable(member.name()))
                        || raftClient.discoverAndAdoptCluster(member) != RaftGroupClient.BootstrapStage.EXISTS) {
                    continue;
                }
                ShardSequenceVector ownSequences = storage().sequences();
                MemberStatus memberStatus = raftClient.fetchMemberStatus(member.name());
                String address = member.host() + ":" + memberStatus.replicationPort();
                if (address.equals(persistence.replicaOfState().primary())) {
                    replication.setSourceToken(memberStatus.requiresToken() ? memberStatus.token() : "");
                    failedSourceChecks = 0;
                    sourceIsClusterMember = true;
                    return;
                }
                // Skip a member that is behind this server, because it would resend all data.
                if (memberStatus.replicationPort() != 0 && ownSequences.isWithin(memberStatus.sequences())) {
                    candidateAddress = address;
                    token = memberStatus.requiresToken() ? memberStatus.token() : "";
                }
            } catch (IOException | RuntimeException e) {
                LOG.debug("{} does not answer", member.name(), e);
            }
        }
        failedSourceChecks++;
        if (failedSourceChecks == FAILED_CHECKS_BEFORE_WARNING && leaderView != null && !isDataAccepted) {
            LOG.warn("no member has all data of this server; if its data directory is from another cluster, empty it");
        }
        if (candidateAddress == null || (failedSourceChecks < FAILED_CHECKS_MAX && !isReplicationStalled(leaderView))) {
            return;
        }
        LOG.info(
                "{} is unreachable, so this server starts a full sync from {}",
                persistence.replicaOfState().primary(),
                candidateAddress);
        failedSourceChecks = 0;
        replication.setSourceToken(token);
        replication.switchSource(persistence.replicaOfState().withPrimary(candidateAddress, /* replaceData= */ true));
        sourceIsClusterMember = true;
    }

    /**
     * Returns the status of any other member, or null if none with an applied index responds.
     *
     * @param resumableOnly skips members at whose index this server cannot resume yet; without a leader, the source
     *     applies no further entries
     */
    private @Nullable MemberStatus fetchCatchUpTarget(boolean resumableOnly) throws IOException {
        for (ClusterMember other : raftClient.otherMembers(self)) {
            MemberStatus status = tryFetchStatus(other);
            if (status == null) {
                continue;
            }
            AppliedIndex index = status.appliedIndex();
            if (index != null && (!resumableOnly || (hasCaughtUpWith(status) && canResumeAt(index)))) {
                return status;
            }
        }
        return null;
    }

    private @Nullable MemberStatus tryFetchStatus(ClusterMember member) {
        try {
            return raftClient.discoverAndAdoptCluster(member) == RaftGroupClient.BootstrapStage.EXISTS
                    ? raftClient.fetchMemberStatus(member.name())
                    : null;
        } catch (IOException | RuntimeException e) {
            LOG.debug("{} does not answer", member.name(), e);
            return null;
        }
    }

    private @Nullable ClusterStatus fetchClusterStatus() {
        try {
            return raftClient.fetchClusterStatus();
        } catch (IOException e) {
            LOG.debug("no member answers", e);
            return null;
        }
    }

    private ReplicationStorage storage() {
        return Objects.requireNonNull(persistence.storage());
    }

    private synchronized void restartAsVoter(AppliedIndex appliedIndex, ClusterStatus status) throws IOException {
        if (closed) {
            return;
        }
        // Sync first: the stored applied index must cover only data that is on disk.
        storage().log().awaitSynced(storage().log().appended());
        // Do not move a voter's stored applied index backwards. Without a leader, the target can come from a lagging
        // member, and lie before the start of the local Raft log.
        if (status.member(self).isEmpty() || !RaftNode.hasAppliedAfter(storage(), raftClient, appliedIndex.index())) {
            RaftNode.installConfiguration(storage(), raftClient, self, appliedIndex, status);
            appliedIndex.write(storage().files(), storage().directory());
        }
        LOG.info(
                "this server has the data of the cluster, and restarts as a voter (member {}, group {}, term {})",
                self,
                node.groups().ownGroup(),
                status.term());
        // An empty primary address ends the replica mode.
        storeAndRestart(persistence.replicaOfState().withPrimary("", /* replaceData= */ false));
    }

    /**
     * Stores the replica state and restarts the server. Does nothing after {@link #close}, because the restarted server
     * may already own the data folder.
     */
    private synchronized void storeAndRestart(ReplicaOfState replicaState) throws IOException {
        if (!closed) {
            persistence.storeReplicaOfState(replicaState);
            restart.run();
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
    }
}
