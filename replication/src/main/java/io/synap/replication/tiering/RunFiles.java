package io.synap.replication.tiering;

import static io.synap.replication.tiering.RunFormat.BLOCK_BYTES;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.RunId;
import io.synap.protocol.tiering.RunRange;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes, installs, verifies and deletes the files of runs, and records the results in the table. Thread-safe; all methods block. */
final class RunFiles {
    private static final Logger LOG = LoggerFactory.getLogger(RunFiles.class);

    private final RunFolder folder;
    private final FileStore files;
    private final RunTable table;
    private final Runnable onUnavailable;
    /** Held from the decision to delete a file until it is gone, so that the deletion cannot hit a file that is installed meanwhile. */
    private final Object deleting = new Object();

    RunFiles(RunFolder folder, RunTable table, Runnable onUnavailable) {
        this.folder = folder;
        this.files = folder.files();
        this.table = table;
        this.onUnavailable = onUnavailable;
    }

    /** Makes a pinned, unwritten run durable. */
    void write(StoredRun run) throws IOException {
        StoredRun source = run.source;
        if (source == null) {
            long content = Objects.requireNonNull(run.content).address();
            table.stored(run, write(run, block -> content + (long) block * BLOCK_BYTES), false);
            return;
        }
        try (RunFileReader reader = folder.open(source.id, run.length);
                ErasedBlocks blocks = new ErasedBlocks(reader, run.erased)) {
            table.stored(run, write(run, blocks), blocks.unreadable > 0);
            if (blocks.unreadable > 0) {
                LOG.error(
                        "{} lacks {} blocks, which were damaged in {}",
                        folder.path(run.id),
                        blocks.unreadable,
                        folder.path(source.id));
                onUnavailable.run();
            }
        } catch (CorruptDataException | MissingRunFileException lost) {
            LOG.error("{} cannot be written, because {}", folder.path(run.id), lost.getMessage());
            table.abandon(run);
            onUnavailable.run();
        } catch (IOException failed) {
            // If the source is the cause, a repair can fetch the result instead.
            try {
                var _ = verify(source.id);
            } catch (IOException ofSource) {
                failed.addSuppressed(ofSource);
            }
            throw failed;
        }
    }

    private long write(StoredRun run, RunFileWriter.Blocks content) throws IOException {
        Path temporary = folder.temporary(run.id);
        try {
            long bytes;
            try (FileHandle file = files.create(temporary);
                    RunFileWriter writer = new RunFileWriter()) {
                bytes = writer.write(file, run.id, run.length, content);
            }
            rename(temporary, run);
            return bytes;
        } catch (IOException | RuntimeException e) {
            discard(temporary, e);
            throw e;
        }
    }

    /** See {@link IncomingRun#commit}. */
    void install(RunId id, Path temporary) throws IOException {
        StoredRun run = table.pin(id);
        try {
            long bytes = folder.verify(temporary, id, run.length);
            rename(temporary, run);
            table.stored(run, bytes, false);
        } catch (IOException | RuntimeException e) {
            discard(temporary, e);
            throw e;
        } finally {
            table.unpin(run);
        }
    }

    private void rename(Path temporary, StoredRun run) throws IOException {
        synchronized (deleting) {
            files.rename(temporary, folder.path(run.id));
        }
        folder.sync();
    }

    private void discard(Path temporary, Exception cause) {
        try {
            deleteIfExists(temporary);
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
    }

    /** Reads a whole file, to find damage, or that an operator has restored the file; returns its size. */
    long verify(RunId id) throws IOException {
        StoredRun run = table.pin(id);
        try {
            long bytes = folder.verify(id, run.length);
            if (!table.test(id, StoredRun::isStored)) {
                try (FileHandle file = files.open(folder.path(id))) {
                    file.sync();
                }
                folder.sync();
                table.stored(run, bytes, false);
                LOG.info("{} is intact", folder.path(id));
            }
            return bytes;
        } catch (IOException e) {
            // An interrupt closes the file, which is no damage.
            if (!Thread.currentThread().isInterrupted()) {
                readFailed(run, e);
            }
            throw e;
        } finally {
            table.unpin(run);
        }
    }

    /** Verifies a file if the state still refers to it. */
    void scan(RunId id) {
        try {
            if (table.test(id, run -> run.references > 0 && !run.unwritten)) {
                var _ = verify(id);
            }
        } catch (IOException reported) {
            LOG.debug("{} is unreadable", folder.path(id), reported);
        }
    }

    /** Records and reports that the file of a pinned run is unreadable. */
    void readFailed(StoredRun run, IOException failure) {
        if (table.readFailed(run, failure) && !table.isClosed()) {
            LOG.error("sealed events cannot be read: {}", failure.getMessage());
            onUnavailable.run();
        }
    }

    /** Deletes a file that nothing needs; false if there is none. The caller syncs the folder. */
    boolean deleteNext() {
        synchronized (deleting) {
            RunId id = table.takeDeletable();
            if (id == null) {
                return false;
            }
            try {
                deleteIfExists(folder.path(id));
            } catch (IOException e) {
                LOG.warn("{} could not be deleted; this is repeated after two snapshots", folder.path(id), e);
                StoredRun run = table.pin(id);
                table.stored(run, 0, true);
                table.unpin(run);
            }
            return true;
        }
    }

    private void deleteIfExists(Path file) throws IOException {
        if (files.exists(file)) {
            files.delete(file);
        }
    }

    /** The blocks of a source, with zeros in the erased ranges. A damaged block stays unreadable, and affects no other one. */
    private static final class ErasedBlocks implements RunFileWriter.Blocks, AutoCloseable {
        private final RunFileReader source;
        private final List<RunRange> erased;
        private final FileIoBuffer buffer = new FileIoBuffer(BLOCK_BYTES);
        private int next;
        private int unreadable;

        ErasedBlocks(RunFileReader source, List<RunRange> erased) {
            this.source = source;
            this.erased = erased;
        }

        @Override
        public long address(int block) throws IOException {
            boolean damaged = false;
            try {
                source.readBlock(block, buffer.address());
            } catch (CorruptDataException e) {
                damaged = true;
            }
            int length = RunFormat.blockLength(source.length(), block);
            if (erase(block * BLOCK_BYTES, length) < length && damaged) {
                unreadable++;
                return UNREADABLE;
            }
            return buffer.address();
        }

        /** Returns the number of erased bytes. */
        private int erase(int start, int length) {
            int end = start + length;
            int bytes = 0;
            for (; next < erased.size() && erased.get(next).position() < end; next++) {
                RunRange range = erased.get(next);
                int from = Math.max(start, range.position());
                int to = Math.min(end, range.position() + range.length());
                RawMemory.fill(buffer.address() + from - start, to - from, (byte) 0);
                bytes += to - from;
                if (range.position() + range.length() > end) {
                    break;
                }
            }
            return bytes;
        }

        @Override
        public void close() {
            buffer.close();
        }
    }
}
