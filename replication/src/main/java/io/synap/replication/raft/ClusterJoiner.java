package io.synap.replication.raft;

import io.synap.replication.raft.MemberStateMachine.State;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftGroup;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bootstraps a cluster together with the other servers, or joins the existing one. One thread runs it, and any can
 * close it.
 *
 * <p>A server without data may be a member that has lost acknowledged entries. So it votes only after a full sync, when
 * the leader has confirmed that it has caught up.
 */
final class ClusterJoiner implements AutoCloseable {
    /** Adds a Raft group to the local Ratis server. */
    @FunctionalInterface
    interface GroupAction {
        void apply(RaftGroup group) throws IOException;
    }

    /** @param bootstrap is used instead of {@code join} if the cluster is new */
    record GroupActions(GroupAction bootstrap, GroupAction join) {}

    private static final long POLL_MILLIS = 200;
    private static final long RETRY_MILLIS = 3_000;
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(15);
    private static final Logger LOG = LoggerFactory.getLogger(ClusterJoiner.class);

    private final RaftGroupClient group;
    private final BootstrapGuard guard;
    private final ClusterMember self;
    private final MemberStateMachine membership;
    private final MemberCapabilities capabilities;
    private final RoleListener roleListener;
    private final VoterPromotion promotion;
    private final MembershipMonitor monitor;
    private final GroupActions actions;
    private final long begin = System.nanoTime();
    private final CountDownLatch closing = new CountDownLatch(1);
    private long pauseMillis = POLL_MILLIS;

    /** Since when a member with the name of this server answers; 0 if none does. */
    private long nameConflictNanos;

    private String warned = "";

    ClusterJoiner(
            RaftGroupClient group,
            ClusterMember self,
            MemberStateMachine membership,
            MemberCapabilities capabilities,
            VoterPromotion promotion,
            RoleListener roleListener,
            MembershipMonitor monitor,
            GroupActions actions) {
        this.group = group;
        this.guard = group.bootstrapGuard();
        this.self = self;
        this.membership = membership;
        this.capabilities = capabilities;
        this.promotion = promotion;
        this.roleListener = roleListener;
        this.monitor = monitor;
        this.actions = actions;
    }

