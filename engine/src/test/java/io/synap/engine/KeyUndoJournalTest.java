package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.synap.engine.RollbackTwins.Step;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.CollectionCursor;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.kv.StagedCollection;
import io.synap.engine.memory.LargeValueHandle;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.CollectionOperation;
import io.synap.protocol.oplog.CollectionOperation.Item;
import io.synap.protocol.oplog.CollectionOperationWriter;
import io.synap.protocol.oplog.CollectionVerb;
import io.synap.protocol.oplog.IdempotencyLimits;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.protocol.oplog.IdempotentOperation;
import io.synap.protocol.oplog.IdempotentRequestId;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.oplog.SystemRecordOperation;
import io.synap.protocol.oplog.ValueType;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The cost of the undo journal of keys, and the effects of a rollback on readers and background tasks. */
final class KeyUndoJournalTest {
    private static final String KEY = "{t}key";
    private static final Bytes NAME = Bytes.utf8(KEY);
    private static final int SMALL_JOURNAL_BYTES = 300;

    private final EngineFixture store = new EngineFixture();
    private final Shard shard = store.shardOf(KEY);

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void aPatchOfALargeStringSavesOnlyItsRange() {
        store.set(KEY, "a".repeat(900_000));
        long digest = shard.digest();
        long allocatedBytes = store.engine.pagePool().allocatedBytes();

        shard.openJournal();
        store.apply(new KvOperation.SetRange(NAME, 500_000, Bytes.utf8("b")));
        store.apply(new KvOperation.Append(NAME, Bytes.utf8("c")));

        assertThat(shard.journalBytes()).isLessThan(SMALL_JOURNAL_BYTES);
        assertThat(store.engine.pagePool().allocatedBytes() - allocatedBytes).isLessThan(200_000);
        shard.rollBack();
        assertThat(shard.digest()).isEqualTo(digest);
    }

    @Test
    void oneWriteToALargeCollectionCopiesNoPage() {
        store.apply(addScored(0, 10_000));
        store.apply(addScored(0, 1, /* score= */ 0.5));
        long pageBytes = shard.pages().slabBytes();

        shard.openJournal();
        store.apply(addScored(0, 1, /* score= */ 0.25));

        assertThat(shard.pages().slabBytes()).isEqualTo(pageBytes);
        assertThat(shard.journalBytes()).isLessThan(SMALL_JOURNAL_BYTES);
    }

    @Test
    void deletedValuesDoNotCountAsJournalBytes() {
        store.set("{t}inline", "a".repeat(16_000));
        store.set("{t}large", "a".repeat(900_000));
        store.apply(addScored(0, 10_000));

        shard.openJournal();
        List.of("{t}inline", "{t}large", KEY).forEach(store::delete);

        assertThat(shard.journalBytes()).isLessThan(SMALL_JOURNAL_BYTES);
    }

    @Test
    void theJournalOfALoopOverAFewKeysIsBounded() {
        store.set("{t}counter", "0");
        store.set("{t}bitmap", "a".repeat(100_000));
        store.apply(addScored(0, 1_000));
        long digest = shard.digest();

        shard.openJournal();
        for (int i = 0; i < 20_000; i++) {
            store.apply(new KvOperation.Increment(Bytes.utf8("{t}counter"), 1));
            store.apply(new KvOperation.SetRange(Bytes.utf8("{t}bitmap"), i, Bytes.utf8("b")));
            store.apply(addScored(i % 2_000, i % 2_000 + 1, -i));
        }

        assertThat(shard.journalBytes()).isLessThan(1_100_000);
        shard.rollBack();
        assertThat(shard.digest()).isEqualTo(digest);
    }

