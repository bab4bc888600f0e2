package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.HashTableSegment;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.state.ShardImage;
import io.synap.protocol.state.ShardImageOverrunException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests copy-on-write shard images (snapshots) under worst-case concurrent writes. */
final class CopyOnWriteShardImageTest {
    private static final EngineOptions OPTIONS = new EngineOptions(3, LruLfuMode.NONE, 1 << 20);

    @Test
    void snapshotInProgressStillContainsKeysDeletedByFlushdb() throws IOException {
        try (EngineFixture store = new EngineFixture(OPTIONS);
                EngineFixture copy = new EngineFixture(OPTIONS)) {
            Shard shard = filled(store);
            long digest = shard.digest();
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            try (ShardImage image = store.engine.openImage(shard.index())) {
                assertThat(next(image, bytes)).isTrue();
                store.apply(shard, new KvOperation.Flush());
                filled(store);
                store.apply(shard, new KvOperation.Flush());
                while (next(image, bytes)) {
                    store.set("{k}meanwhile", "v");
                }
                KeyDeterminismTest.restore(copy.engine, shard.index(), bytes, image);
            }
            assertThat(copy.engine.shard(shard.index()).digest()).isEqualTo(digest);
            assertThat(copy.engine.sequence(shard.index())).isEqualTo(3_000);
        }
    }

    @Test
    void flushdbFreesNoMemoryUntilTheRunningSnapshotCloses() throws IOException {
        try (EngineFixture store = new EngineFixture(OPTIONS)) {
            Shard shard = store.shardOf("{k}");
            long empty = shard.databases().slabBytes();
            filled(store);
            long full = shard.databases().slabBytes();
            try (ShardImage image = store.engine.openImage(shard.index())) {
                assertThat(next(image, new ByteArrayOutputStream())).isTrue();
                store.apply(shard, new KvOperation.Flush());
                tidy(shard);
                assertThat(shard.databases().slabBytes()).isGreaterThanOrEqualTo(full);
            }
            tidy(shard);
            assertThat(shard.databases().slabBytes()).isEqualTo(empty);
        }
    }

    @Test
    void flushdbAbortsRunningSnapshotIfKeepingTheOldDataWouldExceedTheCopyOnWriteLimit() {
        try (EngineFixture store = new EngineFixture(new StorageEngine(OPTIONS, 100_000))) {
            Shard shard = store.shardOf("{k}");
            long empty = shard.databases().slabBytes();
            filled(store);
            try (ShardImage image = store.engine.openImage(shard.index())) {
                store.apply(shard, new KvOperation.Flush());
                tidy(shard);
                assertThat(shard.databases().slabBytes()).isEqualTo(empty);
                assertThatThrownBy(() -> image.next((_, _) -> {}))
                        .isInstanceOf(IOException.class)
                        .hasMessageContaining("was cancelled");
            }
        }
    }

    @Test
    void concurrentSnapshotsEachCaptureTheirOwnPointInTime() throws IOException {
        try (EngineFixture store = new EngineFixture(OPTIONS);
                EngineFixture first = new EngineFixture(OPTIONS);
                EngineFixture second = new EngineFixture(OPTIONS)) {
            Shard shard = filled(store);
            int index = shard.index();
            ByteArrayOutputStream firstBytes = new ByteArrayOutputStream();
            ByteArrayOutputStream secondBytes = new ByteArrayOutputStream();
            try (ShardImage one = store.engine.openImage(index)) {
                long firstDigest = shard.digest();
                assertThat(next(one, firstBytes)).isTrue();
                store.set("{k}5", "changed");
                store.delete("{k}6");
                try (ShardImage two = store.engine.openImage(index)) {
                    long secondDigest = shard.digest();
                    boolean more = true;
                    for (int i = 0; more; i++) {
                        boolean oneHasMore = next(one, firstBytes);
                        more = next(two, secondBytes) || oneHasMore;
                        store.set("{k}" + i * 17 % 3_000, "again");
                    }
                    KeyDeterminismTest.restore(second.engine, index, secondBytes, two);
                    assertThat(second.engine.shard(index).digest()).isEqualTo(secondDigest);
                }
                KeyDeterminismTest.restore(first.engine, index, firstBytes, one);
                assertThat(first.engine.shard(index).digest()).isEqualTo(firstDigest);
            }
        }
    }

