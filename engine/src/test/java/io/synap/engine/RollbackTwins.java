package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.KeySpace;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.KvOperation.Condition;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.OperationWriter;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.state.ShardImage;
import io.synap.protocol.tiering.HistoryFileStore;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.ref.Reference;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Two engines that get the same operations on one shard. The leader also gets transactions that roll back, while its images
 * are being read. Its follower never sees those, so every difference between the two is a fault of the undo journal.
 */
public final class RollbackTwins implements AutoCloseable {
    /** An encoded operation with the time at which it is applied. */
    public record Step(Bytes encoded, long time) {
        public Step(Operation operation, long time) {
            this(EngineFixture.withEncoded(operation, KeyDeterminismTest::encoded), time);
        }

        /** Copies the operation at an address. It is for the types that have no {@link Operation}. */
        public static Step ofEncoded(long operation, long time) {
            return new Step(KeyDeterminismTest.encoded(operation), time);
        }

        public static Step swap(int database, int other, long time) {
            OperationWriter writer = new OperationWriter();
            long operation = writer.begin(OperationType.SWAP_DATABASES, OperationFlags.HAS_ARGUMENT, 0, 0, 0, other)
                    .end();
            try {
                return ofEncoded(operation, time).inDatabase(database);
            } finally {
                Reference.reachabilityFence(writer);
            }
        }

        public Step inDatabase(int database) {
            return withAddress(address -> {
                EncodedOperation.setDatabase(address, database);
                return ofEncoded(address, time);
            });
        }

        public Operation operation() {
            return withAddress(OperationCodec::decode);
        }

        public byte type() {
            return withAddress(EncodedOperation::type);
        }

        /** Passes the address of a temporary copy of the operation. */
        public <T> T withAddress(LongFunction<T> function) {
            try (Arena arena = Arena.ofConfined()) {
                long address = arena.allocate(encoded.length()).address();
                RawMemory.copy(encoded.toArray(), 0, address, encoded.length());
                return function.apply(address);
            }
        }

        @Override
        public String toString() {
            return withAddress(address -> "type %d on %s in database %d at %d"
                    .formatted(type(), nameOf(address), EncodedOperation.database(address), time));
        }
    }

    private static final int IMAGES_MAX = 3;

    /** A time at which every session and every timer is due. */
    private static final long FAR_FUTURE = 1L << 42;

    private record State(
            long digest,
            long usedBytes,
            long keys,
            long expiringKeys,
            long expiringBytes,
            long sequence,
            long nextDeadline) {
        static State of(Shard shard) {
            return new State(
                    shard.digest(),
                    shard.usedBytes(),
                    shard.keyCount(),
                    shard.databases().expiringKeyCount(),
                    shard.databases().evictableBytes(EvictionPolicy.VOLATILE_TTL),
                    shard.sequence(),
                    shard.nextDeadline());
        }
    }

    /** An open image, and the state that it must restore. */
    private record Reading(ShardImage image, ByteArrayOutputStream bytes, State state) {}

    private final SplittableRandom random;
    private final int index;
    private final StorageEngine leader;
    private final StorageEngine follower;
    private final List<Reading> readings = new ArrayList<>();
    private final Set<Byte> undoneTypes = new HashSet<>();

    /** The operations that delete what the committed steps may have created, in any of {@link #usedDatabases}. */
    private final Set<Operation> deletions = new LinkedHashSet<>();

    private final BitSet usedDatabases = new BitSet();
    private final long emptyBytes;
    private @Nullable HistoryFileStore leaderStore;

    /** @param index the shard that gets the operations */
    public RollbackTwins(SplittableRandom random, int index) {
        this.random = random;
        this.index = index;
        this.leader = newEngine();
        this.follower = newEngine();
        this.emptyBytes = bytesOutsideKeySlabs();
    }

    private StorageEngine newEngine() {
        return new StorageEngine(new EngineOptions(random.nextLong(), LruLfuMode.LRU, 1 << 20));
    }

    /** Lets both engines seal events. The leader's images are restored with its store. */
    public void useHistoryFileStores(HistoryFileStore ofLeader, HistoryFileStore ofFollower) {
        leaderStore = ofLeader;
        leader.useHistoryFileStore(ofLeader);
        follower.useHistoryFileStore(ofFollower);
    }

    public StorageEngine leader() {
        return leader;
    }

    public StorageEngine follower() {
        return follower;
    }

    /** The types of the operations that have changed the state before a rollback. */
    public Set<Byte> undoneTypes() {
        return undoneTypes;
    }

    /** Rolls the steps back after each of them in turn, and then applies them to both engines, with or without a journal. */
    public void run(List<Step> steps) throws IOException {
        for (int count = 1; count <= steps.size(); count++) {
            rollBack(steps.subList(0, count));
        }
        commit(steps);
    }

    /** Applies the steps to the leader alone, and undoes them. */
    public void rollBack(List<Step> steps) throws IOException {
        Shard shard = leader.shard(index);
        State before = State.of(shard);
        long time = shard.time();
        shard.openJournal();
        for (Step step : steps) {
            if (apply(shard, step).applied()) {
                undoneTypes.add(step.type());
            }
        }
        shard.rollBack();
        assertThat(State.of(shard)).as("after the rollback of %s", steps).isEqualTo(before);
        assertThat(shard.time()).isEqualTo(time);
        doBackgroundWork();
    }

