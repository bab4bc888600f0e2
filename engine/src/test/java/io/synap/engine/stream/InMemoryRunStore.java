package io.synap.engine.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.HistoryFileCacheMissException;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileRange;
import io.synap.protocol.tiering.HistoryFileStore;
import java.io.ByteArrayOutputStream;
import java.lang.foreign.Arena;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/** A store whose cache holds one block besides the pinned ranges, and which deletes a run with its last reference. Confined to one thread. */
final class InMemoryRunStore implements HistoryFileStore {
    private static final int BLOCK_BYTES = 8 << 10;

    final Map<HistoryFileId, byte[]> files = new HashMap<>();
    final Map<HistoryFileId, Integer> references = new HashMap<>();
    long mergedBytes;
    int reads;
    int misses;

    private final List<HistoryFileRange> pinned = new ArrayList<>();
    private HistoryFileRange block = new HistoryFileRange(new HistoryFileId(0, 0), 0, 0);

    @Override
    public void add(HistoryFileId fileId, int length, LongConsumer content) {
        try (Arena arena = Arena.ofConfined()) {
            long address = arena.allocate(length + 1L).address();
            content.accept(address);
            assertThat(files.put(fileId, RawMemory.toArray(address, length))).isNull();
        }
    }

    @Override
    public void addCopyWithErasedRanges(
            HistoryFileId fileId, HistoryFileId source, int length, List<HistoryFileRange> erased) {
        byte[] content = file(source).clone();
        assertThat(content.length).isEqualTo(length);
        int end = 0;
        for (HistoryFileRange range : erased) {
            assertThat(range.position()).isGreaterThanOrEqualTo(end);
            end = range.position() + range.length();
            Arrays.fill(content, range.position(), end, (byte) 0);
        }
        assertThat(files.put(fileId, content)).isNull();
    }

    @Override
    public void addMerged(HistoryFileId fileId, List<HistoryFileRange> ranges) {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        ranges.forEach(range -> content.write(file(range.fileId()), range.position(), range.length()));
        mergedBytes += content.size();
        assertThat(files.put(fileId, content.toByteArray())).isNull();
    }

    @Override
    public void retain(HistoryFileId fileId, int length) {
        assertThat(file(fileId).length).isEqualTo(length);
        references.merge(fileId, 1, Integer::sum);
    }

    @Override
    public void release(HistoryFileId fileId) {
        assertThat(references).containsKey(fileId);
        if (references.merge(fileId, -1, Integer::sum) == 0) {
            references.remove(fileId);
            files.remove(fileId);
        }
    }

    @Override
    public boolean readIfInMemory(HistoryFileId fileId, int position, int length, long target) {
        reads++;
        boolean cached = covers(block, fileId, position, length)
                || pinned.stream().anyMatch(range -> covers(range, fileId, position, length));
        if (cached) {
            RawMemory.copy(file(fileId), position, target, length);
        }
        return cached;
    }

    private static boolean covers(HistoryFileRange range, HistoryFileId fileId, int position, int length) {
        return range.fileId().equals(fileId)
                && range.position() <= position
                && position + length <= range.position() + range.length();
    }

    @Override
    public CompletionStage<Pin> loadAndPin(List<HistoryFileRange> ranges) {
        for (HistoryFileRange range : ranges) {
            Objects.checkFromIndexSize(range.position(), range.length(), file(range.fileId()).length);
        }
        HistoryFileRange last = ranges.getLast();
        block = new HistoryFileRange(
                last.fileId(), (last.position() + last.length()) / BLOCK_BYTES * BLOCK_BYTES, BLOCK_BYTES);
        pinned.addAll(ranges);
        return CompletableFuture.completedFuture(() -> ranges.forEach(pinned::remove));
    }

    /** Runs a read as the server does: after a miss it is repeated, and then it must succeed. */
    <T> T loading(Supplier<T> read) {
        try {
            return read.get();
        } catch (HistoryFileCacheMissException e) {
            misses++;
            try (var _ = loadAndPin(e.ranges()).toCompletableFuture().join()) {
                return read.get();
            }
        }
    }

    private byte[] file(HistoryFileId fileId) {
        return Objects.requireNonNull(files.get(fileId), () -> "no file " + fileId);
    }
}