    @Test
    void snapshotExceedingCopyOnWriteLimitIsCancelledWhileWritesSucceed() throws IOException {
        try (EngineFixture store = new EngineFixture(new StorageEngine(OPTIONS, 100_000))) {
            Shard shard = store.shardOf("{k}");
            for (int i = 0; i < 3_000; i++) {
                store.set("{k}" + i, "v".repeat(200));
            }
            try (ShardImage image = store.engine.openImage(shard.index())) {
                for (int i = 0; i < 3_000; i++) {
                    assertThat(store.set("{k}" + i, "w").applied()).isTrue();
                }
                assertThatThrownBy(() -> image.next((_, _) -> {}))
                        .isInstanceOf(ShardImageOverrunException.class)
                        .hasMessageContaining("was cancelled");
            }
            try (ShardImage image = store.engine.openImage(shard.index())) {
                assertThat(image.next((_, _) -> {})).isTrue();
            }
        }
    }

    /** The changes are spread over the shard, so every part of the index changes before it is read. */
    @Test
    void copyOnWriteDuplicatesOnlyTheKeysModifiedDuringTheSnapshot() throws IOException {
        try (EngineFixture store = new EngineFixture(new StorageEngine(OPTIONS, 1));
                EngineFixture copy = new EngineFixture(OPTIONS)) {
            Shard shard = store.shardOf("{k}");
            for (int i = 0; i < 20_000; i++) {
                store.set("{k}" + i, "v".repeat(100));
            }
            long digest = shard.digest();
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            try (ShardImage image = store.engine.openImage(shard.index())) {
                for (int i = 0; i < 20_000; i += 10) {
                    store.set("{k}" + i, "changed");
                    store.delete("{k}" + (i + 1));
                    store.set("{k}new" + i, "v");
                }
                while (next(image, bytes)) {
                    store.set("{k}" + bytes.size() % 20_000, "changed again");
                }
                KeyDeterminismTest.restore(copy.engine, shard.index(), bytes, image);
            }
            assertThat(copy.engine.shard(shard.index()).digest()).isEqualTo(digest);
        }
    }

    /** Overwritten large values stay in memory next to their replacements until the image has read them. */
    @Test
    void snapshotSavesAnOverwrittenLargeValueBeforeAnyOtherKey() throws IOException {
        try (EngineFixture store = new EngineFixture(OPTIONS)) {
            Shard shard = filled(store);
            store.set("{k}large", "v".repeat(300_000));
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            try (ShardImage image = store.engine.openImage(shard.index())) {
                store.set("{k}large", "w");
                assertThat(next(image, bytes)).isTrue();
            }
            assertThat(bytes.size()).isBetween(300_000, 301_000);
        }
    }

    @Test
    void eachSnapshotChunkHoldsOnlyAFewLargeValues() throws IOException {
        try (EngineFixture store = new EngineFixture(OPTIONS)) {
            Shard shard = store.shardOf("{k}");
            String large = "v".repeat(100_000);
            for (int i = 0; i < 20; i++) {
                store.set("{k}" + i, large);
                store.apply(shard, append("{k}room", Bytes.utf8(large)));
            }
            try (ShardImage image = store.engine.openImage(shard.index())) {
                ByteArrayOutputStream bytes = new ByteArrayOutputStream();
                int parts = 0;
                while (next(image, bytes)) {
                    assertThat(bytes.size()).isLessThan(310_000);
                    bytes.reset();
                    parts++;
                }
                assertThat(parts).isBetween(14, 40);
            }
        }
    }

