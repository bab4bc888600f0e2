package io.synap.server.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.simulation.client.HttpConnection;
import io.synap.server.simulation.cluster.SimulatedCluster;
import io.synap.server.simulation.cluster.SimulatedNode;
import io.synap.server.simulation.network.SimulatedNetwork;
import io.synap.server.simulation.runtime.SimulatedProcess;
import io.synap.server.simulation.runtime.SimulationJvm;
import io.synap.server.simulation.runtime.Simulator;
import io.synap.server.simulation.runtime.Trace;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A scripted simulation, in a JVM of its own: a leader transfers its leadership, and later loses power. */
class FormerLeaderLossTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    @Test
    @Tag("nightly")
    void longPollStaysAtAFormerLeaderOnlyWhileThatAnswersHeartbeats(@TempDir Path folder) throws Exception {
        List<String> command = new ArrayList<>(SimulationJvm.command(folder));
        command.addAll(SimulatedNetwork.JVM_PROPERTIES);
        command.addAll(List.of("-XX:TieredStopAtLevel=1", FormerLeaderLossTest.class.getName()));
        Process jvm = new ProcessBuilder(command).redirectErrorStream(true).start();
        try {
            String output = new String(jvm.getInputStream().readAllBytes(), UTF_8);
            assertThat(jvm.waitFor()).withFailMessage(() -> output).isZero();
        } finally {
            jvm.destroyForcibly();
        }
    }

    static void main() {
        Simulator simulator = new Simulator(1, new Trace(System.out::println, false));
        try {
            simulator.run(simulator.addHost("client", "10.0.0.1"), () -> simulate(simulator));
        } catch (AssertionError violation) {
            violation.printStackTrace(System.out);
            System.exit(1);
        }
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
