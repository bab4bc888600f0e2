package io.synap.replication.replica;

import io.synap.engine.EngineOptions;
import io.synap.engine.Shard;
import io.synap.engine.StorageEngine;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.state.StateMachine;
import io.synap.replication.NodePersistence;
import io.synap.replication.PersistenceOptions;
import io.synap.replication.clock.PersistedClock;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.fullsync.HashSeed;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalOptions;
import io.synap.replication.log.WalPosition;
import io.synap.replication.log.WalRecordBuilder;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.replication.snapshot.SnapshotOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A server of a {@link ReplicationSimulation}: the real engine, log and replication on a simulated disk. Confined to one thread. */
final class SimulatedServer {
    enum Role {
        PRIMARY,
        REPLICA,
        LOADING
    }

    /** An operation that was executed: its sequence in the shard, and the log position after it. */
    record Written(int shard, long sequence, long position) {}

    static final Path DIRECTORY = Path.of("/data");
    private static final int VALUE_BYTES_MAX = 1 << 20;
    private static final int ADVANCED_MAX = 3;

    final String name;
    SimulatedFileStore files = new SimulatedFileStore();
    private final ReplicationSimulation world;
    private final Random random;
    private final NativeBuffer encoded = new NativeBuffer(64 << 10);
    private final WalRecordBuilder record = new WalRecordBuilder();
    /** Each lets the disk return the right bit again. */
    private final List<Runnable> misread = new ArrayList<>();

    private final OperationOutcome outcome = new OperationOutcome();
    private final List<ReplicationSender> feeds = new ArrayList<>();
    private final String configured;
    private String followed = "";
    /** What the wall clock shows beside the virtual time; it jumps. */
    private long wallMillis;

    private @Nullable StorageEngine engine;
    private @Nullable NodePersistence persistence;
    private @Nullable ReplicaRegistry replicas;
    private @Nullable ReplicationReceiver follower;
    private @Nullable ReplicationStorage fed;
    private boolean restartWanted;
    private boolean damaged;
    private boolean wiped;
    Role role = Role.LOADING;
    long pausedUntil;

    SimulatedServer(ReplicationSimulation world, String name, String configured, Random random) {
        this.world = world;
        this.name = name;
        this.configured = configured;
        this.random = random;
    }

    // --- Life ---

    boolean isUp() {
        return persistence != null;
    }

    NodePersistence persistence() {
        return Objects.requireNonNull(persistence);
    }

    StorageEngine engine() {
        return Objects.requireNonNull(engine);
    }

    ReplicaRegistry replicas() {
        return Objects.requireNonNull(replicas);
    }

    void start() throws IOException {
        ReplicaOfState replicaOf = ReplicaOfState.load(files, DIRECTORY, configured);
        long seed = HashSeed.of(files, DIRECTORY, random);
        StorageEngine state = new StorageEngine(new EngineOptions(seed, LruLfuMode.NONE, VALUE_BYTES_MAX));
        StateMachine machine =
                world.bug == PlantedBug.SNAPSHOT_WITHOUT_LEASES ? new LossySnapshotStateMachine(state) : state;
        try {
            persistence =
                    NodePersistence.open(DIRECTORY, options(!replicaOf.isPrimary()), files, machine, clock(), random);
        } catch (IOException | RuntimeException e) {
            state.close();
            throw e;
        }
        persistence().snapshots().keepFallbackWhile(this::isDisconnectedReplica);
        HashSeed.write(files, DIRECTORY, seed);
        engine = state;
        ReplicationStorage storage = persistence().replicationStorage(seed);
        fed = world.bug == PlantedBug.WRONG_BRANCH_CHECK ? MessageForger.withoutBranches(storage) : storage;
        ReplicationClocks clocks = new ReplicationClocks(world.network::nanos, this::now);
        replicas = new ReplicaRegistry(storage, clocks);
        ShardSequenceVector present = storage.sequences();
        boolean complete = present.total() > 0 && replicaOf.completeAt().isWithin(present);
        role = replicaOf.isPrimary() ? Role.PRIMARY : complete ? Role.REPLICA : Role.LOADING;
        if (!replicaOf.isPrimary()) {
            follower = new ReplicationReceiver(
                    storage,
                    new Node(),
                    new ReplicaOptions(
                            new ReplicationSecret(""),
                            name,
                            new ClientPorts(0, 0),
                            name + random.nextInt(),
                            replicaOf,
                            UnsupportedVersionException.LEVEL_MIN,
                            clock(),
                            random,
                            () -> {}),
                    clocks,
                    () -> world.connect(this, replicaOf.primary()),
                    complete);
        }
        restartWanted = false;
        followed = replicaOf.primary();
        world.note("started " + describe());
        world.checkConfirmed(this);
    }

