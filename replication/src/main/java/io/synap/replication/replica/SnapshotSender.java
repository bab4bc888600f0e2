package io.synap.replication.replica;

import io.synap.protocol.memory.RawMemory;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.log.WalPosition;
import io.synap.replication.snapshot.SnapshotInfo;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the snapshot for a replica's full sync: the newest snapshot, or a fresh one if the log after it is long. It
 * also retains the log after the snapshot for that replica. Confined to one thread.
 */
final class SnapshotSender implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotSender.class);
    private static final int CHUNK_BYTES = 64 << 10;
    /**
     * An existing snapshot is recent enough if the log after it is at most this size, or at most the snapshot's size.
     */
    private static final long SHORT_LOG_BYTES = 64 << 20;

    /** The retention hold's extension after the last bytes. The replica is disconnected while it loads the snapshot. */
    private static final Duration LOAD_TIME_MAX = Duration.ofHours(1);

    private final ReplicationStorage storage;
    private final String replica;
    private final Runnable wake;
    private final Consumer<SnapshotInfo> onChosen;
    private final FileIoBuffer buffer = new FileIoBuffer(CHUNK_BYTES);

    private @Nullable CompletableFuture<SnapshotInfo> freshSnapshot;
    private @Nullable FileHandle file;
    private @Nullable SnapshotInfo openSnapshot;
    private long snapshotBytes;
    private long sentBytes;

    /**
     * Opens the newest snapshot, or starts a fresh one.
     *
     * @param mustBeFresh whether the existing snapshots, or the log after them, may be damaged
     * @param onChosen called with the snapshot before its first bytes are read
     */
    SnapshotSender(
            ReplicationStorage storage,
            String replica,
            boolean mustBeFresh,
            Runnable wake,
            Consumer<SnapshotInfo> onChosen)
            throws IOException {
        this.storage = storage;
        this.replica = replica;
        this.wake = wake;
        this.onChosen = onChosen;
        List<SnapshotInfo> existing = storage.manifest().manifest().snapshots();
        if (mustBeFresh || existing.isEmpty() || !isRecentEnough(existing.getFirst()) || !open(existing.getFirst())) {
            takeFreshSnapshot();
        }
    }

    private boolean isRecentEnough(SnapshotInfo info) {
        long firstSegment = storage.log().segmentsFrom(info.sequences()).getFirst();
        return storage.log().bytesAfter(new WalPosition(firstSegment, 0)) <= Math.max(SHORT_LOG_BYTES, info.bytes());
    }

    private void takeFreshSnapshot() {
        CompletableFuture<SnapshotInfo> future = storage.snapshots().requestSnapshot();
        freshSnapshot = future;
        var _ = future.whenComplete((info, failure) -> wake.run());
    }

    /** Opens a snapshot; false if it, or the log after it, was deleted meanwhile. An open file can be read to its end. */
    private boolean open(SnapshotInfo info) throws IOException {
        storage.log()
                .retentionHolds()
                .hold(replica, storage.log().segmentsFrom(info.sequences()).getFirst());
        extendHold();
        if (!storage.log().oldestSequences().isWithin(info.sequences())
                || !storage.files().exists(info.path(storage.directory()))) {
            return false;
        }
        file = storage.files().openForReading(info.path(storage.directory()));
        openSnapshot = info;
        snapshotBytes = info.bytes();
        LOG.info("replica {} receives snapshot {}, {} bytes", replica, info.number(), info.bytes());
        onChosen.accept(info);
        return true;
    }

    private void extendHold() {
        storage.log().retentionHolds().extend(replica, LOAD_TIME_MAX);
    }

    /** Whether the log after the snapshot was deleted, so that the replica could not continue from it. */
    boolean isOutdated() {
        return openSnapshot != null && !storage.log().oldestSequences().isWithin(openSnapshot.sequences());
    }

    /** Whether {@link #next} has returned the last bytes. */
    boolean isComplete() {
        return file != null && sentBytes == snapshotBytes;
    }

    /** The next bytes; null while the snapshot is being taken. */
    byte @Nullable [] next() throws IOException {
        FileHandle openFile = file;
        if (openFile == null) {
            CompletableFuture<SnapshotInfo> future = freshSnapshot;
            if (future != null && future.isDone()) {
                if (future.isCompletedExceptionally()) {
                    throw new IOException("a snapshot for the replica could not be taken", future.exceptionNow());
                }
                if (!open(future.resultNow())) {
                    takeFreshSnapshot();
                }
            }
            return null;
        }
        int length = (int) openFile.read(sentBytes, buffer.address(), Math.min(CHUNK_BYTES, snapshotBytes - sentBytes));
        if (length <= 0) {
            throw new CorruptDataException(
                    Objects.requireNonNull(openSnapshot).path(storage.directory()),
                    sentBytes,
                    "the snapshot ends before its size");
        }
        sentBytes += length;
        extendHold();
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
