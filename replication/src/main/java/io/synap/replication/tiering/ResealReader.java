package io.synap.replication.tiering;

import io.synap.protocol.tiering.HistoryFileRange;
import io.synap.protocol.tiering.HistoryFileStore;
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
 * Reads the content of an unwritten reseal for a snapshot. A reseal is a copy of parts of other history
 * files. Confined to one thread. The loader's threads read the sources, so a disk that hangs does not block the caller
 * indefinitely.
 */
final class ResealReader {
    private static final Logger LOG = LoggerFactory.getLogger(ResealReader.class);
    private static final long POLL_MILLIS = 100;
    private static final long POLLS_MAX = TimeUnit.SECONDS.toMillis(10) / POLL_MILLIS;

    private final HistoryFileTable table;
    private final HistoryFileLoader loader;
    private final BooleanSupplier stopped;

    ResealReader(HistoryFileTable table, HistoryFileLoader loader, BooleanSupplier stopped) {
        this.table = table;
        this.loader = loader;
        this.stopped = stopped;
    }

    /**
     * Passes the content of a pinned file to the sink, with zeros in the erased ranges. Returns false if a block cannot
     * be read.
     */
    boolean copy(HistoryFileState state, DiskHistoryFileStore.ContentSink sink) throws IOException {
        try (FileIoBuffer buffer = new FileIoBuffer(state.length)) {
            for (int block = 0; block < HistoryFileFormat.blockCount(state.length); block++) {
                int position = block * HistoryFileFormat.BLOCK_BYTES;
                HistoryFileRange range =
                        new HistoryFileRange(state.id, position, HistoryFileFormat.blockLength(state.length, block));
                if (!read(range, buffer.address() + position)) {
                    return false;
                }
            }
            sink.accept(state.id, buffer.address(), state.length);
            return true;
        }
    }

    private boolean read(HistoryFileRange range, long target) throws IOException {
        CompletableFuture<HistoryFileStore.Pin> load =
                loader.load(List.of(range)).toCompletableFuture();
        try {
            for (int poll = 0; poll < POLLS_MAX && !stopped.getAsBoolean(); poll++) {
                try {
                    var _ = load.get(POLL_MILLIS, TimeUnit.MILLISECONDS);
                    return table.tryReadFromMemory(range.fileId(), range.position(), range.length(), target);
                } catch (TimeoutException e) {
                    // Check whether the caller has stopped.
                }
            }
        } catch (ExecutionException e) {
            LOG.warn("the snapshot cannot include {}: {}", range.fileId(), e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while reading " + range.fileId());
        } finally {
            // Release the pin, even if the load completes later.
            var _ = load.thenAccept(HistoryFileStore.Pin::close);
        }
        return false;
    }
}