    private PersistenceOptions options(boolean follows) {
        WalOptions log = new WalOptions(world.fsync, 64 << 10, 4 << 10, 4, 256 << 10, 48 << 10, 1000).inSteps();
        return new PersistenceOptions(log, new SnapshotOptions(96 << 10, 0, 0, 3), 1, follows);
    }

    private Clock clock() {
        return new Clock() {
            @Override
            public Instant instant() {
                return Instant.ofEpochMilli(now() + wallMillis);
            }

            @Override
            public ZoneId getZone() {
                return ZoneOffset.UTC;
            }

            @Override
            public Clock withZone(ZoneId zone) {
                throw new UnsupportedOperationException();
            }
        };
    }

    /** The time of the state. */
    long now() {
        return 1_700_000_000_000L + world.network.nanos() / 1_000_000;
    }

    void jumpClock() {
        wallMillis = random.nextInt(7_200_000) - 3_600_000L;
    }

    /** Stops as SIGTERM does. */
    void stop() throws IOException {
        release();
        try {
            persistence().close();
        } finally {
            engine().close();
            forget();
        }
    }

    /** The process ends at once. With a power cut, unsynced data is lost too. */
    void crash(boolean powerCut) {
        if (!isUp()) {
            return;
        }
        if (powerCut) {
            files.cutPower();
        } else {
            files.killProcess();
        }
        release();
        try {
            persistence().close();
        } catch (IOException | RuntimeException expected) {
            // Its files are gone.
        }
        engine().close();
        forget();
        if (powerCut) {
            files.restorePower(random);
        }
    }

    private void release() {
        misread.forEach(Runnable::run);
        misread.clear();
        world.network.cut(name);
        for (ReplicationSender sender : feeds) {
            close(sender);
        }
        feeds.clear();
        if (follower != null) {
            follower.close();
        }
    }

    private void forget() {
        persistence = null;
        engine = null;
        replicas = null;
        follower = null;
    }

    /** As the command of an administrator. */
    void follow(String primary, boolean replace) throws IOException {
        ReplicaOfState.load(files, DIRECTORY, configured)
                .withPrimary(primary, replace)
                .write(files, DIRECTORY);
        followed = primary;
        restartWanted = true;
    }

    void promote() throws IOException {
        if (follower != null) {
            follower.close();
            follower = null;
        }
        feeds.forEach(this::close);
        feeds.clear();
        persistence().promote();
        ReplicaOfState.load(files, DIRECTORY, configured).withPrimary("", false).write(files, DIRECTORY);
        followed = "";
        role = Role.PRIMARY;
    }

    /** Changes one bit of a segment or a snapshot. */
    void damage() throws IOException {
        damaged |= files.flipAny(DIRECTORY, Map.of(), random) != null;
    }

    private boolean isDisconnectedReplica() {
        return follower != null && follower.status().stage() == PrimaryStatus.Stage.CONNECTING;
    }

    /** As {@link #damage}, until the server stops. */
    void misread() throws IOException {
        WalPosition end = persistence().log().writtenFilePosition();
        // Nothing after the end of the log, because that is still written.
        Map<Path, Long> sizes = Map.of(
                WalSegmentNames.path(DIRECTORY, end.segment()),
                end.offset(),
                WalSegmentNames.path(DIRECTORY, end.segment() + 1),
                0L);
        Runnable undo = files.flipAny(DIRECTORY, sizes, random);
        if (undo != null) {
            misread.add(undo);
        }
    }

    /** Whether that server refuses it, because its history is a later one. */
    boolean hasLaterHistoryThan(SimulatedServer primary) {
        return follower != null
                && follower.status().address().equals(primary.name)
                && follower.status().problem().contains("replaced by another primary");
    }

    boolean isDamaged() {
        return damaged;
    }

    /** Its disk was replaced by an empty one. */
    void wipe() {
        damaged = false;
        wiped = true;
        files = new SimulatedFileStore();
    }

    /** Whether its disk was replaced, and it has got no copy of a server with data since. */
    boolean isWiped() {
        return wiped;
    }

    /** Whether an administrator has told it to follow that server. */
    boolean follows(SimulatedServer primary) {
        return followed.equals(primary.name);
    }

    /** Whether it receives the log of that server. */
    boolean isStreaming(SimulatedServer from) {
        return follower != null
                && follower.status().stage() == PrimaryStatus.Stage.STREAMING
                && follower.status().address().equals(from.name);
    }

    String describe() {
        return name + " " + (isUp() ? role : "down") + " " + (follower == null ? "" : follower.status()) + " "
                + (isUp() ? persistence().replicationStorage(0).sequences().total() : 0);
    }

