package io.synap.server.simulation;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.simulation.client.HttpConnection;
import io.synap.server.simulation.cluster.ServerLogAppender;
import io.synap.server.simulation.cluster.SimulatedCluster;
import io.synap.server.simulation.cluster.SimulatedNode;
import io.synap.server.simulation.network.SimulatedNetwork;
import io.synap.server.simulation.runtime.SimulatedProcess;
import io.synap.server.simulation.runtime.Simulator;
import io.synap.server.simulation.runtime.Trace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A scripted simulation: a leader transfers its leadership, and later loses power. Confined to the main thread. */
final class FormerLeaderLossMain {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private FormerLeaderLossMain() {}

    static void main() {
        ServerLogAppender.install();
        ConcurrencyProbe.main();
        Simulator simulator = new Simulator(1, new Trace(System.out::println, false));
        simulator.run(simulator.addHost("client", "10.0.0.1"), () -> simulate(simulator));
        System.out.println("passed " + simulator.seed());
        System.exit(0);
    }

    private static void simulate(Simulator simulator) throws Exception {
        SimulatedNetwork network = new SimulatedNetwork(simulator);
        SimulatedCluster cluster = new SimulatedCluster(simulator, network);
        List<SimulatedNode> followers = new ArrayList<>(cluster.addGroup(3));
        cluster.start();
        cluster.awaitReady(TIMEOUT);
        SimulatedNode leader = requireNonNull(cluster.leader(1));
        followers.remove(leader);

        HttpConnection waiter =
                new HttpConnection(network, followers.getFirst().host().address(), TIMEOUT);
        CompletableFuture<JsonNode> reply = new CompletableFuture<>();
        var _ = SimulatedProcess.current()
                .spawn(
                        "waiter",
                        () -> reply.complete(waiter.command("list.blpop", "{\"keys\":[\"k\"],\"wait_ms\":240000}")));
        Thread.sleep(Duration.ofSeconds(1));

        HttpConnection admin = new HttpConnection(network, leader.host().address(), TIMEOUT);
        String successor = "{\"to\":\"" + followers.getLast().name() + "\"}";
        assertThat(admin.request("POST", "/api/v1/cluster/drain", successor).status())
                .isEqualTo(200);
        Thread.sleep(Duration.ofSeconds(15));
        assertThat(reply).as("the reply while the former leader runs").isNotDone();

        leader.crash(/* powerCut= */ true);
        Thread.sleep(Duration.ofSeconds(12));
        assertThat(reply).as("the reply after the session timeout").isDone();
        assertThat(reply.resultNow().path("code").asText()).isEqualTo("LEADER_LOST");
    }
}
