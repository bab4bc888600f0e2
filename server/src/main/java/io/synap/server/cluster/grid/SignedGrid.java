package io.synap.server.cluster.grid;

import io.synap.replication.replica.ReplicationSecret;
import io.synap.server.cluster.grid.GridSigner.Entry;
import io.synap.server.cluster.grid.GridSigner.Message;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The grid of a node. Thread-safe. It signs what it sends, and drops entries and messages that are unsigned or replayed. A
 * background thread starts the transport, and starts it again after a failure.
 */
public final class SignedGrid implements ClusterGrid, AutoCloseable {
    /**
     * The state and the counters of the grid.
     *
     * @param failure why it does not run; empty if it runs or still starts
     * @param nodes the nodes in the directory, with this one
     * @param foreignNodes the members of the grid whose entry has a wrong signature
     * @param dropped the messages that were not sent
     * @param rejected the messages that were unsigned, replayed or from an unknown node
     */
    public record Status(
            boolean running,
            String failure,
            int nodes,
            int foreignNodes,
            long sent,
            long received,
            long dropped,
            long rejected) {}

    private record Peer(GridNode node, AtomicLong lastSequence) {}

    private record Subscription(String topic, BiConsumer<GridNode, byte[]> listener) {}

    private static final Logger LOG = LoggerFactory.getLogger(SignedGrid.class);
    private static final long REPAIR_MILLIS = 5_000;
    private static final long RETRY_MILLIS = 250;
    private static final long RETRY_MILLIS_MAX = 15_000;
    private static final int INCARNATIONS_MAX = 4096;
    private static final int QUIET_FAILURES = 3;

    /** A grid that takes longer to leave does so in the background. */
    private static final long CLOSE_MILLIS_MAX = 1_000;

    private final GridTransport transport;
    private final GridSigner signer;
    private final Entry self;
    private final List<Runnable> changeListeners = new CopyOnWriteArrayList<>();
    private final List<Subscription> subscriptions = new CopyOnWriteArrayList<>();
    private final CountDownLatch closed = new CountDownLatch(1);
    private final LongAdder sent = new LongAdder();
    private final LongAdder received = new LongAdder();
    private final LongAdder dropped = new LongAdder();
    private final LongAdder rejected = new LongAdder();
    private final Object sending = new Object();
    private final Thread supervisor =
            Thread.ofPlatform().name("synap-grid").daemon().unstarted(this::supervise);

    /** By incarnation, also of nodes that have left: they return after a split. Guarded by this. */
    private final SequencedMap<Long, AtomicLong> lastSequences = new LinkedHashMap<>();

    /** By incarnation; replaced under the lock of this. */
    private volatile Map<Long, Peer> peers = Map.of();

    private volatile List<GridNode> others = List.of();
    private volatile boolean listsSelf;
    private volatile int foreignNodes;
    private volatile String failure = "";
    private volatile BooleanSupplier isSuspended = () -> false;

    /** Guarded by {@link #sending}. */
    private long sequence;

    /** Confined to the supervisor. */
    private int failures;

    public SignedGrid(String cluster, ReplicationSecret secret, GridNode self, GridTransport transport) {
        this.transport = transport;
        this.signer = new GridSigner(cluster, secret);
        this.self = new Entry(new SecureRandom().nextLong(), self);
    }

    /** Returns at once. */
    public void start() {
        supervisor.start();
    }

    /** While this condition holds, the node publishes nothing, and stays out of the grid from its next maintenance on. */
    public void suspendWhile(BooleanSupplier condition) {
        isSuspended = condition;
    }

    private void supervise() {
        try {
            long pauseMillis;
            do {
                pauseMillis = maintainTransport();
            } while (!closed.await(pauseMillis, TimeUnit.MILLISECONDS));
        } catch (InterruptedException interrupted) {
            LOG.debug("the grid is interrupted", interrupted);
        } finally {
            transport.close();
        }
    }

    /** Returns the milliseconds until the next call. */
    private long maintainTransport() {
        try {
            if (isSuspended.getAsBoolean()) {
                transport.close();
                updateDirectory(List.of());
            } else if (transport.isRunning()) {
                transport.repair();
            } else {
                startTransport();
            }
            failure = "";
            failures = 0;
            return REPAIR_MILLIS;
        } catch (IOException | RuntimeException | LinkageError failed) {
            failure = failed instanceof IOException ? String.valueOf(failed.getMessage()) : failed.toString();
            LOG.debug("the grid has failed", failed);
            // After a restart within the process, the former grid can hold the ports for a moment.
            if (++failures == QUIET_FAILURES + 1) {
                LOG.warn("the grid does not run, and is started again and again: {}", failure);
            }
            return Math.min(RETRY_MILLIS_MAX, RETRY_MILLIS << Math.min(failures, Byte.SIZE));
        }
    }

