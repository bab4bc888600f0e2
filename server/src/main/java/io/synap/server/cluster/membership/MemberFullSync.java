package io.synap.server.cluster.membership;

import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.raft.AppliedIndex;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.ClusterStatus;
import io.synap.replication.raft.MemberCapabilities;
import io.synap.replication.raft.MemberStatus;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.raft.RaftNode;
import io.synap.replication.raft.VoterPromotion;
import io.synap.replication.replica.ClientPorts;
import io.synap.replication.replica.ReplicationStorage;
import io.synap.server.cluster.replica.ReplicationPersistence;
import io.synap.server.cluster.replica.ReplicationService;
import io.synap.server.config.ClusterConfig;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.LeaderTracker;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs while a non-voting server gets a full sync from a member. Thread-safe. When it has caught up to an applied
 * index, it restarts there as a voter. Without a vacancy it stays a spare.
 */
public final class MemberFullSync implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MemberFullSync.class);
    private static final long POLL_MILLIS = 200;
    private static final long CHECK_MILLIS = 5_000;
    private static final int MISSES_MAX = 3;
    private static final int MISSES_BEFORE_WARNING = 15;
    private static final int FAST_POLLS_MAX = 100;

    private final RaftGroupClient group;
    private final String self;
    private final DataNode node;
    private final ReplicationPersistence stored;
    private final VoterPromotion promotion;
    private final SpareLeaderTracker leader;
    private final ReplicationService replication;
    private final Runnable restart;
    private final CountDownLatch closing = new CountDownLatch(1);
    /** Missed responses of the full sync's source. Confined to the sync thread, like the following fields. */
    private int misses;

    /** Whether the source was a member of this cluster at the last check. */
    private boolean isSourceMember;

    /** Whether a member has accepted this server's data since the start. */
    private boolean isAccepted;

    private boolean hasLoggedStandby;
    private boolean hasLoggedMissingFiles;
    private boolean hasLoggedMissingEntries;
    private int fastPollsLeft;

    /**
     * @param group as the configuration names it
     * @param replication copies the data
     * @param restart lets the server start again as a member
     */
    public MemberFullSync(
            ClusterConfig config,
            RaftGroupClient group,
            DataNode node,
            ReplicationPersistence stored,
            Supplier<MemberCapabilities> capabilities,
            ClientPorts ports,
            ReplicationService replication,
            Runnable restart) {
        this.group = group;
        this.self = config.node();
        this.node = node;
        this.stored = stored;
        this.promotion = promotion(config, source());
        this.leader = new SpareLeaderTracker(group, node, capabilities, ports);
        this.replication = replication;
        this.restart = restart;
    }

    static VoterPromotion promotion(ClusterConfig config, ReplicationStorage data) {
        return new VoterPromotion(data.files(), data.directory(), config.spare(), config.replaceAfterSeconds());
    }

    public void start() {
        Thread.ofVirtual().name("synap-member-copy").start(this::run);
    }

    private void run() {
        MemberStatus wanted = null;
        String clusterId = group.id();
        // The first check is due at once: it fetches the token that the source can require.
        long checked = System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(CHECK_MILLIS);
        try (leader) {
            leader.start();
            while (awaitPoll()) {
                isAccepted |= isStreamingFromMember();
                SpareLeaderTracker.LeaderView view = leader.poll(source().sequences(), isAccepted);
                if (isStale(view) || System.nanoTime() - checked > TimeUnit.MILLISECONDS.toNanos(CHECK_MILLIS)) {
                    switchSourceIfLost(view);
                    checked = System.nanoTime();
                }
                if (!clusterId.equals(group.id())) {
                    // A recovered cluster continues the sequences, but its Raft log begins again.
                    clusterId = group.id();
                    wanted = null;
                    continue;
                }
                if (node.role() != ReplicationRole.REPLICA) {
                    continue;
                }
                if (view == null && isNeededForElection()) {
                    wanted = fetchMemberStatus(true);
                } else if (wanted == null) {
                    wanted = view == null ? fetchMemberStatus(false) : view.memberStatus();
                }
                if (wanted != null && hasDataOf(wanted)) {
                    ClusterStatus status = view == null ? status() : view.status();
                    AppliedIndex index = Objects.requireNonNull(wanted.appliedIndex());
                    if (status != null
                            && hasClusterData(status)
                            && canVote(status)
                            && hasHistoryFiles()
                            && canResumeAt(index)) {
                        join(index, status);
                        return;
                    }
                    wanted = null;
                }
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        } catch (IOException | RuntimeException failed) {
            if (closing.getCount() > 0) {
                var _ = node.fault(failed);
            } else {
                LOG.debug("the full sync has ended while the server stops", failed);
            }
        }
    }

    /**
     * Returns false if this is closed. After the loss of the member link it waits less, because the next leader holds publishers only
     * briefly.
     */
    private boolean awaitPoll() throws InterruptedException {
        for (long waited = 0; waited < POLL_MILLIS; waited += LeaderTracker.LOOK_MILLIS) {
            if (closing.await(LeaderTracker.LOOK_MILLIS, TimeUnit.MILLISECONDS)) {
                return false;
            }
            if (Objects.requireNonNull(node.leadership()).links().toLeader() != null) {
                fastPollsLeft = FAST_POLLS_MAX;
            } else if (fastPollsLeft > 0) {
                fastPollsLeft--;
                break;
            }
        }
        return true;
    }

    /**
     * Only the lost leader may have applied the target, and the others may need this vote to apply more. An earlier target is safe, because
     * the Raft log keeps what this voter has acknowledged.
     */
    private boolean isNeededForElection() throws IOException {
        ClusterStatus status = RaftNode.hasRaftLog(source(), group.id()) ? status() : null;
        return status != null && status.leader().isEmpty();
    }

    /** Whether subscribers wait for events that the source does not send. */
    private boolean isStale(SpareLeaderTracker.@Nullable LeaderView view) {
        return view != null
                && node.role() == ReplicationRole.REPLICA
                && (!replication.isConnected()
                        || !Objects.requireNonNull(node.leadership()).hasLeaderContact());
    }

    /**
     * The sequences of another cluster's data can be high enough too; only a member that accepts this replica has compared the histories.
     * Without a leader, a voter must return although its source is lost; its Raft log shows that it is one.
     */
    private boolean hasClusterData(ClusterStatus status) throws IOException {
        return isStreamingFromMember() || (status.leader().isEmpty() && RaftNode.hasRaftLog(source(), group.id()));
    }

    private boolean hasDataOf(MemberStatus member) {
        return member.sequences().isWithin(source().sequences());
    }

    private boolean isStreamingFromMember() {
        return isSourceMember && replication.isStreaming();
    }

    private boolean canVote(ClusterStatus status) {
        try {
            if (status.member(self).isPresent()
                    || promotion.vacancy(group, self, status).isPresent()) {
                return true;
            }
        } catch (IOException unreachable) {
            LOG.debug("the leader does not answer", unreachable);
            return false;
        }
        if (!hasLoggedStandby && !status.leader().isEmpty()) {
            LOG.info(
                    "this server stands by as a spare, beside {} voters",
                    status.voters().size());
            hasLoggedStandby = true;
        }
        return false;
    }

    /** A voter counts as a copy of all data. Its source may have lacked a file that another member has. */
    private boolean hasHistoryFiles() {
        boolean complete = replication.hasHistoryFiles();
        if (!complete && !hasLoggedMissingFiles) {
            LOG.info("this server does not vote before it has fetched its missing history files");
            hasLoggedMissingFiles = true;
        }
        return complete;
    }

    /** A diverged voter has discarded its data, and without a leader its source can have less. */
    private boolean canResumeAt(AppliedIndex index) throws IOException {
        boolean resumes = RaftNode.canResumeAt(source(), group.id(), index);
        if (!resumes && !hasLoggedMissingEntries) {
            LOG.warn("this server does not vote before a member has the entries that it had applied; start the others");
            hasLoggedMissingEntries = true;
        }
        return resumes;
    }

    /**
     * Copies from another member if the present one is unreachable for some time, is cut off from the leader, or has
     * another port.
     */
    private void switchSourceIfLost(SpareLeaderTracker.@Nullable LeaderView view) throws IOException {
        String other = null;
        String token = "";
        isSourceMember = false;
        for (ClusterMember each : group.others(self)) {
            try {
                if ((view != null && view.isUnreachable(each.name()))
                        || group.discover(each) != RaftGroupClient.BootstrapStage.EXISTS) {
                    continue;
                }
                ShardSequenceVector own = source().sequences();
                MemberStatus its = group.fetchStatus(each.name());
                String address = each.host() + ":" + its.replicationPort();
                if (address.equals(stored.following().primary())) {
                    replication.sourceToken(its.requiresToken() ? its.token() : "");
                    misses = 0;
                    isSourceMember = true;
                    return;
                }
                // One that has less than this server would send it all data again.
                if (its.replicationPort() != 0 && own.isWithin(its.sequences())) {
                    other = address;
                    token = its.requiresToken() ? its.token() : "";
                }
            } catch (IOException | RuntimeException unreachable) {
                LOG.debug("{} does not answer", each.name(), unreachable);
            }
        }
        misses++;
        if (misses == MISSES_BEFORE_WARNING && view != null && !isAccepted) {
            LOG.warn("no member has all data of this server; if its data directory is from another cluster, empty it");
        }
        if (other == null || (misses < MISSES_MAX && !isStale(view))) {
            return;
        }
        LOG.info(
                "{} does not answer any more, so this server copies the data of {}",
                stored.following().primary(),
                other);
        misses = 0;
        replication.sourceToken(token);
        replication.switchSource(stored.following().changed(other, true));
        isSourceMember = true;
    }

    /**
     * The status of any other member; null if none with an applied index responds.
     *
     * @param reachedOnly skips members at whose index this server cannot resume yet; without a leader, its source applies nothing more
     */
    private @Nullable MemberStatus fetchMemberStatus(boolean reachedOnly) throws IOException {
        for (ClusterMember other : group.others(self)) {
            MemberStatus status = statusOf(other);
            if (status == null) {
                continue;
            }
            AppliedIndex index = status.appliedIndex();
            if (index != null && (!reachedOnly || (hasDataOf(status) && canResumeAt(index)))) {
                return status;
            }
        }
        return null;
    }

    private @Nullable MemberStatus statusOf(ClusterMember member) {
        try {
            return group.discover(member) == RaftGroupClient.BootstrapStage.EXISTS
                    ? group.fetchStatus(member.name())
                    : null;
        } catch (IOException | RuntimeException unreachable) {
            LOG.debug("{} does not answer", member.name(), unreachable);
            return null;
        }
    }

    private @Nullable ClusterStatus status() {
        try {
            return group.status();
        } catch (IOException unreachable) {
            LOG.debug("no member answers", unreachable);
            return null;
        }
    }

    private ReplicationStorage source() {
        return Objects.requireNonNull(stored.source());
    }

    private synchronized void join(AppliedIndex appliedIndex, ClusterStatus status) throws IOException {
        if (closing.getCount() == 0) {
            return;
        }
        // In this order: an applied index is only true for data that is on the disk.
        source().log().awaitSynced(source().log().appended());
        // Without a leader the index can be that of a member that lags, and precede the Raft log of this voter.
        if (status.member(self).isEmpty() || !RaftNode.hasAppliedAfter(source(), group.id(), appliedIndex.index())) {
            RaftNode.installConfiguration(source(), group.id(), self, appliedIndex, status);
            appliedIndex.write(source().files(), source().directory());
        }
        LOG.info("this server has the data of the cluster, and restarts as a voter");
        follow(stored.following().changed("", false));
    }

    /** Starts again. Once this object is closed, the folder can belong to the next start already. */
    private synchronized void follow(ReplicaOfState next) throws IOException {
        if (closing.getCount() > 0) {
            stored.change(next);
            restart.run();
        }
    }

    @Override
    public synchronized void close() {
        closing.countDown();
    }
}
