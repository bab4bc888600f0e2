package io.synap.replication.tiering;

import static io.synap.replication.tiering.HistoryFileFormat.BLOCK_BYTES;

import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes, installs, verifies and deletes history files (immutable files of older stream events), and records the
 * results in the {@link HistoryFileTable}. A reseal erases events by copying a source file to another id, with zeros in
 * the erased ranges, or merges several files. A pinned file is not deleted or freed. Thread-safe; all methods block.
 */
final class HistoryFileOperations {
    private static final Logger LOG = LoggerFactory.getLogger(HistoryFileOperations.class);

    /** A file that has its final name, which is not durable yet. */
    private record Written(HistoryFileState state, long bytes, boolean damaged) {}

    private final HistoryFolder folder;
    private final FileStore files;
    private final HistoryFileTable table;
    private final Runnable onUnavailable;
    /** Held from the decision to delete a file until it is gone, so that the deletion cannot hit a file that is installed meanwhile. */
    private final Object deletionLock = new Object();

    HistoryFileOperations(HistoryFolder folder, HistoryFileTable table, Runnable onUnavailable) {
        this.folder = folder;
        this.files = folder.files();
        this.table = table;
        this.onUnavailable = onUnavailable;
    }

    /** Writes claimed files durably. They share an fsync of the folder. */
    void write(List<HistoryFileState> batch) throws IOException {
        List<Written> written = new ArrayList<>();
        for (HistoryFileState state : batch) {
            HistoryFileCopy copy = state.copy;
            if (copy != null) {
                writeReseal(state, copy, written);
            } else {
                long content = Objects.requireNonNull(state.content).address();
                long bytes = writeBlocks(state, block -> content + (long) block * BLOCK_BYTES);
                written.add(new Written(state, bytes, /* damaged= */ false));
            }
        }
        if (!written.isEmpty()) {
            folder.sync();
        }
        written.forEach(file -> table.markStored(file.state, file.bytes, file.damaged));
        if (written.stream().anyMatch(Written::damaged)) {
            onUnavailable.run();
        }
    }

    /** Writes a reseal and adds it to the list, or abandons it if all its sources are lost. */
    private void writeReseal(HistoryFileState state, HistoryFileCopy copy, List<Written> written) throws IOException {
        try (ResealBlockSource blocks = new ResealBlockSource(folder, copy, state.length)) {
            long bytes = writeBlocks(state, blocks);
            boolean isDamaged = !blocks.damagedSources().isEmpty();
            written.add(new Written(state, bytes, isDamaged));
            if (isDamaged) {
                LOG.error(
                        "{} lacks events because of corruption in {}",
                        folder.path(state.id),
                        blocks.damagedSources().stream().map(folder::path).toList());
            }
        } catch (CorruptDataException | MissingHistoryFileException e) {
            LOG.error("{} cannot be written, because {}", folder.path(state.id), e.getMessage());
            table.abandonReseal(state);
            onUnavailable.run();
        } catch (IOException e) {
            // Verify the sources. If one caused the failure, a repair can fetch the resealed file instead.
            for (HistoryFileState source : copy.sources()) {
                try {
                    var _ = verify(source.id);
                } catch (IOException sourceFailure) {
                    e.addSuppressed(sourceFailure);
                }
            }
            throw e;
        }
    }

    private long writeBlocks(HistoryFileState state, HistoryFileWriter.BlockSource content) throws IOException {
        Path temporary = folder.newTemporaryPath(state.id);
        try {
            long bytes;
            try (FileHandle file = files.create(temporary);
                    HistoryFileWriter writer = new HistoryFileWriter()) {
                bytes = writer.write(file, state.id, state.length, content);
            }
            rename(temporary, state);
            return bytes;
        } catch (IOException | RuntimeException e) {
            discard(temporary, e);
            throw e;
        }
    }

    /**
     * Verifies a file that was received from another server, and durably renames it into place. On failure the
     * temporary file is deleted.
     */
    void install(HistoryFileId id, Path temporary) throws IOException {
        HistoryFileState state = table.pin(id);
        try {
            long bytes = folder.verify(temporary, id, state.length);
            rename(temporary, state);
            folder.sync();
            table.markStored(state, bytes, /* damaged= */ false);
        } catch (IOException | RuntimeException e) {
            discard(temporary, e);
            throw e;
        } finally {
            table.unpin(state);
        }
    }

    private void rename(Path temporary, HistoryFileState state) throws IOException {
        synchronized (deletionLock) {
            files.rename(temporary, folder.path(state.id));
        }
    }

    private void discard(Path temporary, Exception cause) {
        try {
            if (files.exists(temporary)) {
                files.delete(temporary);
            }
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
    }

    /** Reads a whole file to detect damage, or that an operator has restored it. Returns its size. */
    long verify(HistoryFileId id) throws IOException {
        HistoryFileState state = table.pin(id);
        try {
            long bytes = folder.verify(id, state.length);
            // The file was missing or damaged and has been restored, possibly without an fsync.
            if (!table.stateMatches(id, HistoryFileState::isStored)) {
                try (FileHandle file = files.open(folder.path(id))) {
                    file.sync();
                }
                folder.sync();
                table.markStored(state, bytes, /* damaged= */ false);
                LOG.info("{} is intact", folder.path(id));
            }
            return bytes;
        } catch (IOException e) {
            // An interrupt closes the file, which does not indicate damage.
            if (!Thread.currentThread().isInterrupted()) {
                onReadFailure(state, e);
            }
            throw e;
        } finally {
            table.unpin(state);
        }
    }

    /** Verifies a file if it is written and a stream still references it. */
    void verifyIfReferenced(HistoryFileId id) {
        try {
            if (table.stateMatches(id, state -> state.references > 0 && !state.unwritten)) {
                var _ = verify(id);
            }
        } catch (IOException e) {
            LOG.debug("{} is unreadable", folder.path(id), e);
        }
    }

    /** Records and reports that a pinned file is unreadable. */
    void onReadFailure(HistoryFileState state, IOException failure) {
        if (table.recordReadFailure(state, failure) && !table.isClosed()) {
            LOG.error("sealed events cannot be read: {}", failure.getMessage());
            onUnavailable.run();
        }
    }

    /** Deletes one file that is no longer needed. Returns false if there is none. The caller must fsync the folder. */
    boolean deleteNext() {
        synchronized (deletionLock) {
            HistoryFileId id = table.takeDeletable();
            if (id == null) {
                return false;
            }
            try {
                if (files.exists(folder.path(id))) {
                    files.retire(folder.path(id), Long.MAX_VALUE);
                }
            } catch (IOException e) {
                LOG.warn("{} could not be deleted; the deletion is retried after two snapshots", folder.path(id), e);
                HistoryFileState state = table.pin(id);
                // Register the file again, as damaged and unreferenced, so that its deletion is retried.
                table.markStored(state, 0, /* damaged= */ true);
                table.unpin(state);
            }
            return true;
        }
    }
}
