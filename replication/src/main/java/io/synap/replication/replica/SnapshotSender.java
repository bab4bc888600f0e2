package io.synap.replication.replica;

import io.synap.protocol.memory.RawMemory;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.log.WalPosition;
import io.synap.replication.snapshot.SnapshotInfo;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the snapshot that a replica receives: the newest one, or a fresh one if the log after it is long. Confined to one
 * thread. It also keeps the log after the snapshot for that replica.
 */
final class SnapshotSender implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotSender.class);
    private static final int CHUNK_BYTES = 64 << 10;
    /** A shorter log after the snapshot is no reason for a fresh one. */
    private static final long SHORT_LOG_BYTES = 64 << 20;

    private final ReplicationStorage source;
    private final String replica;
    private final Runnable wake;
    private final Consumer<SnapshotInfo> chosen;
    private final FileIoBuffer buffer = new FileIoBuffer(CHUNK_BYTES);

    private @Nullable CompletableFuture<SnapshotInfo> fresh;
    private @Nullable FileHandle file;
    private @Nullable SnapshotInfo opened;
    private long bytes;
    private long sent;

    /**
     * @param mustBeFresh whether the present snapshots, or the log after them, may be damaged
     * @param chosen is told the snapshot before its first bytes are read
     */
    SnapshotSender(
            ReplicationStorage source,
            String replica,
            boolean mustBeFresh,
            Runnable wake,
            Consumer<SnapshotInfo> chosen)
            throws IOException {
        this.source = source;
        this.replica = replica;
        this.wake = wake;
        this.chosen = chosen;
        List<SnapshotInfo> present = source.manifest().manifest().snapshots();
        if (mustBeFresh || present.isEmpty() || !isUseful(present.getFirst()) || !open(present.getFirst())) {
            takeFresh();
        }
    }

    private boolean isUseful(SnapshotInfo info) {
        long first = source.log().segmentsFrom(info.sequences()).getFirst();
        return source.log().bytesAfter(new WalPosition(first, 0)) <= Math.max(SHORT_LOG_BYTES, info.bytes());
    }

    private void takeFresh() {
        CompletableFuture<SnapshotInfo> taken = source.snapshots().snapshotNow();
        fresh = taken;
        var _ = taken.whenComplete((info, failure) -> wake.run());
    }

    /** Opens a snapshot; false if it, or the log after it, was deleted meanwhile. An open file can be read to its end. */
    private boolean open(SnapshotInfo info) throws IOException {
        source.log()
                .holds()
                .hold(replica, source.log().segmentsFrom(info.sequences()).getFirst());
        if (!source.log().oldest().isWithin(info.sequences())
                || !source.files().exists(info.path(source.directory()))) {
            return false;
        }
        file = source.files().openForReading(info.path(source.directory()));
        opened = info;
        bytes = info.bytes();
        LOG.info("replica {} receives snapshot {}, {} bytes", replica, info.number(), info.bytes());
        chosen.accept(info);
        return true;
    }

    /** Whether the log after the snapshot was deleted, so that the replica could not continue from it. */
    boolean isOutdated() {
        return opened != null && !source.log().oldest().isWithin(opened.sequences());
    }

    /** Whether {@link #next} has returned the last bytes. */
    boolean isComplete() {
        return file != null && sent == bytes;
    }

    /** The next bytes; null while the snapshot is being taken. */
    byte @Nullable [] next() throws IOException {
        FileHandle open = file;
        if (open == null) {
            CompletableFuture<SnapshotInfo> taken = fresh;
            if (taken != null && taken.isDone()) {
                if (taken.isCompletedExceptionally()) {
                    throw new IOException("a snapshot for the replica could not be taken", taken.exceptionNow());
                }
                if (!open(taken.resultNow())) {
                    takeFresh();
                }
            }
            return null;
        }
        int length = (int) open.read(sent, buffer.address(), Math.min(CHUNK_BYTES, bytes - sent));
        if (length <= 0) {
            throw new CorruptDataException(
                    Objects.requireNonNull(opened).path(source.directory()), sent, "the snapshot ends before its size");
        }
        sent += length;
        return RawMemory.toArray(buffer.address(), length);
    }

    @Override
    public void close() throws IOException {
        buffer.close();
        if (file != null) {
            file.close();
        }
    }
}
