package io.synap.replication.tiering;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.RunRange;
import io.synap.protocol.tiering.RunStore;
import io.synap.replication.files.FileIoBuffer;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the content of an unwritten reseal from its source, for a snapshot. Confined to one thread. The loader's threads read the file, so
 * a disk that hangs does not stop the caller.
 */
final class ResealReader {
    private static final Logger LOG = LoggerFactory.getLogger(ResealReader.class);
    private static final long POLL_MILLIS = 100;
    private static final long POLLS_MAX = TimeUnit.SECONDS.toMillis(10) / POLL_MILLIS;

    private final RunTable table;
    private final RunLoader loader;
    private final BooleanSupplier stopped;

    ResealReader(RunTable table, RunLoader loader, BooleanSupplier stopped) {
        this.table = table;
        this.loader = loader;
        this.stopped = stopped;
    }

    /** Passes the content of a pinned run, with zeros in the erased ranges. Returns false if a block cannot be read. */
    boolean copy(StoredRun run, FileRunStore.ContentSink sink) throws IOException {
        List<RunRange> erased = table.erased(run);
        try (FileIoBuffer buffer = new FileIoBuffer(run.length)) {
            for (int block = 0; block < RunFormat.blocks(run.length); block++) {
                int position = block * RunFormat.BLOCK_BYTES;
                RunRange range = new RunRange(run.id, position, RunFormat.blockLength(run.length, block));
                if (!read(range, buffer.address() + position)) {
                    return false;
                }
            }
            erased.forEach(range -> RawMemory.fill(buffer.address() + range.position(), range.length(), (byte) 0));
            sink.run(run.id, buffer.address(), run.length);
            return true;
        }
    }

    private boolean read(RunRange range, long target) throws IOException {
        CompletableFuture<RunStore.Pin> load = loader.load(List.of(range)).toCompletableFuture();
        try {
            for (int poll = 0; poll < POLLS_MAX && !stopped.getAsBoolean(); poll++) {
                try {
                    var _ = load.get(POLL_MILLIS, TimeUnit.MILLISECONDS);
                    return table.read(range.run(), range.position(), range.length(), target);
                } catch (TimeoutException notYet) {
                    // Check whether the caller has stopped.
                }
            }
        } catch (ExecutionException unreadable) {
            LOG.warn("the snapshot cannot include {}: {}", range.run(), unreadable.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while reading " + range.run());
        } finally {
            // Also if the load completes later.
            var _ = load.thenAccept(RunStore.Pin::close);
        }
        return false;
    }
}
