package io.synap.replication.tiering;

import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The folder with the history files of a data directory. It is created with the first file. Thread-safe. */
public final class HistoryFolder {
    public static final String NAME = "history";

    private static final Logger LOG = LoggerFactory.getLogger(HistoryFolder.class);
    private static final String WRITING_SUFFIX = ".writing";
    /**
     * Makes temporary names unique in the process. If its disk hung, a thread of a closed store may still be writing
     * the same file.
     */
    private static final AtomicLong TEMPORARY_FILE_COUNTER = new AtomicLong();

    private final FileStore files;
    private final Path directory;
    private final Path folder;

    public HistoryFolder(FileStore files, Path directory) {
        this.files = files;
        this.directory = directory;
        this.folder = directory.resolve(NAME);
    }

    public Path path() {
        return folder;
    }

    public Path path(HistoryFileId fileId) {
        return folder.resolve(fileId.toString());
    }

    /** Returns the ids of the files in the folder. */
    public List<HistoryFileId> list() throws IOException {
        return idsOf(names());
    }

    private static List<HistoryFileId> idsOf(List<String> names) {
        return names.stream().map(HistoryFileId::parse).filter(Objects::nonNull).toList();
    }

    /**
     * Reads and verifies a whole file, and returns its size.
     *
     * @throws IOException with the file's name, if it is missing, damaged or unreadable
     */
    public long verify(HistoryFileId fileId) throws IOException {
        return verify(fileId, HistoryFileState.UNKNOWN_LENGTH);
    }

    /**
     * Hard-links all files into a quarantine directory, because the server deletes the files that its own data does not
     * need. The folder itself stays, so that a full sync need not transfer the files again.
     */
    public void linkInto(Path quarantine) throws IOException {
        List<HistoryFileId> fileIds = list();
        if (fileIds.isEmpty()) {
            return;
        }
        HistoryFolder target = new HistoryFolder(files, quarantine);
        files.createDirectories(target.path());
        for (HistoryFileId fileId : fileIds) {
            if (!files.exists(target.path(fileId)) && !files.link(path(fileId), target.path(fileId))) {
                LOG.warn("{} lacks its history files, because those in {} cannot be linked", quarantine, folder);
                break;
            }
        }
        target.sync();
    }

    public void sync() throws IOException {
        files.syncDirectory(folder);
    }

    void writeRequired(List<HistoryFileId> fileIds) throws IOException {
        RequiredHistoryFileList.write(files, directory, fileIds);
    }

    long verify(HistoryFileId fileId, int length) throws IOException {
        try {
            return verify(path(fileId), fileId, length);
        } catch (IOException e) {
            throw withFileName(fileId, e);
        }
    }

    long verify(Path file, HistoryFileId fileId, int length) throws IOException {
        try (HistoryFileReader reader = HistoryFileReader.open(files, file, fileId, length)) {
            return reader.verify();
        }
    }

    /** Adds the file's path to an exception, because the operating system's errors lack it. */
    IOException withFileName(HistoryFileId fileId, IOException failure) {
        boolean hasName = String.valueOf(failure.getMessage()).contains(fileId.toString());
        return hasName ? failure : new IOException(path(fileId) + ": " + failure.getMessage(), failure);
    }

    /** Makes the path in an exception relative, because clients must not learn where the data directory is. */
    IOException withRelativePath(HistoryFileId fileId, IOException failure) {
        return new IOException(
                String.valueOf(failure.getMessage()).replace(path(fileId).toString(), NAME + "/" + fileId), failure);
    }

    FileStore files() {
        return files;
    }

    HistoryFileReader open(HistoryFileId fileId, int length) throws IOException {
        return HistoryFileReader.open(files, path(fileId), fileId, length);
    }

    /** An unused name for a file that is being written. Synchronized, so that no thread uses the folder before its creation is durable. */
    synchronized Path newTemporaryPath(HistoryFileId fileId) throws IOException {
        files.createDirectories(folder);
        return folder.resolve(fileId + "." + TEMPORARY_FILE_COUNTER.incrementAndGet() + WRITING_SUFFIX);
    }

    /**
     * Deletes incomplete files and fsyncs the folder, because a killed process may have left a rename that is not
     * durable. Returns the ids of the complete files.
     */
    List<HistoryFileId> sweep() throws IOException {
        List<String> names = names();
        for (String name : names) {
            if (name.endsWith(WRITING_SUFFIX)) {
                files.delete(folder.resolve(name));
            }
        }
        if (!names.isEmpty()) {
            sync();
        }
        return idsOf(names);
    }

    long freeBytes() throws IOException {
        return files.freeBytes(files.exists(folder) ? folder : directory);
    }

    long totalBytes() throws IOException {
        return files.totalBytes(files.exists(folder) ? folder : directory);
    }

    private List<String> names() throws IOException {
        return files.exists(folder) ? files.list(folder) : List.of();
    }
}
