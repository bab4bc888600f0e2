package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.kv.CollectionCursor;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.kv.LruLfuMode;
import io.synap.engine.kv.StagedCollection;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.CollectionOperation;
import io.synap.protocol.oplog.CollectionOperation.Field;
import io.synap.protocol.oplog.CollectionOperation.Item;
import io.synap.protocol.oplog.CollectionOperation.Member;
import io.synap.protocol.oplog.CollectionOperationWriter;
import io.synap.protocol.oplog.CollectionVerb;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.ValueType;
import io.synap.protocol.resp.RespText;
import io.synap.protocol.state.ShardDigestRange;
import io.synap.protocol.state.ShardImage;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the encodings and memory use of collections, and the incremental processing of large collections. */
class CollectionTest {
    private static final String KEY = "{k}";

    private final EngineFixture store = new EngineFixture();
    private final NativeBuffer texts = new NativeBuffer(0);
    private final Shard shard = store.shardOf(KEY);
    private final CollectionOperationWriter out = new CollectionOperationWriter();

    @AfterEach
    void close() {
        store.close();
    }

    private static Operation operation(
            CollectionVerb verb, ValueType type, String key, int from, int to, IntFunction<Item> item) {
        int options = type == ValueType.HASH ? CollectionOperationWriter.WITH_DEADLINES : 0;
        return new CollectionOperation(
                verb,
                type,
                Bytes.utf8(key),
                verb == CollectionVerb.PUT ? options : 0,
                0,
                0,
                IntStream.range(from, to).mapToObj(item).toList());
    }

    private OperationOutcome put(ValueType type, String key, int from, int to, IntFunction<Item> item) {
        return store.apply(operation(CollectionVerb.PUT, type, key, from, to, item));
    }

    private static Item member(Object text) {
        return new Member(Bytes.utf8(text.toString()));
    }

    private static Item field(int number, long deadline) {
        return new Field(Bytes.utf8("field" + number), Bytes.utf8("value"), deadline);
    }

    private static Item scored(int number) {
        return new CollectionOperation.Scored(Bytes.utf8("member" + number), number);
    }

    private long entry(String key) {
        return Objects.requireNonNull(store.withEntry(key, entry -> entry));
    }

    private CollectionCursor items(String key) {
        return new CollectionCursor().open(shard, entry(key), store.now);
    }

    private int tidy() {
        int steps = 0;
        while (shard.reclaimMemory()) {
            steps++;
        }
        return steps;
    }

    @Test
    void compactEncodingIsUsedUpToRedisThresholds() {
        record Border(ValueType type, int items, IntFunction<Item> item, String small, String large) {}
        for (Border each : List.of(
                new Border(ValueType.HASH, 512, i -> field(i, 0), "listpack", "hashtable"),
                new Border(ValueType.SET, 512, CollectionTest::member, "intset", "hashtable"),
                new Border(ValueType.SET, 128, i -> member("m" + i), "listpack", "hashtable"),
                new Border(ValueType.SORTED_SET, 128, CollectionTest::scored, "listpack", "skiplist"),
                new Border(ValueType.LIST, 512, CollectionTest::member, "listpack", "quicklist"))) {
            put(each.type, KEY, 0, each.items, each.item);
            assertThat(CollectionCursor.redisEncodingName(entry(KEY))).isEqualTo(each.small);
            put(each.type, KEY, each.items, each.items + 1, each.item);
            assertThat(CollectionCursor.redisEncodingName(entry(KEY))).isEqualTo(each.large);
            store.delete(KEY);
        }
    }

    @Test
    void hashBuiltOutsideTheKeyspaceAndSwappedInEqualsTheHashRebuiltFromTheLog() {
        record Case(IntFunction<Item> item, int count, boolean isAdopted) {}
        for (Case each : List.of(
                new Case(i -> field(i, i == 7 ? store.now + 1 : 0), 5_000, true),
                new Case(i -> field(i, i == 7 ? store.now : 0), 5_000, false),
                new Case(i -> new Field(Bytes.utf8("f" + i % 4_999), Bytes.utf8("v" + i), 0), 5_000, false),
                new Case(i -> field(i, 0), 512, false))) {
            int options = CollectionOperationWriter.WITH_DEADLINES | CollectionOperationWriter.REPLACE;
            List<Item> items =
                    IntStream.range(0, each.count).mapToObj(each.item).toList();
            Operation replace =
                    new CollectionOperation(CollectionVerb.PUT, ValueType.HASH, Bytes.utf8(KEY), options, 0, 0, items);
            try (EngineFixture executed = new EngineFixture();
                    EngineFixture replayed = new EngineFixture()) {
                Shard own = executed.shardOf(KEY);
                try (StagedCollection staged = own.databases().stage(0, ValueType.HASH)) {
                    var _ = EngineFixture.withEncoded(replace, piece -> {
                        staged.add(piece);
                        return true;
                    });
                    long stagedBytes = own.pages().slabBytes();
                    staged.offerTo(() -> executed.apply(replace));
                    assertThat(!each.isAdopted || own.pages().slabBytes() == stagedBytes)
                            .isTrue();
                }
                replayed.apply(replace);
                assertThat(own.digest()).isEqualTo(replayed.shardOf(KEY).digest());
                assertThat(own.usedBytes()).isEqualTo(replayed.shardOf(KEY).usedBytes());
            }
        }
    }

