package io.synap.server.simulation;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.server.simulation.client.RespConnection;
import io.synap.server.simulation.cluster.ServerLogAppender;
import io.synap.server.simulation.cluster.SimulatedCluster;
import io.synap.server.simulation.cluster.SimulatedNode;
import io.synap.server.simulation.network.SimulatedNetwork;
import io.synap.server.simulation.runtime.Simulator;
import io.synap.server.simulation.runtime.Trace;
import java.io.EOFException;
import java.net.SocketTimeoutException;
import java.time.Duration;

/** A scripted simulation: the only voter loses power, and leads again before its spare misses it. Confined to the main thread. */
final class RestartedLeaderMain {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private RestartedLeaderMain() {}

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
        SimulatedNode leader = cluster.addGroup(1).getFirst();
        cluster.start();
        cluster.awaitReady(TIMEOUT);
        SimulatedNode spare = cluster.addNode(1, "cluster.spare=true");
        spare.start();
        Thread.sleep(Duration.ofSeconds(10));

        RespConnection waiter = new RespConnection(network, spare.host().address(), Duration.ofSeconds(10));
        assertThatThrownBy(() -> waiter.call("BLPOP", "list", "0")).isInstanceOf(SocketTimeoutException.class);

        leader.crash(/* powerCut= */ true);
        leader.start();
        assertThatThrownBy(waiter::receive)
                .as("the wait on the half-open connection")
                .isInstanceOf(EOFException.class);
    }
}