    // --- Steps ---

    void step() throws IOException {
        if (persistence().log().failed()) {
            crash(false);
            return;
        }
        if (follower != null) {
            var _ = follower.step();
        }
        if (restartWanted) {
            stop();
            start();
            return;
        }
        feeds.removeIf(sender -> !runs(sender));
        persistence().log().step();
        if (random.nextInt(20) == 0) {
            persistence().log().requestSync();
        }
        persistence().snapshots().step();
    }

    private boolean runs(ReplicationSender sender) {
        try {
            if (!sender.isFinished()) {
                var _ = sender.step();
                return true;
            }
        } catch (IOException e) {
            // The replica connects again.
        }
        close(sender);
        return false;
    }

    private void close(ReplicationSender sender) {
        try {
            sender.close();
        } catch (IOException e) {
            // The process that opened its files has ended.
        }
    }

    /** Accepts a replica. */
    void accept(ReplicationLink link) {
        byte[] nonce = new byte[32];
        random.nextBytes(nonce);
        feeds.add(new ReplicationSender(
                Objects.requireNonNull(fed),
                replicas(),
                new PrimaryOptions(
                        new ReplicationSecret(""),
                        () -> 0,
                        () -> role != Role.PRIMARY,
                        () -> follower == null ? name : follower.replicationChain(),
                        () -> new ClientPorts(1, 2),
                        () -> 1,
                        () -> {}),
                new ReplicationClocks(world.network::nanos, this::now),
                link,
                nonce));
    }

    // --- Requests ---

    /** Executes a request as the primary does, as one record; the last thing that it wrote, or null if it changed nothing. */
    @Nullable
    Written write(Operation... operations) {
        long bytes = Stream.of(operations)
                .mapToLong(OperationCodec::encodedLengthMax)
                .sum();
        if (!persistence().log().hasCapacity(bytes + 100L)) {
            return null;
        }
        long target = encoded.ensureCapacity(bytes, 0);
        record.begin(now());
        Shard last = null;
        for (Operation each : operations) {
            int length = OperationCodec.encode(each, target);
            Shard shard = engine().shard(
                            HashSlots.shardOf(EncodedOperation.keyAddress(target), EncodedOperation.keyLength(target)));
            if (apply(shard, target)) {
                record.add(shard.index(), shard.sequence(), target, length);
                last = shard;
            }
            target += length;
        }
        return last == null
                ? null
                : new Written(last.index(), last.sequence(), persistence().log().append(record));
    }

    private boolean apply(Shard shard, long operation) {
        shard.lock();
        try {
            shard.apply(operation, now(), outcome, OperationResultSink.NONE);
            return outcome.applied();
        } finally {
            shard.unlock();
        }
    }

    /** Removes what has expired, as the primary does by itself. */
    void expire() {
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            Shard shard = engine().shard(index);
            if (shard.nextDeadline() <= now() && persistence().log().hasCapacity(100)) {
                long target = encoded.address();
                int length = OperationCodec.encode(new ShardControlOperation.ExpireDueItems(ADVANCED_MAX), target);
                if (apply(shard, target)) {
                    long done = world.bug == PlantedBug.ADVANCE_WITH_ANOTHER_LIMIT ? 1 : ADVANCED_MAX;
                    length = OperationCodec.encode(new ShardControlOperation.ExpireDueItems(done), target);
                    var _ = persistence().log().append(index, shard.sequence(), shard.time(), target, length);
                }
            }
        }
    }

    private final class Node implements ReplicaCallbacks {
        @Override
        public void replay(WalRecordBuilder record) {
            long late = world.bug == PlantedBug.CONDITION_DECIDED_AGAIN ? 2_000 : 0;
            for (int i = 0; i < record.count(); i++) {
                engine().replay(record.shard(i), record.sequence(i), record.time() + late, record.operation(i));
            }
            var _ = persistence().log().append(record);
        }

        @Override
        public void onAccepted(ClientPorts ports) {
            // Only clients need them.
        }

        @Override
        public void onFullSyncStarted() {
            role = Role.LOADING;
        }

        @Override
        public void onDataConsistent() {
            role = Role.REPLICA;
            wiped = wiped
                    && world.isWiped(Objects.requireNonNull(follower).status().address());
            world.checkConfirmed(SimulatedServer.this);
        }

        @Override
        public void reopen() {
            restartWanted = true;
            world.note(name + " has other data");
        }

        @Override
        public void onFailure(Throwable reason) {
            throw new AssertionError(name + " cannot apply what its primary has sent", reason);
        }

        @Override
        public PersistedClock timeOf(long stateMillis, long offsetMillis) {
            return new PersistedClock("boot", stateMillis, 0);
        }
    }
}
