package io.synap.server.simulation.network;

import io.synap.server.simulation.runtime.SimulatedProcess;
import io.synap.server.simulation.runtime.Simulator;
import java.net.BindException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The kernel state of one host: its listeners and connections. Confined to the simulator's carrier thread. */
final class TcpStack {
    private static final int FIRST_EPHEMERAL_PORT = 32_768;
    private static final int EPHEMERAL_PORTS = 28_232;

    record Listener(SimulatedProcess process, Consumer<TcpEndpoint> acceptor) {}

    final Simulator simulator;
    final RandomGenerator random;
    final InetAddress address;

    /** The receive window: the bytes of a connection that may be in flight to this host or unread on it. */
    final int windowBytes;

    private final long minLatencyNanos;
    private final Map<InetAddress, NetworkLink> links = new HashMap<>();
    private final Map<Integer, Listener> listeners = new HashMap<>();
    private final Set<TcpEndpoint> endpoints = new LinkedHashSet<>();
    private final List<SimulatedProcess> processes = new ArrayList<>();
    private int assignedPorts;
    private boolean poweredOff;

    TcpStack(Simulator simulator, RandomGenerator random, InetAddress address) {
        this.simulator = simulator;
        this.random = random;
        this.address = address;
        this.windowBytes = (64 * 1024) << random.nextInt(5);
        this.minLatencyNanos = TimeUnit.MICROSECONDS.toNanos(random.nextInt(25, 250));
    }

    /** Watches a process for its crash. A host that lost power is back when a new process uses the network. */
    void attach(SimulatedProcess process) {
        if (!process.isCrashed() && !processes.contains(process)) {
            poweredOff = false;
            processes.add(process);
            process.onCrash(() -> onCrash(process));
        }
    }

    boolean isPoweredOff() {
        return poweredOff;
    }

    NetworkLink linkTo(TcpStack destination) {
        return links.computeIfAbsent(
                destination.address, _ -> new NetworkLink(random, minLatencyNanos + destination.minLatencyNanos));
    }

    int nextEphemeralPort() {
        return FIRST_EPHEMERAL_PORT + assignedPorts++ % EPHEMERAL_PORTS;
    }

    /** Returns the action that closes the port. A crashed process binds nothing. */
    Runnable listen(SimulatedProcess process, int port, Consumer<TcpEndpoint> acceptor) throws BindException {
        Listener listener = new Listener(process, acceptor);
        if (!process.isCrashed() && listeners.putIfAbsent(port, listener) != null) {
            throw new BindException("Address already in use");
        }
        return () -> listeners.remove(port, listener);
    }

    @Nullable
    Listener listener(int port) {
        return listeners.get(port);
    }

    void add(TcpEndpoint endpoint) {
        endpoints.add(endpoint);
    }

    void remove(TcpEndpoint endpoint) {
        endpoints.remove(endpoint);
    }

    /** A copy, oldest first. */
    List<TcpEndpoint> endpoints() {
        return List.copyOf(endpoints);
    }

    private void onCrash(SimulatedProcess process) {
        processes.remove(process);
        listeners.values().removeIf(listener -> listener.process().equals(process));
        poweredOff |= process.lostPower();
        for (TcpEndpoint endpoint : endpoints()) {
            if (poweredOff) {
                endpoint.drop("Network is down");
            } else if (endpoint.belongsTo(process)) {
                endpoint.close();
            }
        }
    }
}