    @Test
    void compactEncodingAddsAtMostTwoBytesPerItem() {
        put(ValueType.HASH, "hash", 0, 10, i -> field(i, 0));
        put(ValueType.SET, "set", 8000, 8010, CollectionTest::member);
        put(ValueType.SORTED_SET, "sorted", 0, 10, CollectionTest::scored);

        assertThat(KeyValueEntry.valueLength(entry("hash"))).isEqualTo(2 + 10 * ("field0value".length() + 2));
        assertThat(KeyValueEntry.valueLength(entry("set"))).isEqualTo(2 + 10 * 2);
        assertThat(KeyValueEntry.valueLength(entry("sorted"))).isEqualTo(2 + 10 * ("member0".length() + 2));
    }

    @Test
    void stringCommandsOnAListFailWithWrongTypeButSetCommandOverwritesIt() {
        put(ValueType.LIST, KEY, 0, 1000, CollectionTest::member);
        Bytes key = Bytes.utf8(KEY);
        Bytes one = Bytes.utf8("1");
        for (Operation each : List.of(
                new KvOperation.Increment(key, 1),
                new KvOperation.IncrementFloat(key, one),
                new KvOperation.Append(key, one),
                new KvOperation.SetRange(key, 0, Bytes.EMPTY),
                new KvOperation.AcquireTokens(key, 1, 10),
                new KvOperation.Set(key, one, EngineFixture.NO_EXPIRY, EngineFixture.ALWAYS, true),
                new KvOperation.Delete(key, EngineFixture.ALWAYS, false, true))) {
            assertThat(store.apply(each).rejection()).as("%s", each).isEqualTo(ErrorCode.WRONG_TYPE);
        }

        store.set(KEY, "text");
        tidy();

        assertThat(store.get(KEY)).isEqualTo("text");
        assertThat(put(ValueType.LIST, KEY, 0, 1, CollectionTest::member).rejection())
                .isEqualTo(ErrorCode.WRONG_TYPE);
        assertThat(shard.pages().slabBytes()).isZero();
    }

    @Test
    void listPushAddsNothingIfOneElementExceedsTheValueSizeLimit() {
        assertThat(put(ValueType.LIST, KEY, 0, 2, i -> member("x".repeat(1 << 20)))
                        .number())
                .isEqualTo(2);

        OperationOutcome outcome = put(ValueType.LIST, KEY, 0, 2, i -> member("x".repeat((1 << 20) + i)));

        assertThat(outcome.rejection()).isEqualTo(ErrorCode.VALUE_TOO_LARGE);
        assertThat(items(KEY).size()).isEqualTo(2);
    }

    @Test
    void onlyThePushThatCreatesAListWakesBlockedClients() {
        List<String> ready = new ArrayList<>();
        store.engine.setReadinessListener(
                (index, kind, name) -> ready.add(kind + " " + new String(name, StandardCharsets.UTF_8)));

        put(ValueType.LIST, "list", 0, 1, CollectionTest::member);
        put(ValueType.LIST, "list", 0, 1, CollectionTest::member);
        put(ValueType.SET, "set", 0, 1, CollectionTest::member);

        assertThat(ready).containsExactly(DataTypeStore.Kind.KEY + " list");
    }

    @Test
    void expiredHashFieldsAreHiddenImmediatelyAndRemovedIncrementally() {
        long start = store.now;
        put(ValueType.HASH, KEY, 0, 1000, i -> field(i, start + (i < 250 ? 10 : 20)));
        long bytes = shard.usedBytes();
        store.now = start + 10;

        assertThat(items(KEY).size()).isEqualTo(750);
        assertThat(LongStream.range(0, 4)
                        .map(step -> store.advance(shard, 100).number())
                        .toArray())
                .containsExactly(100, 100, 50, 0);
        assertThat(shard.usedBytes()).isLessThan(bytes);
        assertThat(shard.nextDeadline()).isEqualTo(start + 20);

        store.now = start + 20;
        assertThat(store.deadline(KEY)).isNull();
        assertThat(store.advance(shard, 100).number()).isEqualTo(1);
        assertThat(shard.usedBytes()).isZero();
    }

