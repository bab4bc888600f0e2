package io.synap.engine.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.RunCacheMissException;
import io.synap.protocol.tiering.RunId;
import io.synap.protocol.tiering.RunRange;
import io.synap.protocol.tiering.RunStore;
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
final class InMemoryRunStore implements RunStore {
    private static final int BLOCK_BYTES = 8 << 10;

    final Map<RunId, byte[]> files = new HashMap<>();
    final Map<RunId, Integer> references = new HashMap<>();
    int reads;
    int misses;

    private final List<RunRange> pinned = new ArrayList<>();
    private RunRange block = new RunRange(new RunId(0, 0), 0, 0);

    @Override
    public void add(RunId run, int length, LongConsumer content) {
        try (Arena arena = Arena.ofConfined()) {
            long address = arena.allocate(length + 1L).address();
            content.accept(address);
            assertThat(files.put(run, RawMemory.toArray(address, length))).isNull();
        }
    }

    @Override
    public void addErased(RunId run, RunId source, int length, List<RunRange> erased) {
        byte[] content = file(source).clone();
        assertThat(content.length).isEqualTo(length);
        int end = 0;
        for (RunRange range : erased) {
            assertThat(range.position()).isGreaterThanOrEqualTo(end);
            end = range.position() + range.length();
            Arrays.fill(content, range.position(), end, (byte) 0);
        }
        assertThat(files.put(run, content)).isNull();
    }

    @Override
    public void retain(RunId run, int length) {
        assertThat(file(run).length).isEqualTo(length);
        references.merge(run, 1, Integer::sum);
    }

    @Override
    public void release(RunId run) {
        assertThat(references).containsKey(run);
        if (references.merge(run, -1, Integer::sum) == 0) {
            references.remove(run);
            files.remove(run);
        }
    }

    @Override
    public boolean read(RunId run, int position, int length, long target) {
        reads++;
        boolean cached = covers(block, run, position, length)
                || pinned.stream().anyMatch(range -> covers(range, run, position, length));
        if (cached) {
            RawMemory.copy(file(run), position, target, length);
        }
        return cached;
    }

    private static boolean covers(RunRange range, RunId run, int position, int length) {
        return range.run().equals(run)
                && range.position() <= position
                && position + length <= range.position() + range.length();
    }

    @Override
    public CompletionStage<Pin> load(List<RunRange> ranges) {
        for (RunRange range : ranges) {
            Objects.checkFromIndexSize(range.position(), range.length(), file(range.run()).length);
        }
        RunRange last = ranges.getLast();
        block = new RunRange(last.run(), (last.position() + last.length()) / BLOCK_BYTES * BLOCK_BYTES, BLOCK_BYTES);
        pinned.addAll(ranges);
        return CompletableFuture.completedFuture(() -> ranges.forEach(pinned::remove));
    }

    /** Runs a read as the server does: after a miss it is repeated, and then it must succeed. */
    <T> T loading(Supplier<T> read) {
        try {
            return read.get();
        } catch (RunCacheMissException miss) {
            misses++;
            try (var _ = load(miss.ranges()).toCompletableFuture().join()) {
                return read.get();
            }
        }
    }

    private byte[] file(RunId run) {
        return Objects.requireNonNull(files.get(run), () -> "no file " + run);
    }
}
