package io.synap.server;

import io.synap.engine.StorageEngine;
import io.synap.protocol.HashSlots;
import io.synap.replication.NodePersistence;
import io.synap.replication.PersistenceOptions;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.ReplicatedLog;
import io.synap.replication.log.WalOptions;
import io.synap.replication.snapshot.SnapshotOptions;
import io.synap.server.testkit.TestSeed;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A simulated quorum: it commits what its only member proposes, but late, and in the end perhaps never. Thread-safe.
 *
 * <p>With {@code -Dsynap.majority=late} all servers that tests start in their own process are members of such a
 * cluster, unless their test is about the disk or the replicas of a single server. {@code -Dsynap.seed=N} sets the
 * delays.
 */
public final class DelayedQuorum implements ReplicatedLog.Proposer, AutoCloseable {
    /** Whether every server has one. */
    public static final boolean EVERYWHERE = "late".equals(System.getProperty("synap.majority"));

    private static final Logger LOG = LoggerFactory.getLogger(DelayedQuorum.class);
    private static final AtomicLong TERMS = new AtomicLong();
    private static final int UNDER_WAY_MAX = 100;
    private static final int DELAY_MICROS_MIN = 200;
    private static final int DELAY_MICROS_MAX = 1_500;
    private static final int LONG_DELAY_MICROS_MAX = 30_000;
    private static final int LONG_DELAYS = 50;
    private static final WalOptions LOG_OPTIONS =
            new WalOptions(FsyncPolicy.OS, 4 << 20, 64 << 10, 16, 64L << 20, 64L << 20, 1_000);

    private final ReplicatedLog log;
    private final long term = TERMS.incrementAndGet();
    private final Random random = new Random(TestSeed.get() + term);
    private final Consumer<String> agreed;
    private final int entriesMax;
    private final BlockingQueue<byte[]> proposed = new LinkedBlockingQueue<>(UNDER_WAY_MAX);
    private final ReentrantLock agreeing = new ReentrantLock();
    private final Thread thread;
    private volatile boolean closed;

    private DelayedQuorum(ReplicatedLog log, int entriesMax, Consumer<String> agreed) {
        this.log = log;
        this.entriesMax = entriesMax;
        this.agreed = agreed;
        this.thread = Thread.ofPlatform().name("late-majority").daemon().unstarted(this::commit);
    }

    /**
     * Lets a member lead.
     *
     * @param entriesMax after this number of entries nothing is committed any more, and the member steps down later
     * @param agreed is given the content of each entry as Latin-1, before the member learns that it was committed
     */
    public static DelayedQuorum lead(ReplicatedLog log, int entriesMax, Consumer<String> agreed) {
        DelayedQuorum started = new DelayedQuorum(log, entriesMax, agreed);
        started.thread.start();
        log.becomeLeader(started.term, started);
        return started;
    }

    @Override
    public void propose(byte[] entry) {
        proposed.add(entry);
    }

    private void commit() {
        try {
            for (int entries = 0; entries < entriesMax; entries++) {

                byte[] entry = proposed.take();
                pause(random.nextInt(LONG_DELAYS) == 0 ? LONG_DELAY_MICROS_MAX : DELAY_MICROS_MAX);
                agreeing.lockInterruptibly();
                try {
                    agreed.accept(new String(entry, StandardCharsets.ISO_8859_1));
                    if (!log.applyCommitted(term, entry, record -> {})) {
                        return;
                    }
                } finally {
                    agreeing.unlock();
                }
            }
            // A gate that is missing has some time to show what is refused.
            pause(LONG_DELAY_MICROS_MAX);
            LOG.info("the majority refuses an entry");
            log.stepDown(new IOException("the majority refuses an entry"));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException e) {
            if (!closed) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private void pause(int microsMax) {
        int micros = DELAY_MICROS_MIN + random.nextInt(microsMax - DELAY_MICROS_MIN);
        LockSupport.parkNanos(TimeUnit.MICROSECONDS.toNanos(micros));
    }

    @Override
    public void close() {
        closed = true;
        thread.interrupt();
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        log.close();
    }

    /** A majority for a bare node, which stores what was committed in a folder of its own. Thread-safe. */
    public static final class OfNode implements AutoCloseable {
        private final StorageEngine engine;
        private final NodePersistence persistence;
        private final ReplicatedLog log;
        private final DelayedQuorum majority;

        public OfNode(StorageEngine engine) {
            this(engine, ReplicatedLog.LEASE_NANOS_MAX);
        }

        public OfNode(StorageEngine engine, long leaseNanos) {
            this.engine = engine;
            try {
                persistence = NodePersistence.open(
                        TempDirectories.temporary("late-majority"),
                        new PersistenceOptions(LOG_OPTIONS, SnapshotOptions.defaults(), 1),
                        new DiskFileStore(),
                        engine,
                        Clock.systemUTC(),
                        new SecureRandom());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            log = new ReplicatedLog(persistence.log(), LOG_OPTIONS, ShardSequenceVector.ZERO, leaseNanos);
            majority = lead(log, Integer.MAX_VALUE, entry -> {});
        }

        /** What was committed. */
        public NodePersistence persistence() {
            return persistence;
        }

        public ReplicatedLog log() {
            return log;
        }

        /** Lets the majority commit nothing until {@link #release}, which is to be called on the same thread. */
        public void hold() {
            majority.agreeing.lock();
        }

        public void release() {
            majority.agreeing.unlock();
        }

        /** The majority has another leader from here on. */
        public void depose() {
            log.stepDown(new IOException("another member leads"));
        }

        /** Whether there is a majority for everything that the node has executed. */
        public boolean knowsAll() {
            long[] executed = new long[HashSlots.SHARDS];
            Arrays.setAll(executed, engine::sequence);
            return ShardSequenceVector.of(executed).isWithin(log.sequences());
        }

        /** Ends it; the node must not be used any more, but its engine is still open. */
        @Override
        public void close() {
            majority.close();
            try {
                persistence.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
