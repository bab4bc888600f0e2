package io.synap.replication.raft;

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
import io.synap.protocol.state.ShardDigestRange;
import io.synap.replication.NodePersistence;
import io.synap.replication.PersistenceOptions;
import io.synap.replication.clock.ClusterTime;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.ReplicatedLog;
import io.synap.replication.log.ShardDigest;
import io.synap.replication.log.WalOptions;
import io.synap.replication.log.WalRecordBuilder;
import io.synap.replication.replica.ClientPorts;
import io.synap.replication.replica.UnsupportedVersionException;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.replication.snapshot.SnapshotOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/**
 * A member of an {@link RaftSimulation}: the real engine, logs and recovery on a simulated disk, and its Raft
 * state. Confined to one thread.
 */
final class SimulatedMember {
    /** What a client waits for: everything that a shard had executed when it asked. */
    record Awaited(long term, int shard, long sequence, long position, long confirmedBefore) {}

    private static final Path DIRECTORY = Path.of("/data");
    /** Nobody else, because the world carries the entries. */
    static final RaftGroupClient ALONE = new RaftGroupClient(List.of(new ClusterMember("a", "127.0.0.1:1")), null);

    private static final WalOptions LOG =
            new WalOptions(FsyncPolicy.OS, 64 << 10, 4 << 10, 4, 256 << 10, 48 << 10, 1_000).inSteps();

    final String name;
    // The persistent state. The Raft log is always durable. A leader's first entry is empty.
    final ModelLog<byte[]> entries = new ModelLog<>(0, 0);
    long term;

    // The state of the process.
    boolean leads;
    int applied;
    final List<Awaited> waiting = new ArrayList<>();

    private final RaftSimulation world;
    private final Random random;
    private final SimulatedFileStore files = new SimulatedFileStore();
    private final NativeBuffer encoded = new NativeBuffer(64 << 10);
    private final OperationOutcome outcome = new OperationOutcome();
    private final long[] executed = new long[HashSlots.SHARDS];
    private final long[] positions = new long[HashSlots.SHARDS];
    private @Nullable StorageEngine engine;
    private @Nullable NodePersistence persistence;
    private @Nullable ReplicatedLog log;
    private @Nullable RaftStateMachine state;
    /** The term in which it may write; 0 if it may not. */
    long serves;

    int compared;
    /** The shards that were not like the leader's. */
    final Set<Integer> different = new HashSet<>();

    boolean restartWanted;
    /** Whether it does not lead any more, or an entry was refused, and it has not heard of that yet. */
    boolean steppedDown;

    SimulatedMember(RaftSimulation world, String name, Random random) {
        this.world = world;
        this.name = name;
        this.random = random;
    }

    StorageEngine engine() {
        return Objects.requireNonNull(engine);
    }

    ReplicatedLog log() {
        return Objects.requireNonNull(log);
    }

    private NodePersistence persistence() {
        return Objects.requireNonNull(persistence);
    }

    boolean isUp() {
        return log != null;
    }

    // --- Life ---

