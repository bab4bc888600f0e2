package io.synap.server.simulation.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.server.simulation.runtime.SimulatedProcess;
import io.synap.server.simulation.runtime.Simulator;
import io.synap.server.simulation.runtime.Trace;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests the TCP model with simulator events alone, which need no agent. */
class SimulatedNetworkTest {

    private final Simulator simulator = new Simulator(1, new Trace());
    private final SimulatedNetwork network = new SimulatedNetwork(simulator);
    private final SimulatedProcess client =
            simulator.addHost("client", "10.0.0.1").startProcess();
    private final SimulatedProcess server =
            simulator.addHost("server", "10.0.0.2").startProcess();
    private final List<Object> events = new ArrayList<>();
    private final List<TcpEndpoint> accepted = new ArrayList<>();

    @Test
    void delayedMessagesArriveInOrderAndBeforeTheClose() {
        MessageConnection connection = connect();
        network.delay(client.host(), server.host(), Duration.ofSeconds(1));
        List.of(1, 2, 3, 4, 5).forEach(connection::send);
        connection.close();
        assertEvents(1, 2, 3, 4, 5, "closed at server");
        assertThat(network.openConnections()).isEmpty();
    }

    @Test
    void closedPortAndFirewallRefuseConnections() {
        assertThatThrownBy(this::open).hasMessageContaining("Connection refused");
        listen(server);
        network.refuse(client.host(), server.host(), _ -> true);
        assertThatThrownBy(this::open).hasMessageContaining("Connection refused");
    }

    @Test
    void handshakeTimesOutInAOneWayPartition() {
        listen(server);
        network.block(server.host(), client.host(), _ -> true);
        assertThatThrownBy(this::open).hasMessageContaining("timed out");
        assertThat(elapsedSeconds()).isEqualTo(127);
    }

    @Test
    void dataOfACrashedSenderArrivesAtTheFirstRetransmissionAfterAPartition() {
        MessageConnection connection = connect();
        after(8, network.block(client.host(), server.host(), _ -> true)::close);
        connection.send("late");
        client.crash(false);
        assertEvents("late", "closed at server");
        assertThat(elapsedSeconds()).isBetween(12L, 14L);
    }

    @Test
    void powerCutIsNoticedOnlyWhenDataReachesTheRestartedHost() {
        MessageConnection connection = connect();
        server.crash(true);
        assertEvents();
        connection.send("lost");
        after(5, () -> listen(server.host().startProcess()));
        assertEvents("closed at client");
        assertThat(elapsedSeconds()).isBetween(5L, 7L);
    }

    @Test
    void newConnectionOvertakesOneThatWasResetOnOneSide() {
        connect().send("old");
        SimulatedNetwork.Handle reset = network.resetOneSide(client.host(), server.host(), _ -> true);
        open().send("new");
        assertEvents("closed at client", "new");
        reset.close();
        assertEvents("old", "closed at server");
    }

    @Test
    void stallHoldsDataAndResetLosesIt() {
        MessageConnection connection = connect();
        connection.send("held");
        after(2, network.stallConnections(server.host(), client.host(), _ -> true)::close);
        assertEvents("held");
        assertThat(elapsedSeconds()).isEqualTo(3);
        connection.send("lost");
        network.resetConnections(client.host(), server.host(), _ -> true);
        assertEvents("closed at client", "closed at server");
    }

    @Test
    void windowOpensOnlyWhenTheReceiverReads() throws IOException {
        TcpEndpoint sender = connectEndpoint();
        sender.write(new byte[sender.writableBytes()]);
        simulator.runUntilIdle();
        assertThat(sender.writableBytes()).isZero();
        sender.onReady(() -> events.add("ready"));
        accepted.getFirst().read(ByteBuffer.allocate(10));
        assertEvents("ready");
        assertThat(sender.writableBytes()).isEqualTo(10);
    }

    @Test
    void closeWithUnreadInputResetsTheConnection() throws IOException {
        TcpEndpoint sender = connectEndpoint();
        sender.write(new byte[1]);
        simulator.runUntilIdle();
        accepted.getFirst().close();
        simulator.runUntilIdle();
        assertThatThrownBy(() -> sender.read(ByteBuffer.allocate(1))).hasMessage("Connection reset");
    }

    @Test
    void keepAliveClosesAnIdleConnectionAfterAPowerCut() throws IOException {
        TcpEndpoint endpoint = connectEndpoint();
        endpoint.setTimeouts(new TcpTimeouts(TimeUnit.SECONDS.toNanos(60), TimeUnit.SECONDS.toNanos(15), 4, 0));
        after(70, () -> server.crash(true));
        simulator.runUntilIdle();
        assertThatThrownBy(endpoint::writableBytes).hasMessage("Connection timed out");
        assertThat(elapsedSeconds()).isEqualTo(180);
    }

    private MessageConnection connect() {
        listen(server);
        return open();
    }

    private void listen(SimulatedProcess process) {
        network.listen(process, Ports.RAFT, connection -> {
            connection.onMessage(events::add);
            connection.onClose(() -> events.add("closed at server"));
        });
    }

    private MessageConnection open() {
        CompletableFuture<MessageConnection> opening =
                network.open(client, server.host().address(), Ports.RAFT);
        simulator.runUntilIdle();
        assertThat(opening).isDone();
        MessageConnection connection = opening.join();
        connection.onClose(() -> events.add("closed at client"));
        simulator.runUntilIdle();
        return connection;
    }

    private TcpEndpoint connectEndpoint() throws IOException {
        network.attach(server).listen(server, Ports.RESP, accepted::add);
        TcpEndpoint endpoint = network.startConnect(client, server.host().address(), Ports.RESP);
        simulator.runUntilIdle();
        return endpoint;
    }

    private void after(int seconds, Runnable action) {
        simulator.schedule(TimeUnit.SECONDS.toNanos(seconds), action);
    }

    private long elapsedSeconds() {
        return TimeUnit.NANOSECONDS.toSeconds(simulator.now());
    }

    private void assertEvents(Object... expected) {
        simulator.runUntilIdle();
        assertThat(events).containsExactly(expected);
        events.clear();
    }
}