    /**
     * Waits until all others say that they belong to no cluster. One that is silent could belong to one.
     *
     * @throws IOException if one of them belongs to a cluster, or does not answer in time
     */
    static void ensureNew(RaftGroupClient group, String self) throws IOException {
        long begin = System.nanoTime();
        for (ClusterMember other : group.others(self)) {
            RaftGroupClient.BootstrapStage found = null;
            while (found == null) {
                try {
                    found = group.discover(other);
                } catch (RaftGroupClient.MemberListMismatchException wrong) {
                    throw wrong;
                } catch (IOException unreachable) {
                    if (System.nanoTime() - begin > 2 * GRACE_NANOS) {
                        throw new IOException(
                                other.name()
                                        + " does not answer, so it is not known whether the cluster exists already;"
                                        + " start the other members first",
                                unreachable);
                    }
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MILLIS));
                }
            }
            if (found != RaftGroupClient.BootstrapStage.NONE) {
                throw new IOException("the cluster exists already, at " + other.name()
                        + ", so it cannot begin with the data of this server; start with an empty folder (--data)");
            }
        }
    }

    void start() {
        Thread.ofVirtual().name("synap-joining").start(this::run);
    }

    private void run() {
        try {
            boolean done = false;
            while (!done && !closing.await(pauseMillis, TimeUnit.MILLISECONDS)) {
                done = poll();
            }
            if (done) {
                membership.promote();
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        } catch (IOException | RuntimeException failed) {
            roleListener.onFailure(failed);
        }
    }

    /** Returns whether this server is a voter. */
    private boolean poll() throws IOException {
        pauseMillis = POLL_MILLIS;
        List<ClusterMember> unreachable = new ArrayList<>();
        boolean first = group.bootstrapMember().equals(self.name());
        boolean bootstrapping = first && !promotion.spare();
        for (ClusterMember other : group.others(self.name())) {
            RaftGroupClient.BootstrapStage found;
            try {
                found = group.discover(other);
            } catch (RaftGroupClient.MemberListMismatchException wrong) {
                warn("the cluster cannot be bootstrapped: " + wrong.getMessage());
                return false;
            } catch (IOException silent) {
                LOG.debug("{} does not answer yet", other.name(), silent);
                unreachable.add(other);
                continue;
            }
            if (found == RaftGroupClient.BootstrapStage.EXISTS) {
                return join(other.name());
            }
            bootstrapping |= found == RaftGroupClient.BootstrapStage.BOOTSTRAPPING;
        }
        // Read first, so that the nodes of a directory that has just become complete are asked.
        boolean awaitsDirectory = first && System.nanoTime() - begin < GRACE_NANOS && !guard.showsAll(group.members());
        String unlisted = membership.state() == State.EMPTY ? guard.findCluster(group) : null;
        if (unlisted != null) {
            return join(unlisted);
        }
        if (!unreachable.isEmpty() && System.nanoTime() - begin > GRACE_NANOS) {
            warn("this server waits for members that do not answer: " + unreachable);
        }
        if (membership.state() != State.EMPTY || !unreachable.isEmpty()) {
            return false;
        }
        if (guard.isForbidden()) {
            warn("the members that this server has discovered belong to no cluster; start it with an empty folder");
            return false;
        }
        if (!bootstrapping && first) {
            warn("a spare bootstraps no cluster; start the others with a list that does not name it (cluster.nodes)");
        }
        List<ClusterMember> initialVoters = group.initialVoters();
        if (!bootstrapping || awaitsDirectory || !initialVoters.contains(self)) {
            return false;
        }
        bootstrap(initialVoters);
        return true;
    }

    private void bootstrap(List<ClusterMember> initialVoters) throws IOException {
        RaftGroup initialGroup = group.withMembers(initialVoters);
        LOG.info("bootstrapping the cluster {}", initialGroup);
        if (promotion.spare()) {
            LOG.warn("this server votes, because the others have it in cluster.nodes; to let it stand by, remove it"
                    + " ('./synap cluster remove') and start it with an empty folder");
        }
        warnIfEven(initialVoters.size());
        actions.bootstrap().apply(initialGroup);
    }

    /** Joins the cluster that exists, as far as that is possible now. */
    private boolean join(String member) throws IOException {
        ClusterStatus status;
        try {
            status = group.status();
        } catch (IOException unreachable) {
            LOG.debug("the cluster does not answer", unreachable);
            waitForLeader(member);
            return false;
        }
        if (status.leader().isEmpty()) {
            waitForLeader(member);
            return false;
        }
        ClusterStatus.MemberProgress listed = status.member(self.name()).orElse(null);
        if (listed != null && membership.hasRaftGroup() && listed.member().equals(self)) {
            if (!monitor.isVoter()) {
                return false;
            }
            int members = status.members().size();
            LOG.info("this server is a member of the cluster, which has {}", members);
            warnIfEven(members);
            return true;
        }
        if (listed == null || !listed.reachable()) {
            nameConflictNanos = 0;
        } else {
            // The leader has heard it a moment ago, or a server elsewhere has the same name.
            nameConflictNanos = nameConflictNanos == 0 ? System.nanoTime() : nameConflictNanos;
            if (System.nanoTime() - nameConflictNanos > GRACE_NANOS) {
                throw listed.member().nameTaken();
            }
            return false;
        }
        ensureCompatible(status.leader());
        try {
            if (listed != null) {
                LOG.info("this server has lost its data, so it does not vote before a full sync");
                membership.markReturning();
                group.changeMembers(status.without(self.name()), status);
                return false;
            }
            Optional<VoterPromotion.Vacancy> vacancy = membership.needsFullSync(group.id())
                    ? Optional.empty()
                    : promotion.vacancy(group, self.name(), status);
            if (vacancy.isPresent()) {
                requestPromotion(vacancy.get(), status);
            } else {
                // Then this server restarts as a replica, unless the full sync cannot begin.
                roleListener.onFullSyncNeeded(status.leader());
                pauseMillis = RETRY_MILLIS;
            }
        } catch (IOException notYet) {
            LOG.info("the cluster cannot be joined yet: {}", notYet.getMessage());
            pauseMillis = RETRY_MILLIS;
        }
        return false;
    }

    /**
     * The leader makes the change in one step, when this server has caught up, and only if the voters are still those
     * of the status. So of two servers that want one vacancy, the second is refused.
     */
    private void requestPromotion(VoterPromotion.Vacancy vacancy, ClusterStatus status) throws IOException {
        if (!membership.hasRaftGroup()) {
            membership.startCatchUp(() -> actions.join().apply(group.withMembers(List.of())));
        }
        if (!vacancy.replaced().isEmpty()) {
            LOG.warn("{} has not answered the leader for too long, so this server replaces it", vacancy.replaced());
            monitor.announceReplacement(vacancy.replaced(), status.leader());
        }
        group.changeMembers(
                Stream.concat(vacancy.remaining().stream(), Stream.of(self)).toList(), status);
        if (!vacancy.replaced().isEmpty()) {
            // It can have returned, and acknowledged an entry meanwhile.
            monitor.announceReplacement(vacancy.replaced(), status.leader());
        }
    }

    /** The cluster has no leader that could let this server join. */
    private void waitForLeader(String member) {
        if (System.nanoTime() - begin > GRACE_NANOS) {
            warn(member
                    + " belongs to a cluster without a leader, which this server cannot join; start a majority of its"
                    + " members, or " + member + " with its own folder if it has that of another cluster");
        }
    }

    /** Says why this server waits, once for each reason. */
    private void warn(String reason) {
        if (!warned.equals(reason)) {
            LOG.warn("{}", reason);
            warned = reason;
        }
    }

    private static void warnIfEven(int members) {
        if (members % 2 == 0) {
            LOG.warn("{} members survive no more failures than one member less; add or remove one", members);
        }
    }

    private void ensureCompatible(String leader) throws IOException {
        MemberCapabilities leaderCapabilities;
        try {
            leaderCapabilities = group.fetchStatus(leader).capabilities();
        } catch (IOException unreachable) {
            LOG.debug("{} does not answer", leader, unreachable);
            return;
        }
        capabilities.ensureCompatible(leaderCapabilities);
    }

    @Override
    public void close() {
        closing.countDown();
    }
}
