package io.synap.replication.backup;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileRange;
import io.synap.protocol.tiering.HistoryFileStore;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.FileCopy;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.FileStore;
import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.replication.tiering.HistoryFolder;
import io.synap.replication.tiering.IncomingHistoryFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;

/**
 * The history file store of a restore's target. It copies a file from the sources when the loaded state first refers to
 * it, so the target gets no file with later events. Thread-safe; {@link #retain} blocks.
 */
final class FetchingHistoryFileStore implements HistoryFileStore {
    private static final int CHUNK_BYTES = 1 << 20;

    private final DiskHistoryFileStore target;
    private final List<RestorePoint> sources;

    /** The result of each fetch: a description of the file's loss, or an empty string. */
    private final Map<HistoryFileId, String> problems = new ConcurrentHashMap<>();

    FetchingHistoryFileStore(DiskHistoryFileStore target, List<RestorePoint> sources) {
        this.target = target;
        this.sources = sources;
    }

    /** Describes why a file of the target is missing or damaged. */
    String describeLoss(HistoryFileId fileId) {
        String problem = problems.getOrDefault(fileId, "");
        return problem.isEmpty() ? "the history file " + fileId + " is missing or damaged" : problem;
    }

    @Override
    public void retain(HistoryFileId fileId, int length) {
        if (target.isMissing(fileId)) {
            var _ = problems.computeIfAbsent(fileId, this::fetch);
        }
        target.retain(fileId, length);
    }

    private String fetch(HistoryFileId fileId) {
        try {
            for (RestorePoint source : sources) {
                Path file = new HistoryFolder(source.files, source.folder()).path(fileId);
                if (source.files.exists(file)) {
                    return copy(source.files, file, fileId);
                }
            }
            return "the history file " + fileId + " is missing";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String copy(FileStore files, Path file, HistoryFileId fileId) throws IOException {
        try (FileHandle from = files.openForReading(file);
                IncomingHistoryFile to = target.beginReceiving(fileId);
                FileIoBuffer buffer = new FileIoBuffer(CHUNK_BYTES)) {
            int read;
            while ((read = (int) from.read(to.receivedBytes(), buffer.address(), CHUNK_BYTES)) > 0) {
                to.write(RawMemory.toArray(buffer.address(), read), 0, read);
            }
            to.commit();
            return "";
        } catch (CorruptDataException e) {
            // The intact blocks of the file stay readable.
            var _ = FileCopy.copy(files, file, target.path(fileId), Long.MAX_VALUE);
            return file + " is damaged: " + e.problem();
        }
    }

    @Override
    public void add(HistoryFileId fileId, int length, LongConsumer content) {
        target.add(fileId, length, content);
    }

    @Override
    public void addCopyWithErasedRanges(
            HistoryFileId fileId, HistoryFileId source, int length, List<HistoryFileRange> erased) {
        target.addCopyWithErasedRanges(fileId, source, length, erased);
    }

    @Override
    public void addMerged(HistoryFileId fileId, List<HistoryFileRange> ranges) {
        target.addMerged(fileId, ranges);
    }

    @Override
    public void release(HistoryFileId fileId) {
        target.release(fileId);
    }

    @Override
    public boolean readIfInMemory(HistoryFileId fileId, int position, int length, long address) {
        return target.readIfInMemory(fileId, position, length, address);
    }

    @Override
    public CompletionStage<Pin> loadAndPin(List<HistoryFileRange> ranges) {
        return target.loadAndPin(ranges);
    }
}