    /** Saving a page of messages takes little memory, even if their payloads are large. */
    @Test
    void snapshotIsAbortedIfItKeepsTooManyConsumedMessagesInMemory() throws IOException {
        try (EngineFixture store = new EngineFixture(new StorageEngine(OPTIONS, 100_000))) {
            Bytes queue = Bytes.utf8("{k}queue");
            Bytes payload = Bytes.utf8("v".repeat(20_000));
            var message = new QueueOperation.Message(payload, -1, 0, 0, 0, Bytes.EMPTY, Bytes.EMPTY, List.of());
            Shard shard = store.shardOf("{k}queue");
            store.apply(shard, new QueueOperation.Configure(queue, QueueOperation.ConfigureMode.EITHER, Map.of()));
            store.apply(shard, new QueueOperation.Publish(queue, Collections.nCopies(200, message)));
            try (ShardImage image = store.engine.openImage(shard.index())) {
                receive(store, shard, queue, 50);
                assertThat(image.next((_, _) -> {})).isTrue();
            }
            try (ShardImage image = store.engine.openImage(shard.index())) {
                receive(store, shard, queue, 100);
                assertThatThrownBy(() -> image.next((_, _) -> {})).isInstanceOf(ShardImageOverrunException.class);
            }
        }
    }

    private static void receive(EngineFixture store, Shard shard, Bytes queue, int count) {
        OperationOutcome outcome = new OperationOutcome();
        var receive = new QueueOperation.Receive(queue, Bytes.utf8("c"), count, 0, true);
        var _ = EngineFixture.withEncoded(receive, address -> {
            shard.lock();
            try {
                shard.apply(address, store.now, outcome, OperationResultSink.NONE);
            } finally {
                shard.unlock();
            }
            return outcome;
        });
        assertThat(outcome.number()).isEqualTo(count);
    }

    @Test
    void copyOnWriteLimitScalesWithShardSize() {
        assertThat(CopyOnWriteShardImage.scaledSaveLimit(64 << 20, 1 << 20)).isEqualTo(64 << 20);
        assertThat(CopyOnWriteShardImage.scaledSaveLimit(64 << 20, 1 << 30)).isEqualTo(512 << 20);
        assertThat(CopyOnWriteShardImage.scaledSaveLimit(64 << 20, 1L << 40)).isEqualTo(1 << 30);
    }

    private static Operation append(String room, Bytes data) {
        var id = new StreamOperation.EventId(StreamOperation.EventId.Kind.AUTOMATIC, 0, 0);
        var event = new StreamOperation.NewEvent(id, List.of(new StreamOperation.Field(Bytes.utf8("data"), data)));
        return new StreamOperation.Append(Bytes.utf8(room), true, StreamOperation.Trim.NONE, List.of(event));
    }

    @Test
    void reconfiguringThousandsOfStreamsDoesNotAbortARunningSnapshot() throws IOException {
        try (EngineFixture store = new EngineFixture(new StorageEngine(OPTIONS, 4 << 20));
                EngineFixture copy = new EngineFixture(OPTIONS)) {
            Shard shard = store.shardOf("{k}");
            for (int i = 0; i < 3_000; i++) {
                store.apply(shard, configure(i, 10));
            }
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            try (ShardImage image = store.engine.openImage(shard.index())) {
                long digest = shard.digest();
                for (int i = 0; i < 3_000; i++) {
                    store.apply(shard, configure(i, 20));
                }
                boolean more = true;
                while (more) {
                    more = next(image, bytes);
                }
                KeyDeterminismTest.restore(copy.engine, shard.index(), bytes, image);
                assertThat(copy.engine.shard(shard.index()).digest()).isEqualTo(digest);
            }
        }
    }

    private static Operation configure(int room, long eventsMax) {
        return new StreamOperation.Configure(
                Bytes.utf8("{k}" + room),
                StreamOperation.Mode.EITHER,
                new StreamOperation.Settings(eventsMax, null, null, null));
    }