    @Test
    void patchesOfManyLargeStringsDuplicateNoMoreThanTheJournalCounts() {
        int keys = 50;
        for (int i = 0; i < keys; i++) {
            store.set(KEY + i, "a".repeat(900_000));
        }
        long allocatedBytes = store.engine.pagePool().allocatedBytes();

        shard.openJournal();
        for (int i = 0; i < keys; i++) {
            store.apply(new KvOperation.SetRange(Bytes.utf8(KEY + i), 0, Bytes.utf8("b".repeat(i < 2 ? 800_000 : 1))));
        }

        assertThat(store.engine.pagePool().allocatedBytes() - allocatedBytes).isLessThan(shard.journalBytes());
    }

    @Test
    void aReaderKeepsTheLargeStringThatItReadBeforeTheRollback() {
        String value = "a".repeat(100_000);
        store.set(KEY, value);
        shard.openJournal();
        store.apply(new KvOperation.SetRange(NAME, 99_999, Bytes.utf8("bc")));

        try (LargeValueHandle handle = Objects.requireNonNull(store.withEntry(KEY, shard::retainLarge));
                Arena arena = Arena.ofConfined()) {
            shard.rollBack();

            assertThat(store.get(KEY)).isEqualTo(value);
            assertThat(handle.length()).isEqualTo(100_001);
            long end = arena.allocate(3).address();
            handle.copy(99_998, 3, end);
            assertThat(RawMemory.toArray(end, 3))
                    .asString(StandardCharsets.UTF_8)
                    .isEqualTo("abc");
        }
    }

    @Test
    void aReaderKeepsTheLargeCollectionThatItReadBeforeTheRollback() {
        store.apply(addScored(0, 1_000));
        long digest = shard.digest();
        shard.openJournal();
        store.apply(addScored(0, 1, /* score= */ -7));

        try (CollectionCursor items = Objects.requireNonNull(store.withEntry(
                KEY,
                entry -> new CollectionCursor().open(shard, entry, store.now).retain()))) {
            shard.rollBack();

            assertThat(shard.digest()).isEqualTo(digest);
            assertThat(items.seek(0)).isTrue();
            assertThat(items.score()).isEqualTo(-7);
        }
    }

    @Test
    void aRollbackRestoresTheAccessTime() {
        store.set(KEY, "a".repeat(1_000));
        Integer accessStats = store.withEntry(KEY, KeyValueEntry::accessStats);
        store.now += 3_600_000;

        shard.openJournal();
        store.apply(new KvOperation.Append(NAME, Bytes.utf8("b")));
        shard.rollBack();

        assertThat(store.withEntry(KEY, KeyValueEntry::accessStats)).isEqualTo(accessStats);
    }

    @Test
    void membersOfAnEarlierRemovedRangeAreStillFreedAfterARollback() {
        store.apply(addScored(0, 40_000));
        store.apply(removeRange(0, 36_000));
        long pageBytes = shard.pages().slabBytes();

        shard.openJournal();
        store.delete(KEY);
        store.apply(addScored(0, 1));
        shard.rollBack();
        reclaimAll();

        assertThat(shard.pages().slabBytes()).isLessThan(pageBytes / 2);
    }

    @Test
    void anAdoptedStagedCollectionIsReleasedByARollback() {
        store.set(KEY, "old");
        List<Item> items = addScored(0, 5_000).items();
        Operation replace = new CollectionOperation(
                CollectionVerb.PUT, ValueType.SORTED_SET, NAME, CollectionOperationWriter.REPLACE, 0, 0, items);

        shard.openJournal();
        try (StagedCollection staged = shard.databases().stage(0, ValueType.SORTED_SET)) {
            var _ = EngineFixture.withEncoded(replace, operation -> {
                staged.add(operation);
                return true;
            });
            staged.offerTo(() -> store.apply(replace));
        }
        shard.rollBack();
        reclaimAll();

        assertThat(store.get(KEY)).isEqualTo("old");
        assertThat(shard.pages().slabBytes()).isZero();
    }

