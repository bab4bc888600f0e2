package io.synap.server.simulation.invariant;

import io.synap.engine.Shard;
import io.synap.protocol.HashSlots;
import io.synap.protocol.state.ShardPlacement;
import io.synap.replication.fullsync.FullSyncReceiver;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.ReplicatedLog;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.lifecycle.ServerInternals;
import io.synap.server.simulation.cluster.SimulatedCluster;
import io.synap.server.simulation.cluster.SimulatedNode;
import io.synap.server.simulation.runtime.SimulatedProcess;
import io.synap.server.simulation.runtime.Simulator;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Checks the rules that hold at every moment, under any fault. Confined to the simulation.
 *
 * <ul>
 *   <li>A term has one leader, which starts with every committed operation.
 *   <li>Once a leader accepts writes, no leader of an earlier term holds a read lease.
 *   <li>The latest leaders of two groups never serve the same shard. An earlier leader may, because it cannot commit.
 *   <li>Members that have committed the same sequence of a shard have the same data in it.
 *   <li>No request keeps waiting in a shard that has migrated away.
 *   <li>No background task of the cluster fails with an exception.
 *   <li>No server finds its files damaged.
 * </ul>
 *
 * <p>The first three are checked at each change of a role or a placement, the last one at each rename, and the others once a second.
 */
public final class SafetyInvariants {
    private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(1);
    private static final Duration LEASE_CHECK_INTERVAL = Duration.ofMillis(100);
    private static final int STRANDED_SAMPLES_MAX = 2;

    /** The last known state of a group's leader with the highest term. Bit i of the mask is shard i. */
    private record Leader(SimulatedNode node, long term, long servedShards) {}

    private record GroupShard(int group, int shard) {}

    /** The latest committed state that was seen of a shard, and the nodes that had it. */
    private record Sample(long sequence, long digest, List<SimulatedNode> nodes) {}

    private final Simulator simulator;
    private final SimulatedCluster cluster;
    private final RuleCounts rules;
    private final Map<Integer, Leader> leaders = new TreeMap<>();
    private final Map<GroupShard, Sample> samples = new HashMap<>();
    private final long[] ownershipEpochs = new long[HashSlots.SHARDS];

    /** For each node and shard, the number of consecutive samples in which requests have waited in vain. */
    private final Map<SimulatedNode, int[]> strandedSamples = new HashMap<>();

    private final Set<SimulatedNode> watchedNodes = new HashSet<>();
    private boolean started;
    private int electionCount;

    /** The invariants must be created before the servers start. */
    public SafetyInvariants(Simulator simulator, SimulatedCluster cluster, RuleCounts rules) {
        this.rules = rules;
        this.simulator = simulator;
        this.cluster = cluster;
        cluster.onServerStarted((node, server) -> watch(node, new ServerProbe(server)));
    }

    /** Starts the remaining checks. Until the groups have joined one cluster, each of them serves all shards. */
    public void start() {
        started = true;
        electionCount = 0;
        sampleAll();
    }

    /** Forgets the terms and the data of a group whose members are all down, because a recovery starts another Raft log. */
    public void onGroupLost(int group) {
        leaders.remove(group);
        samples.keySet().removeIf(key -> key.group() == group);
    }

    public int electionCount() {
        return electionCount;
    }

    public long migrationCount() {
        return Arrays.stream(ownershipEpochs).sum();
    }

    /** A member with contradictory files repairs itself with a full sync, which would hide their cause. */
    private void checkNoQuarantine(SimulatedNode node, Path renamed) {
        if (renamed.toString().contains("/" + FullSyncReceiver.DAMAGED)) {
            fail(node + " has quarantined its data, although no fault damages a file");
        }
    }

