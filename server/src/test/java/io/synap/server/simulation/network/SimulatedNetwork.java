package io.synap.server.simulation.network;

import io.synap.server.simulation.runtime.SimulatedHost;
import io.synap.server.simulation.runtime.SimulatedProcess;
import io.synap.server.simulation.runtime.Simulator;
import io.vertx.core.transport.Transport;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The network of one simulation, and its faults. Confined to the simulator's carrier thread. {@link TcpEndpoint}
 * describes the model.
 *
 * <p>Addresses are IP literals. Faults select connections by the port of their listening side, and may overlap.
 */
public final class SimulatedNetwork {
    /** The flags that a JVM needs to run Netty and Vert.x on this network. */
    public static final List<String> JVM_PROPERTIES = List.of(
            // The adaptive allocator learns buffer sizes from earlier runs, and thread caches leak in a crash.
            "-Dio.netty.allocator.type=pooled",
            "-Dio.netty.allocator.numDirectArenas=1",
            "-Dio.netty.allocator.numHeapArenas=0",
            "-Dio.netty.allocator.smallCacheSize=0",
            "-Dio.netty.allocator.normalCacheSize=0",
            "-Dio.netty.recycler.maxCapacityPerThread=0",
            // Leak detection depends on the garbage collector.
            "-Dio.netty.leakDetection.level=disabled",
            "-Dio.netty.jfr.enabled=false",
            "-Dio.netty.transport.noNative=true",
            // A host name fails to resolve, without a DNS query.
            "-Dvertx.disableDnsResolver=true",
            "-Djdk.net.hosts.file=/dev/null",
            "-Dvertx.disableContextTimings=true",
            "-Dvertx.disableFileCPResolving=true");

    /** Ends a fault or closes a listener. Only the first call has an effect. */
    public static final class Handle implements Closeable {
        private List<Runnable> actions;

        private Handle(List<Runnable> actions) {
            this.actions = actions;
        }

        @Override
        public void close() {
            actions.forEach(Runnable::run);
            actions = List.of();
        }
    }

    private final Simulator simulator;
    private final RandomGenerator random;
    private final Map<InetAddress, TcpStack> stacks = new LinkedHashMap<>();
    private @Nullable SimulatedTransport transport;

    public SimulatedNetwork(Simulator simulator) {
        this.simulator = simulator;
        this.random = simulator.random("network");
    }

    /** Each channel belongs to the process that creates it. This replaces static state of Vert.x in the JVM. */
    public Transport vertxTransport() {
        if (transport == null) {
            VertxStaticState.reset();
            transport = new SimulatedTransport(this);
        }
        return transport.asPublicTransport();
    }

    /** Connects the current process, and blocks until the handshake ends. */
    public SimulatedSocket connect(String address, int port, Duration timeout) throws IOException {
        SimulatedSocket socket =
                new SimulatedSocket(simulator, startConnect(SimulatedProcess.current(), address, port));
        socket.awaitConnected(timeout);
        return socket;
    }

    public Handle listen(int port, Consumer<MessageConnection> acceptor) {
        return listen(SimulatedProcess.current(), port, acceptor);
    }

    /** Accepts message connections until the handle is closed or the process crashes. */
    public Handle listen(SimulatedProcess process, int port, Consumer<MessageConnection> acceptor) {
        try {
            return new Handle(List.of(attach(process).listen(process, port, endpoint -> {
                var _ = new MessageConnection(process, endpoint, acceptor).start();
            })));
        } catch (BindException e) {
            throw new UncheckedIOException(e);
        }
    }

    public CompletableFuture<MessageConnection> open(String address, int port) {
        return open(SimulatedProcess.current(), address, port);
    }

    /** The future fails with a {@link ConnectException} if the port is closed, or unreachable for two minutes. */
    public CompletableFuture<MessageConnection> open(SimulatedProcess process, String address, int port) {
        return new MessageConnection(process, startConnect(process, address, port), _ -> {}).start();
    }

    /** Loses the segments in one direction. Afterwards, each connection resumes at its next retransmission. */
    public Handle block(SimulatedHost from, SimulatedHost to, IntPredicate serverPorts) {
        return new Handle(List.of(stack(from).linkTo(stack(to)).block(serverPorts)));
    }