    @Test
    void closingSnapshotFreesAllRetainedMemory() throws IOException {
        try (EngineFixture store = new EngineFixture(OPTIONS)) {
            Shard shard = store.shardOf("{k}");
            long empty = shard.databases().slabBytes();
            filled(store);
            ShardImage image = store.engine.openImage(shard.index());
            assertThat(image.next((_, _) -> {})).isTrue();
            store.apply(shard, new KvOperation.Flush());
            image.close();
            image.close();
            tidy(shard);
            assertThat(shard.databases().slabBytes()).isEqualTo(empty);
        }
    }

    @Test
    void memoryOfKeysDeletedDuringSnapshotIsReclaimedAfterSnapshotCloses() {
        try (EngineFixture store = new EngineFixture(OPTIONS)) {
            Shard shard = store.shardOf("{k}");
            long empty = shard.databases().slabBytes();
            for (int i = 0; i < 20_000; i++) {
                store.set("{k}" + i, "v");
            }
            try (ShardImage image = store.engine.openImage(shard.index())) {
                assertThat(image.sequence()).isEqualTo(20_000);
                for (int i = 0; i < 20_000; i++) {
                    store.delete("{k}" + i);
                }
            }
            tidy(shard);
            assertThat(shard.databases().slabBytes()).isEqualTo(empty);
            int calls = 0;
            long cursor = 0;
            do {
                cursor = shard.scanner().scan(cursor, 10, store.now, _ -> {});
                calls++;
            } while (cursor != 0);
            assertThat(calls).isLessThan(20);
        }
    }

    @Test
    void openingMoreThanMaxConcurrentSnapshotsFails() {
        try (EngineFixture store = new EngineFixture(OPTIONS)) {
            List<ShardImage> open = new ArrayList<>();
            for (int i = 0; i < HashTableSegment.MARKS; i++) {
                open.add(store.engine.openImage(0));
            }
            assertThatThrownBy(() -> store.engine.openImage(0)).isInstanceOf(IllegalStateException.class);
            open.forEach(ShardImage::close);
            store.engine.openImage(0).close();
        }
    }

    @Test
    void restoreRejectsSnapshotEntriesThatAreInvalidTruncatedOrDuplicated() {
        try (EngineFixture store = new EngineFixture(OPTIONS)) {
            Shard shard = store.shardOf("{k}");
            KvOperation.Set set = new KvOperation.Set(
                    Bytes.utf8("{k}1"), Bytes.utf8("v"), EngineFixture.NO_EXPIRY, EngineFixture.ALWAYS, false);
            int index = shard.index();
            assertThatThrownBy(() -> restore(store, (index + 1) % 64, 1, set, 0))
                    .hasMessageContaining("another shard");
            assertThatThrownBy(() -> restore(store, index, 0, set, 0)).hasMessageContaining("version");
            assertThatThrownBy(() -> restore(store, index, 1, set, 1)).hasMessageContaining("truncated");
            restore(store, index, 1, set, 0);
            assertThatThrownBy(() -> restore(store, index, 2, set, 0))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("twice");
        }
    }

    private static void restore(EngineFixture store, int shard, long version, KvOperation.Set set, int missing) {
        try (Arena arena = Arena.ofConfined()) {
            long item = arena.allocate(8 + OperationCodec.encodedLengthMax(set)).address();
            RawMemory.putLong(item, version);
            int length = OperationCodec.encode(set, item + 8);
            store.engine.restoreItems(shard, item, 8L + length - missing);
        }
    }

    private static Shard filled(EngineFixture store) {
        for (int i = 0; i < 3_000; i++) {
            String value = "v".repeat(i % 100 == 0 ? 40_000 + i : i % 200);
            store.setExpiring("{k}" + i, value, 10_000 + i);
        }
        return store.shardOf("{k}");
    }

    private static boolean next(ShardImage image, ByteArrayOutputStream bytes) throws IOException {
        return image.next((address, length) -> KeyDeterminismTest.append(bytes, address, length));
    }

    private static void tidy(Shard shard) {
        while (shard.reclaimMemory()) {
            // repeated in small steps
        }
    }
}