    private void watch(SimulatedNode node, ServerProbe probe) {
        if (watchedNodes.add(node)) {
            var _ = node.disk().onDurableRename(renamed -> checkNoQuarantine(node, renamed));
        }
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            Shard shard = probe.shard(index);
            Runnable check = () -> {
                if (probe.server().equals(node.server()) && node.isLeader()) {
                    checkLeader(node, probe, shard);
                }
            };
            probe.data().onRoleOrPlacementChange(index, check);
            check.run();
        }
    }

    private void checkLeader(SimulatedNode node, ServerProbe probe, Shard shard) {
        // Until a group has joined, it serves the shards of a cluster of its own.
        boolean hasJoined = probe.data().groups().ownGroup() == node.group();
        Leader leader = new Leader(
                node, probe.leaderTerm(), hasJoined ? probe.data().groups().servedShards() : 0);
        Leader previous = leaders.get(node.group());
        if (previous == null || leader.term() > previous.term()) {
            electionCount++;
            checkCompleteness(node, probe);
            checkFormerLeases(leader);
            countRestoreFence(node, probe);
        } else if (leader.term() < previous.term()) {
            return;
        } else if (!previous.node().equals(node)) {
            fail(node + " and " + previous.node() + " both lead in term " + leader.term());
        }
        leaders.put(node.group(), leader);
        if (started) {
            checkSingleOwner(leader);
            ownershipEpochs[shard.index()] =
                    Math.max(ownershipEpochs[shard.index()], shard.placement().epoch());
        }
    }

    private void checkCompleteness(SimulatedNode node, ServerProbe probe) {
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            Sample committed = samples.get(new GroupShard(node.group(), shard));
            long sequence = probe.shard(shard).sequence();
            if (committed != null && sequence < committed.sequence()) {
                fail("%s leads with sequence %d of shard %d, but %s had committed %d"
                        .formatted(node, sequence, shard, committed.nodes(), committed.sequence()));
            }
        }
    }

    private void checkFormerLeases(Leader leader) {
        for (SimulatedNode other : cluster.nodes(leader.node().group())) {
            if (other.isLeader() && !other.equals(leader.node())) {
                other.process().spawn("lease check", () -> watchFormerLease(other, leader));
            }
        }
    }

    /** A late message could renew the lease, so the check is repeated until the former leader steps down. */
    private void watchFormerLease(SimulatedNode former, Leader leader) throws InterruptedException {
        while (!SimulatedProcess.current().isCrashed() && former.isLeader()) {
            ServerProbe probe = ServerProbe.of(former);
            if (probe == null || probe.leaderTerm() >= leader.term()) {
                return;
            }
            if (probe.holdsLease()) {
                fail(former + " holds a read lease, while " + leader.node() + " accepts writes in term "
                        + leader.term());
            }
            Thread.sleep(LEASE_CHECK_INTERVAL);
        }
    }

    /** Without its fence, a restored leader would at once serve the shards that another group has received since. */
    private void countRestoreFence(SimulatedNode node, ServerProbe probe) {
        long servedElsewhere = leaders.values().stream()
                .filter(other -> other.node().group() != node.group())
                .mapToLong(Leader::servedShards)
                .reduce(0, (left, right) -> left | right);
        rules.countIf(
                SafetyRule.RESTORED_GROUP_IS_FENCED,
                started
                        && IntStream.range(0, HashSlots.SHARDS)
                                .anyMatch(shard -> (servedElsewhere & 1L << shard) != 0
                                        && probe.shard(shard).placement().state() == ShardPlacement.State.SERVED
                                        && !probe.shard(shard).placement().isSuperseded()));
    }

    private void checkSingleOwner(Leader leader) {
        for (Leader other : leaders.values()) {
            long common = leader.servedShards() & other.servedShards();
            if (!other.equals(leader) && common != 0) {
                fail(leader.node() + " and " + other.node() + " both accept writes for shard "
                        + Long.numberOfTrailingZeros(common));
            }
        }
    }

    private void sampleAll() {
        for (SimulatedNode node : cluster.nodes()) {
            ServerProbe probe = ServerProbe.of(node);
            if (probe != null) {
                sample(node, probe);
            }
        }
        simulator.schedule(SAMPLE_INTERVAL.toNanos(), this::sampleAll);
    }

    private void sample(SimulatedNode node, ServerProbe probe) {
        if (probe.data().scheduler().failedTasks() > 0) {
            fail("a background task of " + node + " has failed; the trace has its exception");
        }
        if (probe.hasDiverged()) {
            fail(node + " reports that its data differs from the leader's");
        }
        ReplicatedLog log = ServerInternals.replicatedLog(probe.server());
        if (log == null || probe.data().role() == ReplicationRole.LOADING) {
            return;
        }
        ShardSequenceVector committed = log.sequences();
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            if (committed.get(shard) == probe.shard(shard).sequence()) {
                compareDigest(node, probe, shard, committed.get(shard));
                checkWaiters(node, probe, shard);
            }
        }
    }

    private void checkWaiters(SimulatedNode node, ServerProbe probe, int shard) {
        boolean isStranded = !node.process().isPaused()
                && probe.shard(shard).placement().state() == ShardPlacement.State.AWAY
                && probe.data().waiters().waiterCount(shard) > 0;
        int[] counts = strandedSamples.computeIfAbsent(node, _ -> new int[HashSlots.SHARDS]);
        counts[shard] = isStranded ? counts[shard] + 1 : 0;
        if (counts[shard] > STRANDED_SAMPLES_MAX) {
            fail("requests still wait on " + node + " in shard " + shard + ", which has migrated away");
        }
    }

    private void compareDigest(SimulatedNode node, ServerProbe probe, int shard, long sequence) {
        GroupShard key = new GroupShard(node.group(), shard);
        Sample latest = samples.get(key);
        if (latest != null
                && (sequence < latest.sequence()
                        || (sequence == latest.sequence() && latest.nodes().contains(node)))) {
            return;
        }
        Long digest = probe.digest(shard);
        if (digest == null) {
            return;
        }
        if (latest == null || sequence > latest.sequence()) {
            samples.put(key, new Sample(sequence, digest, new ArrayList<>(List.of(node))));
        } else if (digest == latest.digest()) {
            latest.nodes().add(node);
        } else {
            fail("shard " + shard + " differs between " + node + " and " + latest.nodes() + " at sequence " + sequence);
        }
    }

    private void fail(String violation) {
        simulator.fail(new AssertionError(violation));
    }
}
