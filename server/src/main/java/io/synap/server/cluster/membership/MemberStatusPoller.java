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
 * Polls the status of the other members. Thread-safe. It follows the leader's clock for a failover, warns if the limits
 * differ, and tracks which members are up and have disk space. The leader raises the feature level when all support a higher one.
 */
final class MemberStatusPoller implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MemberStatusPoller.class);
    /** Clocks of machines differ by less than a millisecond after this time. */
    private static final long INTERVAL_SECONDS = 10;

    /** The interval while a member does not answer. */
    private static final long MISSING_SECONDS = 2;

    /** Some commands are refused until the feature level is raised, so a leader tries that often. */
    private static final long ROUND_MILLIS = 250;

    private static final int ROUNDS_PER_COMPARISON = 40;

    /** Spares report only to the leader, and find the next one within this time. */
    private static final long SPARES_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long STARTING_NANOS_MAX = TimeUnit.SECONDS.toNanos(3);
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final RaftGroupClient group;
    private final DataNode node;
    private final MemberCapabilitiesCache capabilitiesCache;
    private final LeaderTracker leadership;
    private final CountDownLatch closing = new CountDownLatch(1);
    /** The last that were logged. */
    private volatile List<String> differences = List.of();
    /** The feature level with which this member has bootstrapped the cluster; 0 if the cluster existed at its start. */
    private volatile int bootstrapLevel;

    private volatile long electedNanos;

    MemberStatusPoller(RaftGroupClient group, DataNode node, MemberCapabilitiesCache capabilitiesCache) {
        this.group = group;
        this.node = node;
        this.capabilitiesCache = capabilitiesCache;
        this.leadership = Objects.requireNonNull(node.leadership());
    }

    /** Called before the start, if the folder of this member belongs to no cluster yet. */
    void bootstrap() {
        bootstrapLevel = node.featureLevel().get();
    }

    private boolean isBootstrapping() {
        return node.featureLevel().get() == bootstrapLevel && !capabilitiesCache.isAnyBelow(FeatureLevel.MAX);
    }

    private boolean knowsAllSpares() {
        return node.role() == ReplicationRole.PRIMARY
                && (isBootstrapping() || System.nanoTime() - electedNanos > SPARES_NANOS);
    }

    void start() {
        Thread.ofVirtual().name("synap-other-members").start(this::run);
        Thread.ofVirtual().name("synap-running-members").start(this::watchRunning);
    }

    /** Cluster clients of Redis forget the servers that no member lists, and need one of them when the leader fails. */
    private void watchRunning() {
        try {
            for (long seconds = 0; !closing.await(MISSING_SECONDS, TimeUnit.SECONDS); seconds += MISSING_SECONDS) {
                List<ClusterMember> others = group.others(leadership.self());
                if (seconds % INTERVAL_SECONDS == 0
                        || leadership.servers().size() <= others.size()
                        || (node.role() == ReplicationRole.PRIMARY
                                && node.history().isUsed())) {
                    leadership.running(running(others));
                }
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    private Map<String, LeaderTracker.Server> running(List<ClusterMember> others) {
        Map<String, LeaderTracker.Server> running = new HashMap<>();
        String full = "";
        // NodeHistory checks the disk of this member.
        int withSpace = 1;
        for (ClusterMember each : others) {
            try {
                MemberStatus response = capabilitiesCache.fetchStatus(each.name());
                full = response.isBelowDiskReserve() ? each.name() : full;
                withSpace += response.isBelowDiskReserve() ? 0 : 1;
                running.put(
                        each.name(),
                        new LeaderTracker.Server(each.name(), each.host(), response.clients(), response.token()));
            } catch (IOException | IllegalArgumentException awayOrRemoved) {
                LOG.debug("{} does not answer", each.name(), awayOrRemoved);
            }
        }
        node.history().setFullMember(2 * withSpace > others.size() + 1 ? "" : full);
        return running;
    }

    private void run() {
        try {
            for (int round = 1;
                    !closing.await(ROUND_MILLIS, TimeUnit.MILLISECONDS);
                    round = (round + 1) % ROUNDS_PER_COMPARISON) {
                LeaderTracker.Server leader = leadership.leader();
                try {
                    if (leadership.isLeader(leadership.self())) {
                        if (knowsAllSpares()) {
                            raiseLevel(commonLevel());
                        }
                    } else if (leader != null && round == 0) {
                        compareLimits(syncWithLeader(leader.name()).capabilities(), leader.name());
                    }
                } catch (IOException | SynapException notNow) {
                    LOG.debug("a member does not answer", notNow);
                } catch (RuntimeException failed) {
                    LOG.error("the other members cannot be asked now", failed);
                }
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    /** Fetches the leader's status, and adopts its time. */
    MemberStatus syncWithLeader(String leader) throws IOException {
        long begin = System.nanoTime();
        MemberStatus response = capabilitiesCache.fetchStatus(leader);
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin) + 1;
        if (response.time().estimated()) {
            throw new IOException(leader + " does not know the time of the cluster yet");
        }
        followTime(leader, response.time(), millis);
        return response;
    }

    private synchronized void followTime(String leader, ClusterTime time, long agoMillisMax) {
        if (leadership.isLeader(leader)) {
            node.time().follow(time, agoMillisMax);
        }
    }

    /**
     * This member leads, and does not follow the time of another one any more.
     *
     * @throws IOException if it does not know the time of the cluster, and the others do not answer
     */
    synchronized void onElected() throws IOException {
        electedNanos = System.nanoTime();
        ClusterTimeResolver.resolve(node.time(), group.others(leadership.self()), this::fetchTime);
        node.time().lead(node.engine().time());
    }

    /** A member that has just started votes a moment before it answers. */
    private ClusterTime fetchTime(ClusterMember other) throws IOException {
        long deadline = System.nanoTime() + STARTING_NANOS_MAX;
        while (true) {
            try {
                return group.fetchStatus(other.name()).time();
            } catch (IOException notYet) {
                if (System.nanoTime() - deadline > 0 || closing.getCount() == 0) {
                    throw notYet;
                }
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
    }

    /** Commands that the leader accepts are executed by all, whatever their limits are. Another leader could refuse them. */
    private void compareLimits(MemberCapabilities leader, String name) {
        List<String> current = capabilitiesCache.own().differences(leader);
        if (!current.equals(differences)) {
            differences = current;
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
     * The feature level that this member can use from its first command as the leader. It rises only at the bootstrap, which waits for
     * members that are starting, so that a cluster of one version refuses nothing.
     */
    int levelAtElection() {
        long deadline = System.nanoTime() + STARTING_NANOS_MAX;
        while (isBootstrapping() && System.nanoTime() - deadline < 0 && closing.getCount() > 0) {
            try {
                return commonLevel();
            } catch (IOException notYet) {
                LOG.debug("a member does not tell its feature level", notYet);
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
        return node.featureLevel().get();
    }

    /** The highest feature level that all members and spares understand. */
    private int commonLevel() throws IOException {
        int level = FeatureLevel.MAX;
        if (node.featureLevel().allows(level)) {
            return level;
        }
        for (String name : capabilitiesCache.otherNames()) {
            level = Math.min(
                    level, capabilitiesCache.fetchStatus(name).capabilities().levelMax());
        }
        for (SpareNodeStatus each : group.spares(leadership.self())) {
            level = Math.min(level, each.capabilities().levelMax());
        }
        return level;
    }

    void raiseLevel(int level) {
        if (!node.isBehindLeader() && !node.featureLevel().allows(level)) {
            LOG.info("all members understand feature level {}; earlier versions cannot join from here on", level);
            node.featureLevel().raise(level);
        }
    }

    @Override
    public void close() {
        closing.countDown();
    }
}