    private void startTransport() throws IOException {
        updateDirectory(List.of());
        transport.start(signer.encode(self), new GridTransport.Listener() {
            @Override
            public void onMembers(Collection<String> entries) {
                updateDirectory(entries);
            }

            @Override
            public void onMessage(byte[] message) {
                receive(message);
            }
        });
    }

    private synchronized void updateDirectory(Collection<String> entries) {
        List<Entry> signed =
                entries.stream().map(signer::entry).flatMap(Optional::stream).toList();
        int foreign = entries.size() - signed.size();
        if (foreign > foreignNodes) {
            LOG.warn("nodes of the grid that are ignored, because they have another replication secret: {}", foreign);
        }
        foreignNodes = foreign;
        Map<Long, Peer> next = new HashMap<>();
        for (Entry each : signed) {
            AtomicLong last = Objects.requireNonNullElseGet(lastSequences.get(each.incarnation()), AtomicLong::new);
            lastSequences.putLast(each.incarnation(), last);
            next.put(each.incarnation(), new Peer(each.node(), last));
        }
        while (lastSequences.size() > INCARNATIONS_MAX) {
            lastSequences.pollFirstEntry();
        }
        boolean hasSelf = next.remove(self.incarnation()) != null;
        if (!next.keySet().equals(peers.keySet())) {
            peers = next;
            others = next.values().stream()
                    .map(Peer::node)
                    .distinct()
                    .sorted(Comparator.comparing(GridNode::address))
                    .toList();
            LOG.info("other nodes in the grid: {}", others.size());
            changeListeners.forEach(SignedGrid::notifyListener);
        }
        listsSelf = hasSelf;
    }

    private void receive(byte[] encoded) {
        Message message = signer.message(encoded).orElse(null);
        if (message != null && message.incarnation() == self.incarnation()) {
            return;
        }
        Peer sender = message == null ? null : peers.get(message.incarnation());
        if (message == null
                || sender == null
                || sender.lastSequence().getAndAccumulate(message.sequence(), Math::max) >= message.sequence()) {
            rejected.increment();
            return;
        }
        received.increment();
        for (Subscription each : subscriptions) {
            if (each.topic().equals(message.topic())) {
                notifyListener(() -> each.listener().accept(sender.node(), message.body()));
            }
        }
    }

    private static void notifyListener(Runnable call) {
        try {
            call.run();
        } catch (RuntimeException failed) {
            LOG.warn("a listener of the grid has failed", failed);
        }
    }

    @Override
    public boolean isEnabled() {
        return true;
    }

    @Override
    public List<GridNode> others() {
        return others;
    }

    @Override
    public Registration onChange(Runnable listener) {
        changeListeners.add(listener);
        return () -> changeListeners.remove(listener);
    }

    @Override
    public boolean publish(String topic, byte[] body) {
        boolean accepted;
        synchronized (sending) {
            accepted = !isSuspended.getAsBoolean()
                    && transport.publish(signer.encode(new Message(self.incarnation(), ++sequence, topic, body)));
        }
        (accepted ? sent : dropped).increment();
        return accepted;
    }

    @Override
    public Registration consume(String topic, BiConsumer<GridNode, byte[]> listener) {
        Subscription subscription = new Subscription(topic, listener);
        subscriptions.add(subscription);
        return () -> subscriptions.remove(subscription);
    }

    /** The directory entry of this node. */
    public GridNode self() {
        return self.node();
    }

    /** The directory, with this node; empty until the transport has reported its members. */
    public List<GridNode> nodes() {
        return listsSelf ? Stream.concat(Stream.of(self()), others.stream()).toList() : List.of();
    }

    public Status status() {
        boolean running = transport.isRunning();
        return new Status(
                running,
                failure,
                running ? others.size() + 1 : 0,
                foreignNodes,
                sent.sum(),
                received.sum(),
                dropped.sum(),
                rejected.sum());
    }

    @Override
    public void close() {
        closed.countDown();
        try {
            supervisor.join(CLOSE_MILLIS_MAX);
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
    }
}
