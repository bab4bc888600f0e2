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
 * This node's connection to the grid: the directory of all nodes, and a best-effort message bus between them. It signs
 * what it sends, and drops directory entries and messages that are unsigned or replayed. Replays are detected by a
 * sequence number per incarnation, the random id of one start of a node. Thread-safe. A background thread starts the
 * transport, and restarts it after a failure.
 */
public final class SignedGrid implements ClusterGrid, AutoCloseable {
    /**
     * The state and the counters of the grid.
     *
     * @param failure why the grid is not running; empty if it is running or still starting
     * @param nodes the nodes in the directory, including this node
     * @param foreignNodes the grid members whose entry has an invalid signature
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
    private static final long MAINTENANCE_INTERVAL_MILLIS = 5_000;
    private static final long RETRY_MILLIS = 250;
    private static final long RETRY_MILLIS_MAX = 15_000;
    private static final int INCARNATIONS_MAX = 4096;
    private static final int FAILURES_BEFORE_WARNING = 3;

    /** The timeout of {@link #close}. After it, the node finishes leaving the grid in the background. */
    private static final long CLOSE_TIMEOUT_MILLIS = 1_000;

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
    private final Object sendLock = new Object();
    private final Thread supervisor =
            Thread.ofPlatform().name("synap-grid").daemon().unstarted(this::supervise);

    /**
     * The last sequence received from each incarnation. Nodes that have left are kept, because they return after a
     * partition. Guarded by this.
     */
    private final SequencedMap<Long, AtomicLong> lastSequences = new LinkedHashMap<>();

    /** The other nodes, keyed by incarnation. The map is replaced while holding this object's lock. */
    private volatile Map<Long, Peer> peers = Map.of();

    private volatile List<GridNode> others = List.of();

    /** Whether the last directory from the transport contained this node. */
    private volatile boolean directoryContainsSelf;

    private volatile int foreignNodes;
    private volatile String failure = "";
    private volatile BooleanSupplier isSuspended = () -> false;

    /** The sequence of the last published message. Guarded by {@link #sendLock}. */
    private long sequence;

    /** Confined to the supervisor. */
    private int consecutiveFailures;

    public SignedGrid(String cluster, ReplicationSecret secret, GridNode self, GridTransport transport) {
        this.transport = transport;
        this.signer = new GridSigner(cluster, secret);
        this.self = new Entry(new SecureRandom().nextLong(), self);
    }

    /** Starts the grid in the background. */
    public void start() {
        supervisor.start();
    }

    /**
     * Sets the suspension condition. While it holds, the node publishes nothing, and leaves the grid at the next
     * maintenance run.
     */
    public void suspendWhile(BooleanSupplier condition) {
        isSuspended = condition;
    }

    private void supervise() {
        try {
            long pauseMillis;
            do {
                pauseMillis = maintainTransport();
            } while (!closed.await(pauseMillis, TimeUnit.MILLISECONDS));
        } catch (InterruptedException e) {
            LOG.debug("the grid is interrupted", e);
        } finally {
            transport.close();
        }
    }

    /** Starts, repairs or suspends the transport, and returns the milliseconds until the next call. */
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
            consecutiveFailures = 0;
            return MAINTENANCE_INTERVAL_MILLIS;
        } catch (IOException | RuntimeException | LinkageError e) {
            failure = e instanceof IOException ? String.valueOf(e.getMessage()) : e.toString();
            LOG.debug("the grid has failed", e);
            // Do not warn of the first failures: after a restart within the process, the former grid can hold the ports
            // for a moment.
            if (++consecutiveFailures == FAILURES_BEFORE_WARNING + 1) {
                LOG.warn("the grid is not running; retrying with backoff: {}", failure);
            }
            // Exponential backoff. The exponent is capped at 8, so that the shift cannot overflow.
            return Math.min(RETRY_MILLIS_MAX, RETRY_MILLIS << Math.min(consecutiveFailures, Byte.SIZE));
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
        List<Entry> signed = entries.stream()
                .map(signer::decodeEntry)
                .flatMap(Optional::stream)
                .toList();
        int foreign = entries.size() - signed.size();
        if (foreign > foreignNodes) {
            LOG.warn("nodes of the grid that are ignored, because they have another replication secret: {}", foreign);
        }
        foreignNodes = foreign;
        Map<Long, Peer> nextPeers = new HashMap<>();
        for (Entry entry : signed) {
            AtomicLong lastSequence =
                    Objects.requireNonNullElseGet(lastSequences.get(entry.incarnation()), AtomicLong::new);
            lastSequences.putLast(entry.incarnation(), lastSequence);
            nextPeers.put(entry.incarnation(), new Peer(entry.node(), lastSequence));
        }
        while (lastSequences.size() > INCARNATIONS_MAX) {
            lastSequences.pollFirstEntry();
        }
        boolean hasSelf = nextPeers.remove(self.incarnation()) != null;
        if (!nextPeers.keySet().equals(peers.keySet())) {
            peers = nextPeers;
            others = nextPeers.values().stream()
                    .map(Peer::node)
                    .distinct()
                    .sorted(Comparator.comparing(GridNode::address))
                    .toList();
            LOG.info("other nodes in the grid: {}", others.size());
            changeListeners.forEach(SignedGrid::notifyListener);
        }
        directoryContainsSelf = hasSelf;
    }

    private void receive(byte[] encoded) {
        Message message = signer.decodeMessage(encoded).orElse(null);
        if (message != null && message.incarnation() == self.incarnation()) {
            return;
        }
        Peer sender = message == null ? null : peers.get(message.incarnation());
        // Reject a message with an invalid signature, from an unknown node, or whose sequence is not above the sender's
        // last.
        if (message == null
                || sender == null
                || sender.lastSequence().getAndAccumulate(message.sequence(), Math::max) >= message.sequence()) {
            rejected.increment();
            return;
        }
        received.increment();
        for (Subscription subscription : subscriptions) {
            if (subscription.topic().equals(message.topic())) {
                notifyListener(() -> subscription.listener().accept(sender.node(), message.body()));
            }
        }
    }

    private static void notifyListener(Runnable call) {
        try {
            call.run();
        } catch (RuntimeException e) {
            LOG.warn("a listener of the grid has failed", e);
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
        synchronized (sendLock) {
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

    /** Returns all nodes, including this node; empty until the transport has reported its members. */
    public List<GridNode> nodes() {
        return directoryContainsSelf
                ? Stream.concat(Stream.of(self()), others.stream()).toList()
                : List.of();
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
            supervisor.join(CLOSE_TIMEOUT_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