    @Test
    void scanOfAChangingSetReturnsEveryMemberThatWasPresentThroughout() {
        put(ValueType.SET, KEY, 0, 3000, CollectionTest::member);
        Set<Long> seen = new HashSet<>();
        long cursor = 0;
        int round = 0;
        do {
            CollectionCursor items = items(KEY);
            cursor = items.scan(cursor, 100, () -> seen.add(RespText.toLong(items.member(), items.memberLength())));
            assertThat(cursor).isBetween(0L, 1L << 52);
            CollectionVerb verb = round++ % 2 == 0 ? CollectionVerb.PUT : CollectionVerb.REMOVE;
            store.apply(operation(verb, ValueType.SET, KEY, 1000, 3000, CollectionTest::member));
        } while (cursor != 0);

        assertThat(round).isGreaterThan(5);
        assertThat(seen).containsAll(LongStream.range(0, 1000).boxed().toList());
    }

    @Test
    void sampledChecksumsDetectOneDifferingItemInALargeList() {
        try (EngineFixture other = new EngineFixture()) {
            put(ValueType.LIST, KEY, 0, 2000, i -> member("x".repeat(400)));
            other.apply(operation(
                    CollectionVerb.PUT,
                    ValueType.LIST,
                    KEY,
                    0,
                    2000,
                    i -> member((i == 1999 ? "y" : "x").repeat(400))));

            assertThat(LongStream.range(0, 8).mapToObj(round -> new ShardDigestRange(1, 1, round)))
                    .filteredOn(
                            range -> shard.digest(range) != other.shardOf(KEY).digest(range))
                    .hasSize(1);
        }
    }

    /** Work is counted in steps and bytes, not in time. {@code -Dsynap.members=10000000} runs it with ten million. */
    @Test
    void largeSortedSetIsSnapshottedTrimmedAndFreedIncrementally() throws IOException {
        int members = Integer.getInteger("synap.members", 100_000);
        fill(members);
        long digest = shard.digest();
        long physical = shard.pages().slabBytes();
        assertThat(shard.usedBytes()).isBetween(physical * 3 / 4, physical * 3 / 2);

        try (ShardImage image = store.engine.openImage(shard.index());
                StorageEngine copy = new StorageEngine(new EngineOptions(7, LruLfuMode.NONE, 1 << 20))) {
            Item most = new CollectionOperation.Range(10, members - 3000L);
            OperationOutcome trimmed =
                    store.apply(operation(CollectionVerb.REMOVE_RANGES, ValueType.SORTED_SET, KEY, 0, 1, i -> most));
            assertThat(trimmed.itemNumber(CollectionOperationWriter.SIZE)).isEqualTo(3000);
            // With the image, each page that had been changed would be a copy.
            assertThat(shard.pages().slabBytes() - physical).isLessThan(200_000);
            assertThat(tidy()).isGreaterThan(members / 200);

            ShardImage.Sink sink = (address, length) -> {
                assertThat(length).isLessThan(100_000);
                copy.restoreItems(shard.index(), address, length);
            };
            while (image.next(sink)) {}
            Shard restored = copy.shard(shard.index());
            assertThat(restored.digest()).isEqualTo(digest);

            long before = restored.pages().slabBytes();
            store.apply(restored, new KvOperation.Delete(Bytes.utf8(KEY), EngineFixture.ALWAYS, false, false));
            assertThat(restored.usedBytes()).isZero();
            assertThat(restored.pages().slabBytes()).isEqualTo(before);
            while (restored.reclaimMemory()) {}
            assertThat(restored.pages().slabBytes()).isZero();
        }
        tidy();
        assertThat(items(KEY).size()).isEqualTo(3000);
        assertThat(shard.pages().slabBytes()).isLessThan(800_000);
    }

    @Test
    void trimmingMostOfASortedSetFreesItsMemory() {
        fill(20_000);

        store.apply(operation(
                CollectionVerb.REMOVE_RANGES,
                ValueType.SORTED_SET,
                KEY,
                0,
                1,
                i -> new CollectionOperation.Range(0, 19_990)));

        assertThat(tidy()).isLessThan(20);
        assertThat(shard.pages().slabBytes()).isLessThan(200_000);
    }

    private void fill(int members) {

        long key = texts.address();
        long text = RespText.putAscii(key, KEY);
        RawMemory.putByte(text, (byte) 'm');
        for (int from = 0; from < members; from += 1000) {
            out.beginPut(ValueType.SORTED_SET, key, KEY.length(), 0);
            for (int i = from; i < from + 1000; i++) {
                out.member(text, (int) (RespText.putLong(text + 1, i) - text)).score((double) (i * 7919L % members));
            }
            assertThat(store.applyEncoded(shard, out.end()).number()).isEqualTo(1000);
        }
    }
}