    /** Refuses new connections, as a firewall that rejects them does. */
    public Handle refuse(SimulatedHost from, SimulatedHost to, IntPredicate serverPorts) {
        return new Handle(List.of(stack(from).linkTo(stack(to)).refuse(serverPorts)));
    }

    public Handle delay(SimulatedHost from, SimulatedHost to, Duration max) {
        return delay(from, to, max, _ -> true);
    }

    /** Adds a random delay to each segment in one direction. A connection keeps its order. */
    public Handle delay(SimulatedHost from, SimulatedHost to, Duration max, IntPredicate serverPorts) {
        return new Handle(List.of(stack(from).linkTo(stack(to)).delay(max.toNanos(), serverPorts)));
    }

    /** Resets both ends of the connections between two hosts. Data in flight is lost. */
    public void resetConnections(SimulatedHost a, SimulatedHost b, IntPredicate serverPorts) {
        endpoints(a, b, serverPorts).forEach(TcpEndpoint::reset);
        endpoints(b, a, serverPorts).forEach(TcpEndpoint::reset);
    }

    /** Makes the existing connections between two hosts hang, while later ones work. */
    public Handle stallConnections(SimulatedHost a, SimulatedHost b, IntPredicate serverPorts) {
        return new Handle(Stream.concat(endpoints(a, b, serverPorts), endpoints(b, a, serverPorts))
                .map(TcpEndpoint::stall)
                .toList());
    }

    /**
     * Resets the connections at {@code a} only, as a proxy can. When the handle is closed, {@code b} receives the data
     * that was in flight, and then the reset.
     */
    public Handle resetOneSide(SimulatedHost a, SimulatedHost b, IntPredicate serverPorts) {
        return new Handle(
                endpoints(a, b, serverPorts).map(TcpEndpoint::resetLocally).toList());
    }

    /** Withholds the next payload that matches, which is an array of bytes or a message. Other connections are not affected. */
    public Interception withhold(SimulatedHost from, SimulatedHost to, Predicate<Object> payloads) {
        return stack(from).linkTo(stack(to)).intercept(new Interception(payloads, /* holdsReply= */ false));
    }

    /** Like {@link #withhold}, but delivers the payload, and withholds all that its connection carries back. */
    public Interception withholdReply(SimulatedHost from, SimulatedHost to, Predicate<Object> payloads) {
        return stack(from).linkTo(stack(to)).intercept(new Interception(payloads, /* holdsReply= */ true));
    }

    /** Ends the retransmission backoff of all connections, which can otherwise outlast a partition by two minutes. */
    public void retransmitNow() {
        endpoints().forEach(TcpEndpoint::retransmitNow);
    }

    /** Describes each end of a connection that has neither failed nor been closed, as "local -> remote (state)". */
    public List<String> openConnections() {
        return endpoints()
                .filter(TcpEndpoint::isEstablished)
                .map(TcpEndpoint::toString)
                .toList();
    }

    TcpEndpoint startConnect(SimulatedProcess process, String address, int port) {
        TcpStack local = attach(process);
        InetAddress remote = InetAddress.ofLiteral(address);
        boolean isLocal = remote.isLoopbackAddress() || remote.isAnyLocalAddress();
        return TcpEndpoint.connect(process, local, isLocal ? local : stack(remote), port);
    }

    TcpStack attach(SimulatedProcess process) {
        TcpStack stack = stack(process.host());
        stack.attach(process);
        return stack;
    }

    private TcpStack stack(SimulatedHost host) {
        return stack(InetAddress.ofLiteral(host.address()));
    }

    private TcpStack stack(InetAddress address) {
        return stacks.computeIfAbsent(address, _ -> new TcpStack(simulator, random, address));
    }

    private Stream<TcpEndpoint> endpoints() {
        return stacks.values().stream().flatMap(stack -> stack.endpoints().stream());
    }

    private Stream<TcpEndpoint> endpoints(SimulatedHost local, SimulatedHost remote, IntPredicate serverPorts) {
        InetAddress remoteAddress = stack(remote).address;
        return stack(local).endpoints().stream()
                .filter(endpoint ->
                        remoteAddress.equals(endpoint.remoteAddress().getAddress()))
                .filter(endpoint -> serverPorts.test(endpoint.serverPort()));
    }
}
