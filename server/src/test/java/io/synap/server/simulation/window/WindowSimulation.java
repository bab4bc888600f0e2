package io.synap.server.simulation.window;

import io.synap.server.simulation.cluster.SimulatedCluster;
import io.synap.server.simulation.fault.Deployment;
import io.synap.server.simulation.fault.MigrationOperator;
import io.synap.server.simulation.fault.RandomChoices;
import io.synap.server.simulation.invariant.ConvergenceCheck;
import io.synap.server.simulation.invariant.RuleCounts;
import io.synap.server.simulation.invariant.SafetyInvariants;
import io.synap.server.simulation.runtime.Simulator;
import io.synap.server.simulation.window.Window.MissedException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * One run of the stage that aims at narrow windows. Confined to the simulation. It executes one {@link WindowKind} after the other, while
 * {@link SafetyInvariants} watches the servers. In two of five seeds the random workloads use the same shards meanwhile, so that
 * queues, rooms and transactions meet the windows too.
 *
 * <p>Some windows need a setting or a group size. These follow from the seed's remainders, so that a few seeds have all of them.
 */
public final class WindowSimulation {
    /** The names of the only kinds to run, separated by commas; null for all. */
    public static final @Nullable String SELECTED = System.getProperty("synap.window");

    private static final Duration BOOTSTRAP_TIMEOUT = Duration.ofSeconds(60);

    /** A member takes a checkpoint after half as many entries. */
    private static final int RETAINED_ENTRIES = 300;

    private final Deployment deployment;
    private final Simulator simulator;
    private final RuleCounts rules;
    private final RandomChoices random;
    private final List<WindowKind> missed = new ArrayList<>();
    private int windowCount;

    /** The deployment must have the groups of {@link #groupSizes}, which have not started. */
    public WindowSimulation(Deployment deployment, RuleCounts rules) {
        this.deployment = deployment;
        this.rules = rules;
        simulator = deployment.simulator();
        random = new RandomChoices(simulator.random("windows"));
    }

    public static List<Integer> groupSizes(long seed) {
        return List.of(Math.floorMod(seed, 4) == 3 ? 5 : 3, 3);
    }

    /** Runs windows for this time, and returns a summary of one line. */
    public String run(Duration faultTime) throws Exception {
        SimulatedCluster cluster = deployment.cluster();
        long seed = simulator.seed();
        String[] settings = {
            "cluster.reads=" + (Math.floorMod(seed, 2) == 1 ? "member" : "leader"),
            "cluster.confirm=" + (Math.floorMod(seed, 7) % 3 == 1 ? "quorum" : "lease")
        };
        simulator.trace("cluster", String.join(" ", settings));
        cluster.nodes().forEach(node -> node.configure(settings));
        cluster.raft().retainEntries(RETAINED_ENTRIES);
        SafetyInvariants invariants = new SafetyInvariants(simulator, cluster, rules);
        cluster.start();
        cluster.awaitReady(BOOTSTRAP_TIMEOUT);
        var _ = MigrationOperator.joinGroups(deployment);
        invariants.start();
        boolean hasWorkloads =
                Math.floorMod(seed, 5) >= 3 && !deployment.workloads().flushes();
        if (hasWorkloads) {
            deployment.workloads().start();
        }
        runWindows(simulator.now() + faultTime.toNanos());
        if (hasWorkloads) {
            deployment.workloads().stopAndCheck();
        }
        new ConvergenceCheck(deployment).awaitEqualAndIdle();
        return "%s%d windows, missed %s; %d elections, %d migrations"
                .formatted(
                        hasWorkloads ? deployment.workloads().summary() + "; " : "",
                        windowCount,
                        missed,
                        invariants.electionCount(),
                        invariants.migrationCount());
    }

    private void runWindows(long end) throws Exception {
        List<WindowKind> kinds = SELECTED == null
                ? List.of(WindowKind.values())
                : Arrays.stream(SELECTED.toUpperCase(Locale.ROOT).split(","))
                        .map(WindowKind::valueOf)
                        .toList();
        Deque<WindowKind> remaining = new ArrayDeque<>();
        new ConvergenceCheck(deployment).awaitRecovered();
        while (simulator.now() < end) {
            if (remaining.isEmpty()) {
                remaining.addAll(random.shuffled(kinds));
            }
            // Each member learns the leader of the other group at its next poll.
            Thread.sleep(random.millis(600, 1_000));
            runWindow(remaining.remove());
        }
    }

    private void runWindow(WindowKind kind) throws Exception {
        Window window = new Window(
                deployment, random, rules, random.oneOf(deployment.workloads().shardsInUse()), ++windowCount);
        window.trace("#" + windowCount + " " + kind + " begins in shard " + window.shard);
        try {
            kind.run(window);
        } catch (MissedException e) {
            window.trace(kind + " is missed, because " + e.getMessage());
            missed.add(kind);
        }
        window.finish();
    }
}
