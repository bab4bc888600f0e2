package io.synap.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.lifecycle.ServerInternals;
import io.synap.server.simulation.cluster.ServerLogAppender;
import io.synap.server.simulation.cluster.SimulatedCluster;
import io.synap.server.simulation.cluster.SimulatedNode;
import io.synap.server.simulation.network.SimulatedNetwork;
import io.synap.server.simulation.runtime.Simulator;
import io.synap.server.simulation.runtime.Trace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * A spare replaces an isolated voter. The voter returns just long enough for Ratis to report its removal, and cannot ask for the
 * reason. It must still become a spare later, instead of stopping. Confined to the main thread.
 */
final class ReplacedVoterMain {
    private static final int SEEDS = 8;

    private final CountDownLatch removalReported = new CountDownLatch(1);
    private final Simulator simulator;

    private ReplacedVoterMain(long seed) {
        simulator = new Simulator(seed, new Trace(this::onTraceLine, false));
    }

    /** In some seeds the voter learns of its replacement first. Only the others print a line. */
    static void main() {
        ServerLogAppender.install();
        ConcurrencyProbe.main();
        for (int seed = 0; seed < SEEDS; seed++) {
            ReplacedVoterMain scenario = new ReplacedVoterMain(seed);
            scenario.simulator.run(scenario.simulator.addHost("operator", "10.0.0.1"), scenario::run);
        }
        System.exit(0);
    }

    private void onTraceLine(Trace.Line line) {
        if (line.toString().contains("stops, because it is no voter")) {
            removalReported.countDown();
        }
    }

    private void run() throws InterruptedException {
        SimulatedNetwork network = new SimulatedNetwork(simulator);
        try (SimulatedCluster cluster = new SimulatedCluster(simulator, network)) {
            SimulatedNode voter = cluster.addGroup(3).getLast();
            cluster.addNode(1, "cluster.spare=true", "cluster.replace_after_seconds=5");
            cluster.start();
            cluster.awaitReady(Duration.ofMinutes(1));
            isolate(network, cluster, voter, Duration.ofSeconds(25 + simulator.seed()));
            if (removalReported.await(10, TimeUnit.SECONDS)) {
                isolate(network, cluster, voter, Duration.ofSeconds(15));
                Thread.sleep(Duration.ofSeconds(30));
                assertThat(ServerInternals.replicatedLog(Objects.requireNonNull(voter.server())))
                        .as("the Raft log of a spare")
                        .isNull();
                System.out.println("passed " + simulator.seed());
            }
        }
    }

    private static void isolate(
            SimulatedNetwork network, SimulatedCluster cluster, SimulatedNode node, Duration duration)
            throws InterruptedException {
        List<SimulatedNetwork.Handle> blocks = new ArrayList<>();
        for (SimulatedNode other : cluster.nodes()) {
            if (!other.equals(node)) {
                blocks.add(network.block(node.host(), other.host(), _ -> true));
                blocks.add(network.block(other.host(), node.host(), _ -> true));
            }
        }
        Thread.sleep(duration);
        blocks.forEach(SimulatedNetwork.Handle::close);
        network.retransmitNow();
    }
}
