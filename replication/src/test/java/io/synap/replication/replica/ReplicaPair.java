package io.synap.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.HashSlots;
import io.synap.replication.AwaitConditions;
import io.synap.replication.PersistenceOptions;
import io.synap.replication.TestNode;
import io.synap.replication.clock.PersistedClock;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.fullsync.FullSyncReceiver;
import io.synap.replication.fullsync.HashSeed;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.WalRecordBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A primary and a replica with simulated disks, whose links run in steps of the test's thread. */
final class ReplicaPair implements AutoCloseable {
    static final Path REPLICA = Path.of("/replica");
    private static final long STEP_NANOS = 2_000_000;
    static final ReplicaOfState FOLLOWING =
            new ReplicaOfState("primary:15600", "primary:15600", false, ShardSequenceVector.ZERO);

    final SimulatedFileStore primaryFiles = new SimulatedFileStore();
    final SimulatedFileStore replicaFiles = new SimulatedFileStore();
    final Random random;
    TestNode primary;
    TestNode replica;
    ReplicaRegistry replicas;
    ReplicationReceiver follower;
    private final boolean stepped;

    /** Whether the steps of a stepped pair include the primary's snapshots. */
    boolean takesSnapshots = true;

    boolean replaces;
    int level = UnsupportedVersionException.LEVEL_MIN;
    int replicaLevelMax = UnsupportedVersionException.LEVEL_MIN;
    FsyncPolicy replicaFsync = FsyncPolicy.EVERYSEC;
    String secret = "shared";
    /** How many bytes a second the replica is sent; 0 for no limit. */
    long rate;
    /** Whether the replica's data can be shown. */
    boolean shown;

    /** How far the replay of each record advances the monotonic clock. */
    long replayNanos;

    int copies;
    /** The monotonic clock. Only steps and the test advance it. */
    private final AtomicLong nanos = new AtomicLong(System.nanoTime());

    /** How far the test has advanced the time of the state. */
    final AtomicLong skippedMillis = new AtomicLong();

    private final ReplicationClocks clocks =
            new ReplicationClocks(nanos::get, () -> System.currentTimeMillis() + skippedMillis.get());
    private @Nullable ReplicationSender sender;
    private List<ReplicationMessage> greeting = List.of();

    ReplicaPair(long seed) throws IOException {
        this(seed, false);
    }

    /** @param stepped whether logs, snapshots and history files have no threads either */
    ReplicaPair(long seed, boolean stepped) throws IOException {
        this.stepped = stepped;
        random = new Random(seed);
        openPrimary(primaryFiles);
        replica = open();
        follower = follow();
    }

    void openPrimary(SimulatedFileStore files) throws IOException {
        primary = new TestNode(TestNode.DIRECTORY, files, options(FsyncPolicy.EVERYSEC, false), random.nextLong());
        replicas = new ReplicaRegistry(source(primary, 1), clocks);
    }

    void reopenPrimary(SimulatedFileStore files) throws IOException {
        cut();
        primary.close();
        openPrimary(files);
    }

    /** Instead of the primary, something answers that sends these messages. */
    void greetsWith(ReplicationMessage... messages) {
        greeting = List.of(messages);
    }

    private ReplicationStorage source(TestNode node, long seed) {
        return node.persistence().replicationStorage(seed);
    }

    private TestNode open() throws IOException {
        return new TestNode(REPLICA, replicaFiles, options(replicaFsync, true), random.nextLong());
    }

    private PersistenceOptions options(FsyncPolicy fsync, boolean follows) {
        PersistenceOptions usual = TestNode.options(fsync);
        return new PersistenceOptions(
                stepped ? usual.log().inSteps() : usual.log(), usual.snapshots(), follows ? 1 : 2, follows);
    }

    private ReplicationReceiver follow() throws IOException {
        // As a server does once its replica is connected.
        replica.persistence().snapshots().keepFallbackWhile(() -> false);
        ReplicaOfState replicaOf = ReplicaOfState.load(replicaFiles, REPLICA, FOLLOWING.primary());
        if (replaces) {
            replicaOf = replicaOf.withPrimary(FOLLOWING.primary(), true);
        }
        long seed = HashSeed.of(replicaFiles, REPLICA, random);
        return new ReplicationReceiver(
                source(replica, seed),
                new Node(),
                new ReplicaOptions(
                        new ReplicationSecret("shared"),
                        "replica",
                        new ClientPorts(3, 4),
                        Long.toString(random.nextLong()),
                        replicaOf,
                        replicaLevelMax,
                        Clock.systemUTC(),
                        random,
                        () -> {}),
                clocks,
                this::connect,
                false);
    }

