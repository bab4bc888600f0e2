package io.synap.server.simulation.raft;

import io.synap.replication.raft.RaftProvider;
import io.synap.server.simulation.disk.SimulatedDisk;
import io.synap.server.simulation.network.SimulatedNetwork;
import io.synap.server.simulation.runtime.SimulatedProcess;
import io.synap.server.simulation.runtime.Simulator;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.apache.ratis.protocol.RaftGroupId;

/**
 * A model of Apache Ratis 3.3 with the settings of {@code RatisProperties}, for all Raft groups of one run. Confined to
 * the simulation.
 *
 * <p>The model replaces what lies behind {@link RaftProvider}: Ratis' server and clients, gRPC, and the files of the
 * Raft log with their watermark and repair. Everything above the port is production code. The model exchanges Ratis'
 * own messages, passes them through {@link RaftTermGuard}, and calls the state machine in Ratis' order. It has neither
 * the races between Ratis' threads nor torn or damaged entries, and its timers do not drift.
 *
 * <p>A {@link ModelServer} dispatches RPCs to its {@link ModelMember}, which is a follower unless it has a
 * {@link ModelElection} or a {@link ModelLeader}. {@link RaftInvariants} checks the safety of each group.
 */
public final class RaftModel {
    /** The most entries that a production server retains for a lagging member. */
    private static final int PRODUCTION_RETAINED_ENTRIES = 100_000;

    final Simulator simulator;
    final SimulatedNetwork network;
    final RandomGenerator random;
    /** The state of each Raft log that was ever created; see {@link ModelStorage}. */
    final List<StoredState> storedStates = new ArrayList<>();

    private final Map<RaftGroupId, RaftInvariants> invariants = new HashMap<>();
    private int retainedEntries = PRODUCTION_RETAINED_ENTRIES;

    public RaftModel(Simulator simulator, SimulatedNetwork network) {
        this.simulator = simulator;
        this.network = network;
        this.random = simulator.random("Raft");
    }

    public RaftProvider provider(SimulatedProcess process, SimulatedDisk disk) {
        return new ModelProvider(this, process, disk);
    }

    /**
     * Scales the log retention and the checkpoint interval down, so that a member that lags by more entries needs a
     * full sync. Call it before the servers start.
     */
    public void retainEntries(int entries) {
        retainedEntries = entries;
    }

    long scaleRetention(long productionEntries) {
        return Math.max(1, productionEntries * retainedEntries / PRODUCTION_RETAINED_ENTRIES);
    }

    int checkpointEntries() {
        return Math.clamp(retainedEntries / 2, 1, RaftProvider.RATIS.checkpointEntries());
    }

    RaftInvariants invariants(RaftGroupId group) {
        return invariants.computeIfAbsent(group, _ -> new RaftInvariants(simulator));
    }
}
