package io.synap.server.simulation;

import io.synap.server.simulation.cluster.SimulatedCluster;
import io.synap.server.simulation.fault.Deployment;
import io.synap.server.simulation.fault.FaultInjector;
import io.synap.server.simulation.fault.MembershipOperator;
import io.synap.server.simulation.fault.MigrationOperator;
import io.synap.server.simulation.fault.RandomChoices;
import io.synap.server.simulation.invariant.ConvergenceCheck;
import io.synap.server.simulation.invariant.RuleCounts;
import io.synap.server.simulation.invariant.SafetyInvariants;
import io.synap.server.simulation.network.SimulatedNetwork;
import io.synap.server.simulation.recovery.RecoverySimulation;
import io.synap.server.simulation.runtime.SimulatedProcess;
import io.synap.server.simulation.runtime.Simulator;
import io.synap.server.simulation.runtime.Task;
import io.synap.server.simulation.window.WindowSimulation;
import io.synap.server.simulation.workload.Workloads;
import java.time.Duration;
import java.util.List;

/**
 * One run of a cluster under faults. Confined to the simulation.
 *
 * <ol>
 *   <li>The cluster bootstraps, and the workloads start.
 *   <li>The {@link FaultInjector} and the operator of the {@link Stage} act, while {@link SafetyInvariants} watches the servers.
 *   <li>All faults heal, and the cluster must recover without help.
 *   <li>The workloads check their histories and disconnect. Then the members must be equal and idle.
 * </ol>
 *
 * <p>The stage {@link Stage#RECOVERY} loses acknowledged writes, so it has its own clients and steps in {@link RecoverySimulation}.
 * In the stage {@link Stage#WINDOWS}, the scripts of {@link WindowSimulation} replace the random faults.
 */
public final class ClusterSimulation {
    private static final Duration BOOTSTRAP_TIMEOUT = Duration.ofSeconds(60);

    private final Simulator simulator;
    private final Stage stage;
    private final Duration faultTime;
    private final RuleCounts rules;
    private String summary = "";

    /** @param faultTime the simulated time during which faults are injected */
    public ClusterSimulation(Simulator simulator, Stage stage, Duration faultTime, RuleCounts rules) {
        this.rules = rules;
        this.simulator = simulator;
        this.stage = stage;
        this.faultTime = faultTime;
    }

    /**
     * Runs the simulation, and returns a summary of one line.
     *
     * @throws AssertionError if a check fails
     */
    public String run() {
        simulator.run(simulator.addHost("operator", "10.0.0.1"), () -> {
            SimulatedNetwork network = new SimulatedNetwork(simulator);
            try (SimulatedCluster cluster = new SimulatedCluster(simulator, network)) {
                List<Integer> groupSizes = drawGroupSizes();
                simulator.trace("simulation", stage + " with groups of " + groupSizes);
                groupSizes.forEach(cluster::addGroup);
                Deployment deployment = new Deployment(simulator, network, cluster, groupSizes.size());
                summary = switch (stage) {
                    case RECOVERY -> new RecoverySimulation(deployment, rules).run(faultTime);
                    case WINDOWS -> new WindowSimulation(deployment, rules).run(faultTime);
                    case FORWARDING, MEMBERSHIP, MIGRATION -> simulate(deployment);
                };
            }
        });
        return summary;
    }

    private String simulate(Deployment deployment) throws Exception {
        SimulatedCluster cluster = deployment.cluster();
        if (stage != Stage.FORWARDING) {
            // With a short log, a member that lags for some seconds needs a full sync.
            cluster.raft()
                    .retainEntries(
                            new RandomChoices(simulator.random("log retention")).oneOf(List.of(100, 300, 100_000)));
        }
        SafetyInvariants invariants = new SafetyInvariants(simulator, cluster, rules);
        FaultInjector faults = new FaultInjector(deployment);
        cluster.start();
        cluster.awaitReady(BOOTSTRAP_TIMEOUT);
        Task operator = prepareOperator(deployment);
        invariants.start();
        Workloads workloads = deployment.workloads();
        workloads.start();

        Thread operatorThread = SimulatedProcess.current().spawn("operator", operator);
        faults.injectFor(faultTime);
        deployment.network().retransmitNow();
        operatorThread.join();
        simulator.trace("simulation", "all faults have healed");

        ConvergenceCheck convergence = new ConvergenceCheck(deployment);
        convergence.awaitRecovered();
        workloads.onFaultsEnded();
        workloads.stopAndCheck();
        convergence.awaitEqualAndIdle();
        return "%s; %d faults, %d elections, %d membership changes, %d migrations"
                .formatted(
                        workloads.summary(),
                        faults.count(),
                        invariants.electionCount(),
                        deployment.membershipChangeCount(),
                        invariants.migrationCount());
    }

    private List<Integer> drawGroupSizes() {
        RandomChoices random = new RandomChoices(simulator.random("group sizes"));
        return switch (stage) {
            case FORWARDING -> List.of(random.chance(0.15) ? 5 : 3);
            case MEMBERSHIP -> List.of(3);
            case WINDOWS -> WindowSimulation.groupSizes(simulator.seed());
            case MIGRATION, RECOVERY -> List.of(random.chance(0.25) ? 1 : 3, random.chance(0.25) ? 1 : 3);
        };
    }

    private Task prepareOperator(Deployment deployment) throws InterruptedException {
        return switch (stage) {
            case FORWARDING, RECOVERY, WINDOWS -> () -> {};
            case MEMBERSHIP -> new MembershipOperator(deployment);
            case MIGRATION -> MigrationOperator.joinGroups(deployment);
        };
    }
}