    /** Applies the steps to both engines, which must give the same outcomes. */
    public void commit(List<Step> steps) throws IOException {
        commit(steps, random.nextBoolean());
    }

    /** Like {@link #commit(List)}; the leader opens a journal only if {@code usesJournal} is set. */
    public void commit(List<Step> steps, boolean usesJournal) throws IOException {
        Shard shard = leader.shard(index);
        if (usesJournal) {
            shard.openJournal();
        }
        for (Step step : steps) {
            var _ = step.withAddress(this::planDeletion);
            assertThat(describe(apply(shard, step)))
                    .as("the outcome of %s", step)
                    .isEqualTo(describe(apply(follower.shard(index), step)));
        }
        if (usesJournal) {
            shard.commitJournal();
        }
        assertThat(State.of(shard)).as("after the commit of %s", steps).isEqualTo(State.of(follower.shard(index)));
        doBackgroundWork();
    }

    /** Reads the open images to their end. */
    public void finishImages() throws IOException {
        while (!readings.isEmpty()) {
            readSome(readings.getFirst());
        }
    }

    /**
     * Reads the open images to their end, deletes all data, and checks that the leader has no native memory left. It
     * deletes by name, because a reset frees whole slabs, including leaked blocks. A committed FLUSH does that too.
     */
    public void finish() throws IOException {
        finishImages();
        Shard shard = leader.shard(index);
        Step expiry = new Step(new ShardControlOperation.ExpireDueItems(1_000), FAR_FUTURE);
        for (int database : usedDatabases.stream().toArray()) {
            deletions.forEach(deletion -> apply(shard, new Step(deletion, FAR_FUTURE).inDatabase(database)));
            while (apply(shard, expiry.inDatabase(database)).applied() || shard.reclaimMemory()) {
                Thread.onSpinWait();
            }
        }
        assertThat(shard.keyCount()).as("keys").isZero();
        assertThat(shard.databases().sum(KeySpace::entryAndValueSlabBytes))
                .as("the native memory of keys")
                .isZero();
        assertThat(leader.retainedBytes()).as("retained large values").isZero();
        assertThat(bytesOutsideKeySlabs())
                .as("the native memory of the other families")
                .isEqualTo(emptyBytes);
    }

    /** The allocated pages without those of the key slabs, where the hash table of each database has a segment. */
    private long bytesOutsideKeySlabs() {
        return leader.pagePool().allocatedBytes()
                - leader.shard(index).databases().slabBytes();
    }

    /** Returns whether the operation has added a deletion. */
    private boolean planDeletion(long operation) {
        byte type = EncodedOperation.type(operation);
        Bytes name = nameOf(operation);
        usedDatabases.set(EncodedOperation.database(operation));
        if (type == OperationType.SWAP_DATABASES) {
            usedDatabases.set((int) EncodedOperation.argument(operation));
            return false;
        }
        if (OperationType.isKeyOperation(type)) {
            return deletions.add(new KvOperation.Delete(name, new Condition.Always(), false, false));
        }
        return OperationType.isQueueOperation(type)
                ? deletions.add(new QueueOperation.Delete(name))
                : OperationType.isStreamType(type) && deletions.add(new StreamOperation.Delete(name));
    }

    private static Bytes nameOf(long operation) {
        return Bytes.of(
                RawMemory.toArray(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation)));
    }

    private static OperationOutcome apply(Shard shard, Step step) {
        return step.withAddress(address -> {
            OperationOutcome outcome = new OperationOutcome();
            shard.apply(address, step.time(), outcome, OperationResultSink.NONE);
            return outcome;
        });
    }

    private static List<String> describe(OperationOutcome outcome) {
        List<String> parts = new ArrayList<>();
        parts.add(outcome.applied() + " " + outcome.rejection() + " " + outcome.number() + " " + outcome.version());
        for (int item = 0; item < outcome.count(); item++) {
            parts.add(outcome.itemError(item) + " " + outcome.itemNumber(item));
        }
        return parts;
    }

    /** Does what other threads do between two transactions: they open and read images, and reclaim memory. */
    private void doBackgroundWork() throws IOException {
        if (random.nextInt(40) == 0 && readings.size() < IMAGES_MAX) {
            readings.add(
                    new Reading(leader.openImage(index), new ByteArrayOutputStream(), State.of(leader.shard(index))));
        }
        if (random.nextInt(10) == 0 && !readings.isEmpty()) {
            readSome(readings.get(random.nextInt(readings.size())));
        }
        if (random.nextBoolean()) {
            var _ = leader.shard(index).reclaimMemory();
        }
    }

    private void readSome(Reading reading) throws IOException {
        if (reading.image().next((address, length) -> KeyDeterminismTest.append(reading.bytes(), address, length))) {
            return;
        }
        readings.remove(reading);
        try (var _ = reading.image();
                StorageEngine restored = newEngine()) {
            if (leaderStore != null) {
                restored.useHistoryFileStore(leaderStore);
            }
            KeyDeterminismTest.restore(restored, index, reading.bytes(), reading.image());
            assertThat(State.of(restored.shard(index))).as("a restored image").isEqualTo(reading.state());
            restored.shard(index).reset();
        }
    }

    @Override
    public void close() {
        readings.forEach(reading -> reading.image().close());
        leader.close();
        follower.close();
    }
}
