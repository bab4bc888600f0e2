package io.synap.server.lifecycle;

import io.synap.replication.replica.ReplicationSecret;
import io.synap.server.Eventually;
import io.synap.server.cluster.grid.GridNode;
import io.synap.server.cluster.grid.GridTransport;
import io.synap.server.cluster.grid.SignedGrid;
import io.synap.server.config.LoadedConfig;
import io.synap.server.config.SynapConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Replaces Hazelcast for the servers that it {@linkplain #start starts}, so that a test can stop, split and merge their grid.
 * Signatures and the directory are real. Thread-safe; one thread delivers everything.
 */
public final class InMemoryGrid implements AutoCloseable {
    private final String cluster = "test-" + UUID.randomUUID();
    private final ExecutorService delivery = Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name("in-memory-grid").daemon().factory());
    private final Map<Member, GridTransport.Listener> members = new ConcurrentHashMap<>();
    private final List<SignedGrid> joined = new CopyOnWriteArrayList<>();
    private final List<byte[]> published = new CopyOnWriteArrayList<>();
    private volatile Function<GridNode, Object> side = _ -> true;
    private volatile boolean losesMessages;
    private volatile boolean records;

    /** Starts a server on this grid; it needs the {@link #settings}. */
    public SynapServer start(SynapConfig config) throws IOException {
        return SynapServer.startQuarantiningDamagedData(
                LoadedConfig.of(config), ServerPlatform.ofMachine().withGridTransports((_, self) -> new Member(self)));
    }

    /** These settings and those that put a server on this grid. */
    public String[] settings(String... more) {
        List<String> all = new ArrayList<>(List.of("grid.enabled=true", "grid.cluster=" + cluster));
        all.addAll(List.of(more));
        return all.toArray(String[]::new);
    }

    /** Adds a node without a server, with the secret of servers that have none. */
    public SignedGrid join(GridNode node) {
        return join(node, "");
    }

    public SignedGrid join(GridNode node, String secret) {
        SignedGrid grid = new SignedGrid(cluster, new ReplicationSecret(secret), node, new Member(node));
        joined.add(grid);
        grid.start();
        Eventually.until(() -> grid.status().running());
        run(() -> {});
        return grid;
    }

    /** Leaves every node alone. */
    public void stop() {
        partition(node -> node);
    }

    /** Separates the nodes that match from the others. */
    public void split(Predicate<GridNode> oneSide) {
        partition(oneSide::test);
    }

    /** Ends a stop or a split. */
    public void merge() {
        partition(_ -> true);
    }

    /** Drops all messages, while the directory stays complete. */
    public void loseMessages(boolean lose) {
        losesMessages = lose;
    }

    /** Delivers these bytes to every node, as anybody on the network can. */
    public void inject(byte[] message) {
        run(() -> members.values().forEach(listener -> listener.onMessage(message)));
    }

    /** Returns what gives the signed messages that are published from here on. */
    public Supplier<List<byte[]>> capture() {
        records = true;
        return () -> List.copyOf(published);
    }

    /** Waits until all that was published before has been delivered. */
    public void flush() {
        run(() -> {});
    }

    private void partition(Function<GridNode, Object> sides) {
        run(() -> {
            side = sides;
            announce();
        });
    }

    private void run(Runnable task) {
        CompletableFuture.runAsync(task, delivery).join();
    }

    private void announce() {
        members.forEach((member, listener) -> listener.onMembers(members.keySet().stream()
                .filter(member::reaches)
                .map(each -> each.entry)
                .toList()));
    }

    @Override
    public void close() {
        joined.forEach(SignedGrid::close);
    }

    private final class Member implements GridTransport {
        private final GridNode node;
        private volatile String entry = "";
        private boolean closed;

        Member(GridNode node) {
            this.node = node;
        }

        boolean reaches(Member other) {
            return side.apply(node).equals(side.apply(other.node));
        }

        @Override
        public synchronized void start(String signed, Listener listener) {
            if (!closed) {
                entry = signed;
                members.put(this, listener);
                delivery.execute(InMemoryGrid.this::announce);
            }
        }

        @Override
        public boolean isRunning() {
            return members.containsKey(this);
        }

        @Override
        public boolean publish(byte[] message) {
            if (records) {
                published.add(message);
            }
            delivery.execute(() -> members.forEach((member, listener) -> {
                if (!losesMessages && isRunning() && reaches(member)) {
                    listener.onMessage(message);
                }
            }));
            return isRunning();
        }

        @Override
        public synchronized void close() {
            closed = true;
            members.remove(this);
            delivery.execute(InMemoryGrid.this::announce);
        }
    }
}
