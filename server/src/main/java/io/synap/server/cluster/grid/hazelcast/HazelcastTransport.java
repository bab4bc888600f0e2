package io.synap.server.cluster.grid.hazelcast;

import com.hazelcast.cluster.Member;
import com.hazelcast.cluster.MembershipEvent;
import com.hazelcast.cluster.MembershipListener;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.LifecycleEvent.LifecycleState;
import io.synap.server.cluster.grid.GridTransport;
import io.synap.server.config.GridConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Runs one Hazelcast member and the clustered event bus on top of it. The members' attributes form the grid's
 * directory.
 */
public final class HazelcastTransport implements GridTransport {
    private record Running(HazelcastInstance hazelcast, ClusteredBus bus, Listener listener) {}

    private final GridConfig config;
    private final SeedDiscovery seeds;
    private volatile @Nullable Running running;

    private HazelcastTransport(GridConfig config) {
        this.config = config;
        this.seeds = new SeedDiscovery(config.seeds());
    }

    /** Creates the transport. It returns the interface, so that callers load no Hazelcast class before this call. */
    public static GridTransport of(GridConfig config) {
        // Without this call, Hazelcast's static initializers log to java.util.logging.
        var _ = com.hazelcast.logging.Logger.newLoggerFactory("slf4j");
        return new HazelcastTransport(config);
    }

    @Override
    public void start(String entry, Listener listener) throws IOException {
        close();
        InetAddress host = host();
        ensurePortFree(host, config.port(), "grid.port");
        ensurePortFree(host, config.busPort(), "grid.bus_port");
        HazelcastInstance hazelcast = Hazelcast.newHazelcastInstance(
                HazelcastConfigFactory.create(config, new InetSocketAddress(host, config.port()), entry, seeds));
        try {
            ClusteredBus bus = new ClusteredBus(hazelcast, host, config.busPort(), listener::onMessage);
            running = new Running(hazelcast, bus, listener);
        } catch (IOException | RuntimeException e) {
            hazelcast.getLifecycleService().terminate();
            throw e;
        }
        hazelcast.getCluster().addMembershipListener(new MembershipListener() {
            @Override
            public void memberAdded(MembershipEvent event) {
                reportMembers();
            }

            @Override
            public void memberRemoved(MembershipEvent event) {
                reportMembers();
            }
        });
        hazelcast.getLifecycleService().addLifecycleListener(event -> {
            if (event.getState() == LifecycleState.MERGED) {
                reportMembers();
            }
        });
        reportMembers();
    }

    private InetAddress host() throws IOException {
        try {
            return InetAddress.getByName(config.host());
        } catch (UnknownHostException e) {
            throw new IOException("grid.host: " + config.host() + " is not in DNS", e);
        }
    }

    /** Checks that the port is free, because Hazelcast's own error would not name the setting. */
    private static void ensurePortFree(InetAddress host, int port, String setting) throws IOException {
        try {
            new ServerSocket(port, 1, host).close();
        } catch (IOException e) {
            throw new IOException(
                    "cannot listen on %s:%d (grid.host, %s): %s"
                            .formatted(host.getHostAddress(), port, setting, e.getMessage()),
                    e);
        }
    }

    /** Reports the current members to the listener. Synchronized, so that the last call reports the latest state. */
    private synchronized void reportMembers() {
        Running current = running;
        if (current != null && current.hazelcast().getLifecycleService().isRunning()) {
            List<String> entries = new ArrayList<>();
            for (Member member : current.hazelcast().getCluster().getMembers()) {
                seeds.remember(member.getAddress());
                entries.add(
                        Objects.requireNonNullElse(member.getAttribute(HazelcastConfigFactory.ENTRY_ATTRIBUTE), ""));
            }
            withServerClassLoader(() -> current.listener().onMembers(entries));
        }
    }

    /**
     * Runs a callback with the server's class loader. Hazelcast's threads use the {@link GridClassLoader}, which any
     * thread that a listener starts would inherit.
     */
    private static void withServerClassLoader(Runnable call) {
        Thread thread = Thread.currentThread();
        ClassLoader previousLoader = thread.getContextClassLoader();
        thread.setContextClassLoader(HazelcastTransport.class.getClassLoader());
        try {
            call.run();
        } finally {
            thread.setContextClassLoader(previousLoader);
        }
    }

    @Override
    public boolean isRunning() {
        Running current = running;
        return current != null && current.hazelcast().getLifecycleService().isRunning();
    }

    @Override
    public void repair() {
        reportMembers();
        Objects.requireNonNull(running).bus().repair();
    }

    @Override
    public boolean publish(byte[] message) {
        Running current = running;
        return current != null && current.bus().publish(message);
    }

    HazelcastInstance hazelcast() {
        return Objects.requireNonNull(running).hazelcast();
    }

    ClusteredBus bus() {
        return Objects.requireNonNull(running).bus();
    }

    @Override
    public void close() {
        Running closing = running;
        running = null;
        if (closing != null) {
            closing.bus().close();
            closing.hazelcast().shutdown();
        }
    }
}
