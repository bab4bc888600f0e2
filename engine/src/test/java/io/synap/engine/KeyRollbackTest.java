package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.RollbackTwins.Step;
import io.synap.engine.kv.CollectionCursor;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.KvOperation.Condition;
import io.synap.protocol.oplog.KvOperation.Expiry;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.oplog.ValueType;
import io.synap.testoutput.TestEffort;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Random transactions on keys and sessions that roll back must leave no trace; see {@link RollbackTwins}. */
final class KeyRollbackTest {
    private static final int SHARD = shardOf(RandomKeyOperations.shardKey());
    private static final int TRANSACTIONS = TestEffort.of(300, 1_500);
    private static final List<ValueType> TYPES =
            List.of(ValueType.HASH, ValueType.LIST, ValueType.SET, ValueType.SORTED_SET);

    private final SplittableRandom random = RandomTestSeed.random();
    private long now = 1_000_000;

    @Test
    void stringsOfEverySizeAreRestored() throws IOException {
        RandomKeyOperations history = new RandomKeyOperations(random, 6, Integer.MAX_VALUE);

        assertThat(play(List.of(), () -> new Step(history.next(), history.now)))
                .contains(
                        OperationType.SET,
                        OperationType.DELETE,
                        OperationType.EXPIRE,
                        OperationType.INCREMENT,
                        OperationType.INCREMENT_FLOAT,
                        OperationType.APPEND,
                        OperationType.SET_RANGE,
                        OperationType.TAKE,
                        OperationType.ADVANCE);
    }

    @Test
    void flushesAndSwapsOfSeveralDatabasesAreUndone() throws IOException {
        RandomKeyOperations history = new RandomKeyOperations(random, 30, 60);

        assertThat(play(List.of(), () -> inAnyDatabase(new Step(history.next(), history.now))))
                .contains(OperationType.FLUSH, OperationType.SWAP_DATABASES);
    }

    /** An image needs many slices for these keys, so keys are restored in read, partly read and unread segments. */
    @Test
    void keysAreRestoredWhileImagesReadManySegments() throws IOException {
        int keys = 2_500;
        List<Step> initial = IntStream.range(0, keys)
                .mapToObj(key -> new Step(set("{t}" + key + "k".repeat(key % 23)), now))
                .toList();
        RandomKeyOperations history = new RandomKeyOperations(random, keys, 1_000);

        assertThat(play(initial, () -> new Step(history.next(), history.now))).contains(OperationType.DELETE);
    }

    @Test
    void sessionsAreRestored() throws IOException {
        RandomSessionOperations history = new RandomSessionOperations(random, 20);

        assertThat(play(List.of(), () -> new Step(history.next(), history.keys.now)))
                .contains(OperationType.ADVANCE);
    }

    @Test
    void packedAndLargeCollectionsAreRestored() throws IOException {
        RandomCollectionOperations history = new RandomCollectionOperations(new Random(random.nextLong()));
        int index = shardOf(RandomCollectionOperations.key(0));
        try (RollbackTwins twins = new RollbackTwins(random, index)) {
            Shard follower = twins.follower().shard(index);
            Supplier<Step> next = () -> new Step(collectionOperation(history, follower), now);
            for (int i = 0; i < TRANSACTIONS; i++) {
                List<Step> undone = steps(next, random.nextInt(1, 12));
                if (random.nextInt(10) == 0) {
                    undone.add(random.nextInt(undone.size()), new Step(new KvOperation.Flush(), now));
                }
                twins.rollBack(undone);
                twins.commit(steps(next, random.nextInt(1, 5)));
            }
            twins.finish();
        }
    }

    private Operation collectionOperation(RandomCollectionOperations history, Shard shard) {
        now += random.nextInt(3);
        int key = random.nextInt(RandomCollectionOperations.KEYS);
        Bytes name = Bytes.utf8(RandomCollectionOperations.key(key));
        return switch (random.nextInt(100)) {
            case 0 -> new KvOperation.Delete(name, new Condition.Always(), false, false);
            case 1 -> new KvOperation.Expire(name, now + random.nextInt(10_000), KvOperation.ExpireRule.ALWAYS);
            case 2 -> new KvOperation.Persist(name);
            case 3, 4, 5 -> new ShardControlOperation.ExpireDueItems(random.nextInt(1, 50));
            // The keys 1 and 5 are lists, and so on. The lower key of each type grows to trees.
            default -> history.next(key, TYPES.get(key % TYPES.size()), sizeOf(shard, name), now);
        };
    }

    private int sizeOf(Shard shard, Bytes name) {
        return EngineFixture.withEncoded(new KvOperation.Persist(name), operation -> {
            long entry = shard.peek(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation), now);
            return entry == 0 || KeyValueEntry.isString(entry) ? 0 : (int) CollectionCursor.size(entry, now);
        });
    }

    private static int shardOf(String key) {
        return HashSlots.shardOf(key.getBytes(StandardCharsets.UTF_8));
    }

    private static Operation set(String key) {
        return new KvOperation.Set(Bytes.utf8(key), Bytes.utf8("v"), new Expiry.None(), new Condition.Always(), false);
    }

    private Step inAnyDatabase(Step step) {
        int database = random.nextInt(3);
        return random.nextInt(20) == 0
                ? Step.swap(database, (database + random.nextInt(1, 4)) % 4, step.time())
                : step.inDatabase(database);
    }

    /** Returns the types of the operations that were undone. */
    private Set<Byte> play(List<Step> initial, Supplier<Step> next) throws IOException {
        try (RollbackTwins twins = new RollbackTwins(random, SHARD)) {
            twins.commit(initial);
            for (int i = 0; i < TRANSACTIONS; i++) {
                twins.rollBack(steps(next, random.nextInt(1, 20)));
                twins.run(steps(next, random.nextInt(1, 5)));
            }
            twins.finish();
            return twins.undoneTypes();
        }
    }

    private static List<Step> steps(Supplier<Step> next, int count) {
        return new ArrayList<>(Stream.generate(next)
                .filter(step -> step.type() != OperationType.SKIP)
                .limit(count)
                .toList());
    }
}