    @Test
    void housekeepingWaitsWhileTheJournalKeepsBlocks() {
        IntStream.range(0, 4_000).forEach(key -> store.set(KEY + key, "a".repeat(1_000)));
        IntStream.range(0, 4_000).filter(key -> key % 8 != 0).forEach(key -> store.delete(KEY + key));
        long digest = shard.digest();

        shard.openJournal();
        IntStream.range(0, 250).forEach(key -> store.delete(KEY + 16 * key));
        assertThat(shard.reclaimMemory()).isFalse();
        shard.rollBack();

        assertThat(shard.reclaimMemory()).isTrue();
        reclaimAll();
        assertThat(shard.digest()).isEqualTo(digest);
    }

    @Test
    void whatCannotBeUndoneIsRefusedBeforeAnyChange() {
        long digest = shard.digest();
        shard.openJournal();

        for (Operation operation : List.of(
                new ShardControlOperation.SkipSequences(),
                new ShardControlOperation.MigrationChunk(NAME),
                new SystemRecordOperation.Put(NAME, NAME, SystemRecordOperation.ANY_VERSION))) {
            assertThatIllegalStateException()
                    .isThrownBy(() -> store.apply(shard, operation))
                    .withMessageContaining("cannot be rolled back");
        }
        assertThatIllegalStateException().isThrownBy(() -> store.engine.openImage(shard.index()));

        assertThat(shard.digest()).isEqualTo(digest);
        assertThat(shard.sequence()).isZero();
    }

    @Test
    void theSequenceForMetricsCountsATransactionOnlyAfterItsCommit() {
        store.set(KEY, "a");
        shard.openJournal();
        store.set(KEY, "b");

        assertThat(store.engine.sequenceForMetrics(shard.index())).isEqualTo(1);
        shard.commitJournal();
        assertThat(store.engine.sequenceForMetrics(shard.index())).isEqualTo(2);
    }

    @Test
    void aSessionThatExpiresInATransactionIsFreedAtTheCommit() {
        long emptyBytes = store.engine.pagePool().allocatedBytes();
        IdempotentRequestId request = new IdempotentRequestId(new IdempotencySessionId(1, 2), 1, 1, 0);
        apply(new Step(new IdempotentOperation(new ShardControlOperation.CacheReply(1, NAME), request), store.now));
        store.now += IdempotencyLimits.IDLE_MILLIS;

        shard.openJournal();
        store.advance(shard, 1);
        assertThat(shard.sessions().count()).isZero();
        assertThat(store.engine.pagePool().allocatedBytes()).isGreaterThan(emptyBytes);
        shard.commitJournal();

        assertThat(store.engine.pagePool().allocatedBytes()).isEqualTo(emptyBytes);
    }

    private void apply(Step step) {
        assertThat(step.<Boolean>withAddress(operation -> {
                    shard.apply(operation, step.time(), store.outcome, OperationResultSink.NONE);
                    return store.outcome.applied();
                }))
                .isTrue();
    }

    private void reclaimAll() {
        while (shard.reclaimMemory()) {
            Thread.onSpinWait();
        }
    }

    /** Adds the members from {@code from} up to {@code to}, with their numbers as scores. */
    private static CollectionOperation addScored(int from, int to) {
        return addScored(from, to, from);
    }

    /** Adds members whose scores count up from this score. */
    private static CollectionOperation addScored(int from, int to, double score) {
        List<Item> items = IntStream.range(from, to)
                .<Item>mapToObj(i -> new CollectionOperation.Scored(Bytes.utf8("member" + i), score + i - from))
                .toList();
        return new CollectionOperation(CollectionVerb.PUT, ValueType.SORTED_SET, NAME, 0, 0, 0, items);
    }

    private static Operation removeRange(int from, int count) {
        List<Item> range = List.of(new CollectionOperation.Range(from, count));
        return new CollectionOperation(CollectionVerb.REMOVE_RANGES, ValueType.SORTED_SET, NAME, 0, 0, 0, range);
    }
}