    ReplicationLink connect() {
        MemoryLink[] ends = MemoryLink.pair("replica", "primary");
        if (!greeting.isEmpty()) {
            greeting.forEach(new ReplicationChannel(ends[1])::send);
            return ends[0];
        }
        byte[] nonce = new byte[32];
        random.nextBytes(nonce);
        sender = new ReplicationSender(
                source(primary, 1),
                replicas,
                new PrimaryOptions(
                        new ReplicationSecret(secret),
                        () -> rate,
                        () -> false,
                        () -> "primary",
                        () -> new ClientPorts(1, 2),
                        () -> level,
                        () -> {}),
                clocks,
                ends[1],
                nonce);
        return ends[0];
    }

    /** Runs both sides until the condition is true. */
    void runUntil(BooleanSupplier condition) {
        AwaitConditions.awaitTrue(120, () -> {
            step();
            return condition.getAsBoolean();
        });
    }

    void step() {
        long wait = follower.step();
        if (sender == null) {
            // The replica waits before it connects again.
            pass(wait);
        }
        wait = Math.min(wait, stepSender());
        pass(STEP_NANOS);
        if (!stepped) {
            LockSupport.parkNanos(Math.min(wait, 100_000));
            return;
        }
        primary.log().step();
        replica.log().step();
        if (takesSnapshots) {
            primary.persistence().snapshots().step();
        }
    }

    /** Returns the delay until its next step. */
    long stepSender() {
        ReplicationSender open = sender;
        long wait = Long.MAX_VALUE;
        try {
            wait = open == null ? wait : open.step();
            if (open != null && open.isFinished()) {
                cut();
            }
        } catch (IOException e) {
            cut();
        }
        return wait;
    }

    void pass(long elapsedNanos) {
        nanos.addAndGet(elapsedNanos);
    }

    /** The network cuts the link. */
    void cut() {
        ReplicationSender open = sender;
        sender = null;
        if (open != null) {
            try {
                open.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    boolean isSame() {
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            if (!primary.state().content(shard).equals(replica.state().content(shard))) {
                return false;
            }
        }
        return true;
    }

    void reopenReplica() throws IOException {
        follower.close();
        replica.close();
        shown = false;
        replica = open();
        follower = follow();
    }

    void reopenReplicaAfterPowerCut() throws IOException {
        cut();
        replicaFiles.cutPower();
        follower.close();
        replica.abandon();
        replicaFiles.restorePower(random);
        shown = false;
        replica = open();
        follower = follow();
    }

    @Override
    public void close() throws IOException {
        cut();
        follower.close();
        replica.close();
        primary.close();
    }

    private final class Node implements ReplicaCallbacks {
        @Override
        public void replay(WalRecordBuilder record) {
            for (int i = 0; i < record.count(); i++) {
                replica.state().replay(record.shard(i), record.sequence(i), record.time(), record.operation(i));
            }
            replica.log().append(record);
            pass(replayNanos);
        }

        @Override
        public void onAccepted(ClientPorts ports) {
            assertThat(ports).isEqualTo(new ClientPorts(1, 2));
        }

        @Override
        public void onFullSyncStarted() {
            shown = false;
            copies++;
        }

        @Override
        public void onDataConsistent() {
            FullSyncReceiver.deleteReplaced(replicaFiles, REPLICA);
            shown = true;
        }

        @Override
        public void reopen() {
            // The simulated disk can lose both names of a renamed file, which no installation of a copy survives.
            replicaFiles.cutPowerAfter(Long.MAX_VALUE);
            try {
                reopenReplica();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void onFailure(Throwable reason) {
            throw new AssertionError(reason);
        }

        @Override
        public PersistedClock timeOf(long stateMillis, long offsetMillis) {
            return new PersistedClock("boot", stateMillis, 0);
        }
    }
}