    void start() throws IOException {
        StorageEngine loaded = new StorageEngine(new EngineOptions(1, LruLfuMode.NONE, 1 << 20));
        engine = loaded;
        persistence = NodePersistence.open(
                DIRECTORY,
                new PersistenceOptions(LOG, new SnapshotOptions(96 << 10, 0, 0, 3), 1, true),
                files,
                loaded,
                Clock.systemUTC(),
                random);
        ReplicatedLog agreed = new ReplicatedLog(persistence().log(), LOG, sequences(), 0);
        log = agreed;
        persistence().snapshots().setCommitCheck(shown -> shown.isWithin(agreed.sequences()));
        agreed.onStepDown(reason -> {
            serves = 0;
            restartWanted = true;
        });
        agreed.onDigest(this::compare);
        state = new RaftStateMachine(
                ALONE,
                agreed,
                files,
                DIRECTORY,
                this::replay,
                new NoOpRoleListener(),
                new MembershipRpcHandler(
                        new NoOpRoleListener(),
                        appliedIndex -> memberStatus(appliedIndex, agreed),
                        new UnsupportedVersionLogger(ClusterScheduler.system())),
                () -> {});
        AppliedIndex appliedIndex = AppliedIndex.read(files, DIRECTORY);
        applied = appliedIndex == null ? 0 : Math.toIntExact(appliedIndex.index());
        entries.restartAt(applied);
        leads = false;
        serves = 0;
        restartWanted = false;
        steppedDown = false;
        Arrays.fill(positions, 0);
        world.note(name + " starts after entry " + applied);
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            world.committed(shard, loaded.sequence(shard), loaded.shard(shard).digest());
        }
    }

    private ShardSequenceVector sequences() {
        Arrays.setAll(executed, engine()::sequence);
        return ShardSequenceVector.of(executed);
    }

    /** Ends the process: cleanly, by a crash, or by a power cut. */
    void stop(int how) throws IOException {
        world.note(name + " stops " + how);
        if (how == 1) {
            files.killProcess();
        } else if (how == 2) {
            files.cutPower();
        }
        waiting.clear();
        log().close();
        try {
            persistence().close();
        } catch (IOException | RuntimeException e) {
            if (how == 0) {
                throw e;
            }
        }
        engine().close();
        log = null;
        leads = false;
        serves = 0;
        if (how == 2) {
            files.restorePower(random);
        }
    }

    void step() throws IOException {
        persistence().log().step();
        if (sequences().isWithin(log().sequences())) {
            // Otherwise it would wait for the majority, which needs this thread.
            persistence().snapshots().step();
        }
        if (random.nextInt(30) == 0) {
            var _ = Objects.requireNonNull(state).checkpoint();
        }
        if (steppedDown && random.nextInt(100) == 0) {
            log().stepDown(new IllegalStateException("another member may lead"));
        }
    }

    // --- Raft ---

    /** Gives the next entry that was committed to the member. */
    void apply() {
        applied++;
        ModelLog.Entry<byte[]> entry = entries.get(applied);
        byte[] content = entry.content();
        if (content.length == 0) {
            if (leads && entry.term() == term && serves == 0 && !restartWanted) {
                // As ClusterMemberRuntime does, once everything before was applied.
                serves = term;
                log().becomeLeader(term, proposed -> world.propose(this, proposed));
            }
            return;
        }
        RaftStateMachine machine = Objects.requireNonNull(state);
        var _ = machine.applyTransaction(transaction(machine, entry.term(), applied, content));
    }

    /** What a member without ports says about itself. */
    static MemberStatus memberStatus(@Nullable AppliedIndex appliedIndex, ReplicatedLog log) {
        return new MemberStatus(
                new ClientPorts(0, 0),
                AdvertisedAddress.UNSET,
                "",
                0,
                false,
                new ClusterTime(0, 0, 0),
                appliedIndex,
                log.sequences(),
                new MemberCapabilities("1", UnsupportedVersionException.LEVEL_MIN, 1, Map.of()),
                OptionalLong.empty(),
                false,
                OptionalLong.empty());
    }

    /** An entry as Ratis gives it to a member. */
    static TransactionContext transaction(RaftStateMachine machine, long term, long index, byte[] content) {
        return TransactionContext.newBuilder()
                .setStateMachine(machine)
                .setLogEntry(LogEntryProto.newBuilder()
                        .setTerm(term)
                        .setIndex(index)
                        .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                                .setLogData(UnsafeByteOperations.unsafeWrap(content)))
                        .build())
                .build();
    }

    private void replay(WalRecordBuilder record) {
        for (int i = 0; i < record.count(); i++) {
            engine().replay(record.shard(i), record.sequence(i), record.time(), record.operation(i));
            world.committed(
                    record.shard(i),
                    record.sequence(i),
                    engine().shard(record.shard(i)).digest());
        }
        var _ = log().appendReplayed(record);
    }

    // --- Comparisons ---

    /** Lets the other members compare a shard with that of this leader. */
    void check(int index, ShardDigestRange range) {
        if (serves != 0 && isUp() && log().hasCapacity(ShardDigest.BYTES)) {
            Shard shard = engine().shard(index);
            log().append(new ShardDigest(index, shard.sequence(), range, shard.digest(range), shard.time()));
        }
    }

    private void compare(ShardDigest digest) {
        Shard shard = engine().shard(digest.shard());
        if (shard.sequence() != digest.sequence()) {
            throw new AssertionError(name + " compares another state");
        }
        compared++;
        if (shard.digest(digest.range()) != digest.digest()) {
            different.add(digest.shard());
        }
    }

    // --- Clients ---

    void write(Operation operation) {
        long target = encoded.ensureCapacity(OperationCodec.encodedLengthMax(operation), 0);
        int length = OperationCodec.encode(operation, target);
        if (serves == 0 || !isUp() || !log().hasCapacity(length + 100L)) {
            return;
        }
        int index = HashSlots.shardOf(EncodedOperation.keyAddress(target), EncodedOperation.keyLength(target));
        Shard shard = engine().shard(index);
        shard.lock();
        try {
            shard.apply(target, world.now(), outcome, OperationResultSink.NONE);
            if (outcome.applied()) {
                long sequence = shard.sequence() + world.errorOfSequence();
                positions[index] = log().append(index, sequence, shard.time(), target, length);
                world.executed(serves, index, shard.sequence(), shard.digest());
                waiting.add(new Awaited(serves, index, shard.sequence(), positions[index], 0));
            }
        } finally {
            shard.unlock();
        }
    }

    void read(int shard) {
        if (serves != 0 && isUp() && log().hasCapacity(100)) {
            long sequence = engine().sequence(shard);
            long position = Math.max(positions[shard], log().readBarrier());
            waiting.add(new Awaited(serves, shard, sequence, position, world.confirmed(shard)));
        }
    }
}
