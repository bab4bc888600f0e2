package io.synap.server.cluster.membership;

import io.synap.protocol.error.SynapException;
import io.synap.replication.clock.ClusterTime;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.MemberCapabilities;
import io.synap.replication.raft.MemberStatus;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.raft.SpareNodeStatus;
import io.synap.replication.scheduler.Backoff;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.replication.scheduler.Task;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.LeaderTracker;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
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
    /** While all members are reachable, they are polled once in this many liveness rounds, which is every ten seconds. */
    private static final int LIVENESS_ROUNDS_PER_POLL = 5;

    /** The polling interval while a member is unreachable. */
    private static final Duration LIVENESS_INTERVAL = Duration.ofSeconds(2);

    /**
     * The interval between attempts to raise the feature level. It is short, because some commands are refused until
     * then.
     */
    private static final Duration ROUND_INTERVAL = Duration.ofMillis(250);

    /**
     * A follower syncs its clock and compares limits once in this many rounds, which is every ten seconds. The clocks of
     * two machines drift apart by less than a millisecond in this time.
     */
    private static final int ROUNDS_PER_COMPARISON = 40;

    /**
     * Spares report only to the leader, and look for it five times a second. Only a voter that does not answer delays
     * them, and that voter holds the feature level back too.
     */
    private static final long SPARE_DISCOVERY_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final Duration MEMBER_START_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration RETRY_DELAY = Duration.ofMillis(100);

    private final RaftGroupClient raftClient;
    private final DataNode node;
    private final ClusterScheduler scheduler;
    private final MemberCapabilitiesCache capabilitiesCache;
    private final LeaderTracker leaderTracker;
    private final List<Task> tasks = new CopyOnWriteArrayList<>();
    /** The limit differences that were last logged. */
    private volatile List<String> loggedDifferences = List.of();
    /** The last leader whose feature level was logged as too low. */
    private volatile String loggedLeader = "";

    private volatile long electedNanos;

    // Each counter is confined to the task that increments it.
    private int round;
    private long livenessRound;

    MemberStatusPoller(RaftGroupClient raftClient, DataNode node, MemberCapabilitiesCache capabilitiesCache) {
        this.raftClient = raftClient;
        this.node = node;
        this.scheduler = node.scheduler();
        this.capabilitiesCache = capabilitiesCache;
        this.leaderTracker = Objects.requireNonNull(node.leaderTracker());
    }

    /** Returns whether this member has led long enough for every spare to have reported. */
    private boolean knowsAllSpares() {
        return node.role() == ReplicationRole.PRIMARY && scheduler.nanoTime() - electedNanos > SPARE_DISCOVERY_NANOS;
    }

    void start() {
        tasks.add(scheduler.repeat("synap-other-members", ROUND_INTERVAL, this::pollFeatureLevelAndLeader));
        tasks.add(scheduler.repeat("synap-running-members", LIVENESS_INTERVAL, this::pollLiveMembers));
    }

    /**
     * Keeps the list of live members current. Redis Cluster clients drop servers that no member lists, but need one of
     * them when the leader fails.
     */
    private void pollLiveMembers() {
        List<ClusterMember> others = raftClient.otherMembers(leaderTracker.self());
        // Poll at the fast interval while a member is missing, or while this leader stores stream history on
        // disk and must know the members' free space.
        if (livenessRound++ % LIVENESS_ROUNDS_PER_POLL == 0
                || leaderTracker.servers().size() <= others.size()
                || (node.role() == ReplicationRole.PRIMARY && node.history().isUsed())) {
            leaderTracker.setReachableMembers(fetchLiveMembersAndRecordDiskSpace(others));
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
                liveMembers.put(member.name(), LeaderTracker.Server.of(member, response));
            } catch (IOException | IllegalArgumentException e) {
                LOG.debug("{} does not answer", member.name(), e);
            }
        }
        // Report a member with a full disk only if no majority has space; "" means none.
        node.history().setMemberWithFullDisk(2 * membersWithSpace > others.size() + 1 ? "" : fullMember);
        return liveMembers;
    }

    private void pollFeatureLevelAndLeader() {
        round = (round + 1) % ROUNDS_PER_COMPARISON;
        LeaderTracker.Server leader = leaderTracker.leader();
        try {
            if (leaderTracker.isLeader(leaderTracker.self())) {
                if (knowsAllSpares()) {
                    raiseFeatureLevel(fetchCommonFeatureLevel());
                }
            } else if (leader != null && round == 0) {
                warnIfLimitsDiffer(fetchLeaderStatusAndSyncClock(leader.name()).capabilities(), leader.name());
            }
        } catch (IOException | SynapException e) {
            LOG.debug("a member does not answer", e);
        }
    }

    /**
     * Fetches the leader's status, and adopts its time.
     *
     * @throws IOException also if the leader's feature level is too low, see {@link #requireLeaderLevel}
     */
    MemberStatus fetchLeaderStatusAndSyncClock(String leader) throws IOException {
        long startNanos = scheduler.nanoTime();
        MemberStatus response = capabilitiesCache.fetchStatus(leader);
        long roundTripMillis = scheduler.millisSince(startNanos) + 1;
        requireLeaderLevel(leader, response.capabilities());
        if (response.time().estimated()) {
            throw new IOException(leader + " does not know the time of the cluster yet");
        }
        adoptLeaderTime(leader, response.time(), roundTripMillis);
        return response;
    }

    /**
     * Checks that requests may be forwarded to this leader. Below {@link FeatureLevel#MIN}, a leader of release 1.2
     * lacks protocols on which their order depends. It raises the level once all voters respond, so this node keeps
     * voting and waits.
     *
     * <p>The level of a follower says nothing, because that follower may not have applied the record yet.
     */
    void requireLeaderLevel(String name, MemberCapabilities leader) throws IOException {
        if (leader.level() >= FeatureLevel.MIN) {
            return;
        }
        if (!name.equals(loggedLeader)) {
            loggedLeader = name;
            LOG.warn(
                    "the leader {} has feature level {}, and this server forwards no requests below level {}; start or"
                            + " remove the voters that are down, and upgrade older members to 1.2, or else stop all"
                            + " members and start them with this version",
                    name,
                    leader.level(),
                    FeatureLevel.MIN);
        }
        throw new IOException(name + " has feature level " + leader.level());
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
        electedNanos = scheduler.nanoTime();
        // The record's listener may not have run yet.
        ClockCorrectionStore.applyStored(node);
        ClusterTimeResolver.resolve(
                scheduler, node.time(), raftClient.otherMembers(leaderTracker.self()), this::fetchTime);
        node.time().becomeLeader(node.engine().time());
    }

    /**
     * Fetches a member's time with retries, because a member that has just started votes shortly before it serves this
     * RPC.
     */
    private ClusterTime fetchTime(ClusterMember other) throws IOException {
        return scheduler.retry(
                scheduler.deadline(MEMBER_START_TIMEOUT),
                Backoff.fixed(RETRY_DELAY),
                () -> raftClient.fetchMemberStatus(other.name()).time());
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
     * present level. A group that is new, or whose data is below {@link FeatureLevel#MIN}, begins at the highest level
     * of the members that respond, so that it supports all commands at once even if a voter is absent.
     */
    int resolveFeatureLevelAtElection() {
        FeatureLevel present = node.featureLevel();
        if (present.allows(FeatureLevel.MAX) || present.recorded() >= FeatureLevel.MIN) {
            return present.get();
        }
        // A member that has just started votes shortly before it serves this RPC.
        List<String> others = capabilitiesCache.otherNames();
        Map<String, MemberStatus> statuses = new HashMap<>();
        var _ = scheduler.pollUntil(scheduler.deadline(MEMBER_START_TIMEOUT), RETRY_DELAY, () -> {
            statuses.putAll(capabilitiesCache.fetch(others));
            return statuses.size() == others.size();
        });
        int commonLevel = statuses.values().stream()
                .mapToInt(status -> status.capabilities().levelMax())
                .reduce(FeatureLevel.MAX, Math::min);
        return Math.max(present.get(), commonLevel);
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

    private void raiseFeatureLevel(int level) {
        if (!node.isNonLeaderMember() && !node.featureLevel().allows(level)) {
            LOG.info("all members understand feature level {}; earlier versions cannot join from here on", level);
            node.featureLevel().raise(level);
        }
    }

    @Override
    public void close() {
        tasks.forEach(Task::close);
    }
}
