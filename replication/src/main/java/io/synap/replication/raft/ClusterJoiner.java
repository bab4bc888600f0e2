package io.synap.replication.raft;

import io.synap.protocol.text.Plural;
import io.synap.replication.raft.MemberStateMachine.State;
import io.synap.replication.replica.UnsupportedVersionException;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.replication.scheduler.Deadline;
import io.synap.replication.scheduler.Task;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftGroup;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bootstraps a cluster together with the other servers, or joins the existing cluster. It runs as a task of the
 * {@link ClusterScheduler}; any thread may close it.
 *
 * <p>The task polls the other configured members until this server is a voter:
 *
 * <ul>
 *   <li>If all members respond and none belongs to a cluster, the bootstrap member creates the Raft group, and the
 *       other initial voters follow it.
 *   <li>If a cluster exists, this server first does a full sync from its leader. When there is a vacancy, it adds the
 *       Raft group and asks the leader for promotion to voter.
 *   <li>If the cluster still lists this server although it has lost its data, the server first removes itself from the
 *       voters.
 * </ul>
 *
 * <p>A server without data may be a member that has lost acknowledged entries. It therefore votes in an existing
 * cluster only after a full sync, when the leader has confirmed that it has caught up.
 *
 * <p>Failed RPCs are retried. A name conflict or an incompatible version is reported to {@link RoleListener#onFailure}.
 */
final class ClusterJoiner implements AutoCloseable {
    /** Adds a Raft group to the local Ratis server. */
    @FunctionalInterface
    interface GroupAction {
        void apply(RaftGroup raftGroup) throws IOException;
    }

    /**
     * The actions that add the Raft group: {@code bootstrap} for a new cluster, {@code join} for an existing cluster.
     */
    record GroupActions(GroupAction bootstrap, GroupAction join) {}

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(3);

    /** How long unreachable members, a missing leader or a name conflict are tolerated before they are reported. */
    private static final Duration GRACE = Duration.ofSeconds(15);

    private static final Logger LOG = LoggerFactory.getLogger(ClusterJoiner.class);

    private final RaftGroupClient groupClient;

    /** Prevents the bootstrap of a second cluster by checking the nodes in the discovery directory. */
    private final BootstrapGuard bootstrapGuard;

    private final ClusterMember self;
    private final MemberStateMachine membership;
    private final MemberCapabilities capabilities;
    private final RoleListener roleListener;

    /**
     * Decides whether there is a vacancy: a voter position that this server may fill, possibly by replacing a failed
     * voter.
     */
    private final VoterPromotion promotion;

    private final MembershipMonitor monitor;
    private final GroupActions actions;
    private final ClusterScheduler scheduler;
    private final Deadline startupGrace;
    private volatile @Nullable Task task;
    private Duration pollDelay = POLL_INTERVAL;

    /** Until when another reachable member may have this server's name; null if there is no conflict. */
    private @Nullable Deadline nameConflictDeadline;

    private String lastWarning = "";

    ClusterJoiner(
            RaftGroupClient groupClient,
            ClusterMember self,
            MemberStateMachine membership,
            MemberCapabilities capabilities,
            VoterPromotion promotion,
            RoleListener roleListener,
            MembershipMonitor monitor,
            GroupActions actions) {
        this.groupClient = groupClient;
        this.bootstrapGuard = groupClient.bootstrapGuard();
        this.self = self;
        this.membership = membership;
        this.capabilities = capabilities;
        this.promotion = promotion;
        this.roleListener = roleListener;
        this.monitor = monitor;
        this.actions = actions;
        this.scheduler = groupClient.scheduler();
        this.startupGrace = scheduler.deadline(GRACE);
    }

    /**
     * Waits until all other members report that they belong to no cluster. An unreachable member could belong to a
     * cluster.
     *
     * @throws IOException if a member belongs to a cluster, or does not respond in time
     */
    static void ensureNoClusterExists(RaftGroupClient groupClient, String self) throws IOException {
        ClusterScheduler scheduler = groupClient.scheduler();
        Deadline deadline = scheduler.deadline(GRACE.multipliedBy(2));
        for (ClusterMember other : groupClient.otherMembers(self)) {
            RaftGroupClient.BootstrapStage stage = null;
            while (stage == null) {
                try {
                    stage = groupClient.discoverAndAdoptCluster(other);
                } catch (RaftGroupClient.MemberListMismatchException e) {
                    throw e;
                } catch (IOException e) {
                    if (deadline.isExpired() || !scheduler.trySleep(POLL_INTERVAL)) {
                        throw new IOException(
                                other.name()
                                        + " does not answer, so it is not known whether the cluster exists already;"
                                        + " start the other members first",
                                e);
                    }
                }
            }
            if (stage != RaftGroupClient.BootstrapStage.NONE) {
                throw new IOException("the cluster exists already, at " + other.name()
                        + ", so it cannot begin with the data of this server; start with an empty folder (--data)");
            }
        }
    }

    void start() {
        task = scheduler.start("synap-joining", this::run);
    }

    private void run() {
        try {
            boolean done = false;
            while (!done && scheduler.trySleep(pollDelay)) {
                done = tryBootstrapOrJoin();
            }
            if (done) {
                membership.promote();
            }
        } catch (IOException | RuntimeException e) {
            roleListener.onFailure(e);
        }
    }

    /** Makes one attempt to bootstrap or join. Returns whether this server has become a voter. */
    private boolean tryBootstrapOrJoin() throws IOException {
        pollDelay = POLL_INTERVAL;
        List<ClusterMember> unreachable = new ArrayList<>();
        boolean isBootstrapMember = groupClient.bootstrapMember().equals(self.name());
        // A spare is a standby replica that can replace a failed voter. It never initiates the bootstrap.
        boolean bootstrapping = isBootstrapMember && !promotion.spare();
        for (ClusterMember other : groupClient.otherMembers(self.name())) {
            RaftGroupClient.BootstrapStage stage;
            try {
                stage = groupClient.discoverAndAdoptCluster(other);
            } catch (RaftGroupClient.MemberListMismatchException e) {
                warnIfReasonChanged("the cluster cannot be bootstrapped: " + e.getMessage());
                return false;
            } catch (IOException e) {
                LOG.debug("{} does not answer yet", other.name(), e);
                unreachable.add(other);
                continue;
            }
            if (stage == RaftGroupClient.BootstrapStage.EXISTS) {
                return tryJoinExistingCluster(other.name());
            }
            bootstrapping |= stage == RaftGroupClient.BootstrapStage.BOOTSTRAPPING;
        }
        // During the grace period, the bootstrap member waits until the discovery directory lists all configured
        // members. Check this before findCluster, so that nodes listed in between are still queried before
        // bootstrapping.
        boolean awaitsDirectory = isBootstrapMember
                && !startupGrace.isExpired()
                && !bootstrapGuard.directoryContainsAll(groupClient.members());
        String discoveredMember = membership.state() == State.EMPTY ? bootstrapGuard.findCluster(groupClient) : null;
        if (discoveredMember != null) {
            return tryJoinExistingCluster(discoveredMember);
        }
        if (!unreachable.isEmpty() && startupGrace.isExpired()) {
            warnIfReasonChanged("this server waits for members that do not answer: " + unreachable);
        }
        if (membership.state() != State.EMPTY || !unreachable.isEmpty()) {
            return false;
        }
        if (bootstrapGuard.isJoinOnly()) {
            warnIfReasonChanged("no listed member belongs to a cluster, and cluster.bootstrap is false; add a running"
                    + " member to cluster.nodes");
            return false;
        }
        if (bootstrapGuard.isForbidden()) {
            warnIfReasonChanged(
                    "the members that this server has discovered belong to no cluster; start it with an empty folder");
            return false;
        }
        if (!bootstrapping && isBootstrapMember) {
            warnIfReasonChanged("a spare cannot bootstrap a cluster; start the others with a list that does not name it"
                    + " (cluster.nodes)");
        }
        List<ClusterMember> initialVoters = groupClient.initialVoters();
        if (!bootstrapping || awaitsDirectory || !initialVoters.contains(self)) {
            return false;
        }
        bootstrap(initialVoters);
        return true;
    }

    private void bootstrap(List<ClusterMember> initialVoters) throws IOException {
        RaftGroup initialGroup = groupClient.raftGroupOf(initialVoters);
        LOG.info("bootstrapping the cluster {}", initialGroup);
        if (promotion.spare()) {
            LOG.warn("this server votes, because the others have it in cluster.nodes; to let it stand by, remove it"
                    + " ('./synap cluster remove') and start it with an empty folder");
        }
        warnIfEvenMemberCount(initialVoters.size());
        actions.bootstrap().apply(initialGroup);
    }

    /** Takes the next step of joining an existing cluster. Returns whether this server has become a voter. */
    private boolean tryJoinExistingCluster(String contactedMember) throws IOException {
        ClusterStatus status;
        try {
            status = groupClient.fetchClusterStatus();
        } catch (IOException e) {
            LOG.debug("the cluster does not answer", e);
            warnIfStillLeaderless(contactedMember);
            return false;
        }
        if (status.leader().isEmpty()) {
            warnIfStillLeaderless(contactedMember);
            return false;
        }
        ClusterStatus.MemberProgress ownListing = status.member(self.name()).orElse(null);
        // The cluster lists this server. The join is complete once this server has applied that configuration too.
        if (ownListing != null
                && membership.hasRaftGroup()
                && ownListing.member().equals(self)) {
            if (!monitor.isVoter()) {
                return false;
            }
            int memberCount = status.members().size();
            LOG.info("this server is a member of the cluster, which has {}", Plural.of(memberCount, "member"));
            warnIfEvenMemberCount(memberCount);
            return true;
        }
        if (ownListing == null || !ownListing.reachable()) {
            nameConflictDeadline = null;
        } else {
            // Either the leader heard from this server just before it restarted, or another server has the same name.
            if (nameConflictDeadline == null) {
                nameConflictDeadline = scheduler.deadline(GRACE);
            } else if (nameConflictDeadline.isExpired()) {
                throw ownListing.member().nameConflictException();
            }
            return false;
        }
        requireCompatibleLeader(status.leader());
        try {
            if (ownListing != null) {
                LOG.info("this server has lost its data, so it does not vote before a full sync");
                // Record durably that this server was a voter, so that it is promoted again after the full sync.
                membership.markReturning();
                groupClient.changeMembers(status.votersExcept(self.name()), status);
                return false;
            }
            Optional<VoterPromotion.Vacancy> vacancy = membership.needsFullSync(groupClient.clusterIdText())
                    ? Optional.empty()
                    : promotion.vacancy(groupClient, self.name(), status);
            if (vacancy.isPresent()) {
                requestPromotion(vacancy.get(), status);
            } else {
                // This restarts the server as a replica, unless the full sync cannot begin.
                roleListener.onFullSyncNeeded(status.leader());
                pollDelay = RETRY_DELAY;
            }
        } catch (IOException e) {
            LOG.info("the cluster cannot be joined yet: {}", e.getMessage());
            pollDelay = RETRY_DELAY;
        }
        return false;
    }

    /**
     * Asks the leader to make this server a voter, or first to remove the voter that it replaces. The leader adds this
     * server when it has caught up, and only if the voters still match the status. If two servers compete for one
     * vacancy, the second is therefore refused.
     */
    private void requestPromotion(VoterPromotion.Vacancy vacancy, ClusterStatus status) throws IOException {
        if (!membership.hasRaftGroup()) {
            // Add the Raft group without peers. The leader replicates the configuration to this server.
            membership.startCatchUp(() -> actions.join().apply(groupClient.raftGroupOf(List.of())));
        }
        if (vacancy.replaced().isEmpty()) {
            groupClient.changeMembers(
                    Stream.concat(vacancy.remaining().stream(), Stream.of(self)).toList(), status);
            return;
        }
        LOG.warn("{} has not answered the leader for too long, so this server replaces it", vacancy.replaced());
        monitor.announceReplacement(vacancy.replaced(), status.leader());
        // The next poll finds the vacancy that the removal leaves, also after a restart.
        groupClient.changeMembers(vacancy.remaining(), status);
        // Announce again. If the replaced member acknowledged an entry meanwhile, the first announcement counts only
        // when that member has learned of its removal.
        monitor.announceReplacement(vacancy.replaced(), status.leader());
    }

    /** Warns, after the grace period, that the cluster has no leader to admit this server. */
    private void warnIfStillLeaderless(String member) {
        if (startupGrace.isExpired()) {
            warnIfReasonChanged(member
                    + " belongs to a cluster without a leader, which this server cannot join; start a majority of its"
                    + " members, or " + member + " with its own folder if it has that of another cluster");
        }
    }

    /** Logs why this server is waiting, unless the reason is unchanged. */
    private void warnIfReasonChanged(String reason) {
        if (!lastWarning.equals(reason)) {
            LOG.warn("{}", reason);
            lastWarning = reason;
        }
    }

    private static void warnIfEvenMemberCount(int memberCount) {
        if (memberCount % 2 == 0) {
            LOG.warn("{} members survive no more failures than one member less; add or remove one", memberCount);
        }
    }

    private void requireCompatibleLeader(String leader) throws IOException {
        MemberCapabilities leaderCapabilities;
        try {
            leaderCapabilities = groupClient.fetchMemberStatus(leader).capabilities();
        } catch (UnsupportedVersionException e) {
            throw e;
        } catch (IOException e) {
            LOG.debug("{} does not answer", leader, e);
            return;
        }
        capabilities.ensureCompatible(leaderCapabilities);
    }

    @Override
    public void close() {
        Task.closeIfStarted(task);
    }
}
