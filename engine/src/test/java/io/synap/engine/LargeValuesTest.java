package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.kv.LruLfuMode;
import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.LargeValueHandle;
import io.synap.engine.memory.PagePool;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.KvOperation;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests that growing and removing a large value has no time or memory overhead that depends on its size. */
final class LargeValuesTest {
    private static final int MEBIBYTE = 1 << 20;
    private static final Bytes KEY = Bytes.utf8("k");

    private final EngineFixture store = new EngineFixture(new EngineOptions(5, LruLfuMode.NONE, 256 * MEBIBYTE));
    private final Shard shard = store.shardOf("k");

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void appendToALargeValueDoesNotCopyItsExistingChunks() {
        store.set("k", "0123456789abcdef".repeat(5_000));
        Long first =
                store.withEntry("k", entry -> LargeValueAllocator.address(KeyValueEntry.largeValueAddress(entry), 0));
        StringBuilder expected = new StringBuilder("0123456789abcdef".repeat(5_000));
        for (int i = 0; i < 500; i++) {
            String part = Integer.toString(i).repeat(100 + i % 1_000);
            store.apply(new KvOperation.Append(KEY, Bytes.utf8(part)));
            expected.append(part);
        }
        Long same =
                store.withEntry("k", entry -> LargeValueAllocator.address(KeyValueEntry.largeValueAddress(entry), 0));
        assertThat(same).isEqualTo(first);
        assertThat(store.get("k")).isEqualTo(expected.toString());
        long grown = shard.usedBytes();
        store.set("k", expected.toString());
        assertThat(shard.usedBytes()).isEqualTo(grown);
    }

    @Test
    void valueGrownTo200MiBBySetRangeStaysIntactAndIsFreedOnDelete() {
        long empty = shard.databases().slabBytes();
        int length = 0;
        for (int mebibytes : new int[] {1, 127, 129, 200}) {
            int offset = mebibytes * MEBIBYTE - 3;
            store.apply(new KvOperation.SetRange(KEY, offset, Bytes.utf8("end" + mebibytes)));
            length = offset + 3 + Integer.toString(mebibytes).length();
        }
        assertThat(store.<Integer>withEntry("k", KeyValueEntry::valueLength)).isEqualTo(length);
        assertThat(part(MEBIBYTE - 3, 5)).isEqualTo("end1\0");
        assertThat(part(127 * MEBIBYTE - 4, 8)).isEqualTo("\0end127\0");
        assertThat(part(200 * MEBIBYTE - 4, 7)).isEqualTo("\0end200");
        store.delete("k");
        tidy();
        assertThat(shard.databases().slabBytes()).isEqualTo(empty);
        assertThat(store.engine.reservedBytes()).isLessThan(32 * MEBIBYTE);
    }

    /** The entry of such a value has no space for its length. */
    @Test
    void setRangeZeroesTheGapAfterAValueOfMoreThan128MiB() {
        int length = 129 * MEBIBYTE;
        store.apply(new KvOperation.SetRange(KEY, length - 1, Bytes.utf8("a")));
        store.set("{k}garbage", "x".repeat(4 * MEBIBYTE));
        store.delete("{k}garbage");
        store.apply(new KvOperation.SetRange(KEY, length + MEBIBYTE, Bytes.utf8("b")));

        assertThat(part(length - 1, MEBIBYTE + 2)).matches("a\0+b");
    }

    @Test
    void repeatedOverwritesDoNotLeakMemory() {
        Bytes value = Bytes.of(new byte[12 * MEBIBYTE]);
        for (int i = 0; i < 20; i++) {
            store.apply(new KvOperation.Set(KEY, value, EngineFixture.NO_EXPIRY, EngineFixture.ALWAYS, false));
        }
        assertThat(store.engine.reservedBytes()).isLessThan(48 * MEBIBYTE);
    }

    @Test
    void deletedValueCountsAsUsedMemoryUntilItsReaderReleasesIt() {
        try (PagePool pool = new PagePool()) {
            LargeValueAllocator values = new LargeValueAllocator(pool);
            long read = values.create(100_000);
            long unread = values.create(200_000);
            values.retain(read);
            assertThat(values.retainedBytes()).isZero();
            values.disown(read);
            values.disown(unread);
            assertThat(values.retainedBytes()).isEqualTo(100_000);
            values.release(read);
            assertThat(values.retainedBytes()).isZero();
        }
    }

    @Test
    void readerHoldingALargeValueSeesOldContentAfterAppend() {
        String before = "old!".repeat(50_000);
        store.set("k", before);
        LargeValueHandle held = store.withEntry("k", shard::retainLarge);
        store.apply(new KvOperation.Append(KEY, Bytes.utf8("new!".repeat(50_000))));
        assertThat(textOf(held)).isEqualTo(before);
        assertThat(store.get("k")).isEqualTo(before + "new!".repeat(50_000));
    }

    private @Nullable String part(int from, int length) {
        return store.withEntry("k", entry -> {
            try (Arena arena = Arena.ofConfined()) {
                long copy = arena.allocate(length).address();
                KeyValueEntry.copyValue(entry, from, length, copy);
                return new String(RawMemory.toArray(copy, length), StandardCharsets.US_ASCII);
            }
        });
    }

    private static String textOf(@Nullable LargeValueHandle value) {
        if (value == null) {
            throw new AssertionError("no such key");
        }
        try (value;
                Arena arena = Arena.ofConfined()) {
            long copy = arena.allocate(value.length()).address();
            value.copy(0, value.length(), copy);
            return new String(RawMemory.toArray(copy, value.length()), StandardCharsets.US_ASCII);
        }
    }

    private void tidy() {
        while (shard.reclaimMemory()) {
            // repeated in small steps
        }
    }
}
