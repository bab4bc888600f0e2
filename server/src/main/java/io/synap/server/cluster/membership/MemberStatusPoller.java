package io.synap.server.cluster.membership;

import io.synap.protocol.error.SynapException;
import io.synap.replication.clock.ClusterTime;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.MemberCapabilities;
import io.synap.replication.raft.MemberStatus;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.raft.SpareNodeStatus;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.LeaderTracker;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the status of the other members, and tracks which are up and have disk space. Thread-safe.
 *
 * <p>A follower keeps its clock in sync with the leader's in preparation for a failover, and warns if their limits
 * differ. The leader raises the feature level (the cluster-wide format version) once all voters and spares (standby
 * servers) support a higher one.
 */
final class MemberStatusPoller implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MemberStatusPoller.class);
    /** The normal polling interval. The clocks of two machines drift apart by less than a millisecond in this time. */
    private static final long INTERVAL_SECONDS = 10;

    /** The polling interval while a member is unreachable. */
    private static final long FAST_INTERVAL_SECONDS = 2;

    /**
     * The interval between attempts to raise the feature level. It is short, because some commands are refused until
     * then.
     */
    private static final long ROUND_MILLIS = 250;

    /** A follower syncs its clock and compares limits once in this many rounds, which is every ten seconds. */
    private static final int ROUNDS_PER_COMPARISON = 40;

    /** Spares report only to the leader, and find a newly elected leader within this time. */
    private static final long SPARE_DISCOVERY_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long MEMBER_START_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final RaftGroupClient raftClient;
    private final DataNode node;
    private final MemberCapabilitiesCache capabilitiesCache;
    private final LeaderTracker leaderTracker;
    private final CountDownLatch closing = new CountDownLatch(1);
    /** The limit differences that were last logged. */
    private volatile List<String> loggedDifferences = List.of();
    /** The feature level with which this member has bootstrapped the cluster; 0 if the cluster existed at its start. */
    private volatile int bootstrapLevel;

    private volatile long electedNanos;

    MemberStatusPoller(RaftGroupClient raftClient, DataNode node, MemberCapabilitiesCache capabilitiesCache) {
        this.raftClient = raftClient;
        this.node = node;
        this.capabilitiesCache = capabilitiesCache;
        this.leaderTracker = Objects.requireNonNull(node.leaderTracker());
    }

    /** Called before the start, if the folder of this member belongs to no cluster yet. */
    void markBootstrapping() {
        bootstrapLevel = node.featureLevel().get();
    }

    /**
     * Whether the cluster is still at the feature level with which it was bootstrapped, and no member is known to run
     * an older version.
     */
    private boolean isBootstrapping() {
        return node.featureLevel().get() == bootstrapLevel && !capabilitiesCache.isAnyBelow(FeatureLevel.MAX);
    }

    /**
     * Returns whether this member has led long enough for every spare to have reported. A bootstrap needs no such wait.
     */
    private boolean knowsAllSpares() {
        return node.role() == ReplicationRole.PRIMARY
                && (isBootstrapping() || System.nanoTime() - electedNanos > SPARE_DISCOVERY_NANOS);
    }

    void start() {
        Thread.ofVirtual().name("synap-other-members").start(this::pollFeatureLevelAndLeader);
        Thread.ofVirtual().name("synap-running-members").start(this::pollLiveMembers);
    }

    /**
     * Keeps the list of live members current. Redis Cluster clients drop servers that no member lists, but need one of
     * them when the leader fails.
     */
    private void pollLiveMembers() {
        try {
            for (long seconds = 0;
                    !closing.await(FAST_INTERVAL_SECONDS, TimeUnit.SECONDS);
                    seconds += FAST_INTERVAL_SECONDS) {
                List<ClusterMember> others = raftClient.otherMembers(leaderTracker.self());
                // Poll at the fast interval while a member is missing, or while this leader stores stream history on
                // disk and must know the members' free space.
                if (seconds % INTERVAL_SECONDS == 0
                        || leaderTracker.servers().size() <= others.size()
                        || (node.role() == ReplicationRole.PRIMARY
                                && node.history().isUsed())) {
                    leaderTracker.setReachableMembers(fetchLiveMembersAndRecordDiskSpace(others));
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private Map<String, LeaderTracker.Server> fetchLiveMembersAndRecordDiskSpace(List<ClusterMember> others) {
        Map<String, LeaderTracker.Server> liveMembers = new HashMap<>();
        String fullMember = "";
        // Count this member as having space; NodeHistory checks its disk.
        int membersWithSpace = 1;
        for (ClusterMember member : others) {
            try {
                MemberStatus response = capabilitiesCache.fetchStatus(member.name());
                fullMember = response.isBelowDiskReserve() ? member.name() : fullMember;
                membersWithSpace += response.isBelowDiskReserve() ? 0 : 1;
                liveMembers.put(
                        member.name(),
                        new LeaderTracker.Server(member.name(), member.host(), response.clients(), response.token()));
            } catch (IOException | IllegalArgumentException e) {
                LOG.debug("{} does not answer", member.name(), e);
            }
        }
        // Report a member with a full disk only if no majority has space; "" means none.
        node.history().setMemberWithFullDisk(2 * membersWithSpace > others.size() + 1 ? "" : fullMember);
        return liveMembers;
    }

    private void pollFeatureLevelAndLeader() {
        try {
            for (int round = 1;
                    !closing.await(ROUND_MILLIS, TimeUnit.MILLISECONDS);
                    round = (round + 1) % ROUNDS_PER_COMPARISON) {
                LeaderTracker.Server leader = leaderTracker.leader();
                try {
                    if (leaderTracker.isLeader(leaderTracker.self())) {
                        if (knowsAllSpares()) {
                            raiseFeatureLevel(fetchCommonFeatureLevel());
                        }
                    } else if (leader != null && round == 0) {
                        warnIfLimitsDiffer(
                                fetchLeaderStatusAndSyncClock(leader.name()).capabilities(), leader.name());
                    }
                } catch (IOException | SynapException e) {
                    LOG.debug("a member does not answer", e);
                } catch (RuntimeException e) {
                    LOG.error("cannot poll the other members", e);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Fetches the leader's status, and adopts its time. */
    MemberStatus fetchLeaderStatusAndSyncClock(String leader) throws IOException {
        long startNanos = System.nanoTime();
        MemberStatus response = capabilitiesCache.fetchStatus(leader);
        long roundTripMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos) + 1;
        if (response.time().estimated()) {
            throw new IOException(leader + " does not know the time of the cluster yet");
        }
        adoptLeaderTime(leader, response.time(), roundTripMillis);
        return response;
    }

    /**
     * Adopts the leader's time, unless the leader has changed meanwhile.
     *
     * @param ageMillisMax the maximum age of the reading, which is the round-trip time
     */
    private synchronized void adoptLeaderTime(String leader, ClusterTime time, long ageMillisMax) {
        if (leaderTracker.isLeader(leader)) {
            node.time().followLeader(time, ageMillisMax);
        }
    }

    /**
     * Makes this member's clock the source of the cluster time, after its election.
     *
     * @throws IOException if this member only has an estimate of the cluster time, and no quorum responds
     */
    synchronized void becomeClusterTimeSource() throws IOException {
        electedNanos = System.nanoTime();
        ClusterTimeResolver.resolve(node.time(), raftClient.otherMembers(leaderTracker.self()), this::fetchTime);
        node.time().becomeLeader(node.engine().time());
    }

    /**
     * Fetches a member's time with retries, because a member that has just started votes shortly before it serves this
     * RPC.
     */
    private ClusterTime fetchTime(ClusterMember other) throws IOException {
        long deadline = System.nanoTime() + MEMBER_START_TIMEOUT_NANOS;
        while (true) {
            try {
                return raftClient.fetchMemberStatus(other.name()).time();
            } catch (IOException e) {
                if (System.nanoTime() - deadline > 0 || closing.getCount() == 0) {
                    throw e;
                }
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
    }

    /**
     * Warns if this member's limits differ from the leader's. All members apply the leader's commands regardless of
     * their own limits, but could refuse the same commands after a failover.
     */
    private void warnIfLimitsDiffer(MemberCapabilities leader, String name) {
        List<String> current = capabilitiesCache.own().differences(leader);
        if (!current.equals(loggedDifferences)) {
            loggedDifferences = current;
            if (!current.isEmpty()) {
                LOG.warn(
                        "the limits of this server differ from those of the leader {}, so clients could be refused"
                                + " when it leads; set the same on all members: {}",
                        name,
                        String.join(", ", current));
            }
        }
    }

    /**
     * Returns the feature level that this member can use from its first command as the leader. Normally that is the
     * stored level. During a bootstrap, it waits briefly for all members and returns their common level, so that a
     * fresh cluster supports all commands at once.
     */
    int resolveFeatureLevelAtElection() {
        long deadline = System.nanoTime() + MEMBER_START_TIMEOUT_NANOS;
        while (isBootstrapping() && System.nanoTime() - deadline < 0 && closing.getCount() > 0) {
            try {
                return fetchCommonFeatureLevel();
            } catch (IOException e) {
                LOG.debug("cannot fetch the feature level of a member", e);
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
        return node.featureLevel().get();
    }

    /** The highest feature level that all members and spares understand. */
    private int fetchCommonFeatureLevel() throws IOException {
        int level = FeatureLevel.MAX;
        if (node.featureLevel().allows(level)) {
            return level;
        }
        for (String name : capabilitiesCache.otherNames()) {
            level = Math.min(
                    level, capabilitiesCache.fetchStatus(name).capabilities().levelMax());
        }
        for (SpareNodeStatus spare : raftClient.fetchSpares(leaderTracker.self())) {
            level = Math.min(level, spare.capabilities().levelMax());
        }
        return level;
    }

    void raiseFeatureLevel(int level) {
        if (!node.isNonLeaderMember() && !node.featureLevel().allows(level)) {
            LOG.info("all members understand feature level {}; earlier versions cannot join from here on", level);
            node.featureLevel().raise(level);
        }
    }

    @Override
    public void close() {
        closing.countDown();
    }
}
