package io.synap.replication.tiering;

import io.synap.protocol.tiering.RunId;
import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The folder with the history files of a data directory. It exists from the first file on. Thread-safe. */
public final class RunFolder {
    public static final String NAME = "history";

    private static final Logger LOG = LoggerFactory.getLogger(RunFolder.class);
    private static final String WRITING_SUFFIX = ".writing";
    /** A thread of a closed store can still be writing the same run, if its disk hung. */
    private static final AtomicLong TEMPORARY_FILES = new AtomicLong();

    private final FileStore files;
    private final Path directory;
    private final Path folder;

    public RunFolder(FileStore files, Path directory) {
        this.files = files;
        this.directory = directory;
        this.folder = directory.resolve(NAME);
    }

    public Path path() {
        return folder;
    }

    public Path path(RunId run) {
        return folder.resolve(run.toString());
    }

    /** The runs that have a file. */
    public List<RunId> list() throws IOException {
        return names().stream().map(RunId::parse).filter(Objects::nonNull).toList();
    }

    /**
     * Reads the whole file of a run; returns its size.
     *
     * @throws IOException with the file's name, if it is missing, damaged or unreadable
     */
    public long verify(RunId run) throws IOException {
        return verify(run, StoredRun.UNKNOWN);
    }

    /**
     * Gives a directory with quarantined data hard links to all files, because the server deletes those that its own data does not need.
     * The folder itself stays, so that a full sync need not transfer them again.
     */
    public void linkInto(Path quarantine) throws IOException {
        List<RunId> runs = list();
        if (runs.isEmpty()) {
            return;
        }
        RunFolder target = new RunFolder(files, quarantine);
        files.createDirectories(target.path());
        for (RunId run : runs) {
            if (!files.exists(target.path(run)) && !files.link(path(run), target.path(run))) {
                LOG.warn("{} lacks its history files, because those in {} cannot be linked", quarantine, folder);
                break;
            }
        }
        target.sync();
    }

    public void sync() throws IOException {
        files.syncDirectory(folder);
    }

    void writeRequired(List<RunId> runs) throws IOException {
        RequiredRunsFile.write(files, directory, runs);
    }

    long verify(RunId run, int length) throws IOException {
        try {
            return verify(path(run), run, length);
        } catch (IOException e) {
            throw named(run, e);
        }
    }

    long verify(Path file, RunId run, int length) throws IOException {
        try (RunFileReader reader = RunFileReader.open(files, file, run, length)) {
            return reader.verify();
        }
    }

    /** The operating system's errors lack the name of the file. */
    IOException named(RunId run, IOException failure) {
        boolean hasName = String.valueOf(failure.getMessage()).contains(run.toString());
        return hasName ? failure : new IOException(path(run) + ": " + failure.getMessage(), failure);
    }

    /** For clients, who must not learn where the data directory is. */
    IOException withRelativePath(RunId run, IOException failure) {
        return new IOException(
                String.valueOf(failure.getMessage()).replace(path(run).toString(), NAME + "/" + run), failure);
    }

    FileStore files() {
        return files;
    }

    RunFileReader open(RunId run, int length) throws IOException {
        return RunFileReader.open(files, path(run), run, length);
    }

    /** An unused name for a file that is being written. Synchronized, so that no thread uses the folder before its creation is durable. */
    synchronized Path temporary(RunId run) throws IOException {
        files.createDirectories(folder);
        return folder.resolve(run + "." + TEMPORARY_FILES.incrementAndGet() + WRITING_SUFFIX);
    }

    /** Deletes incomplete files, and syncs the others' names: a killed process can have left a rename that is not durable. */
    void sweep() throws IOException {
        List<String> names = names();
        for (String name : names) {
            if (name.endsWith(WRITING_SUFFIX)) {
                files.delete(folder.resolve(name));
            }
        }
        if (!names.isEmpty()) {
            sync();
        }
    }

    long freeBytes() throws IOException {
        return files.freeBytes(files.exists(folder) ? folder : directory);
    }

    private List<String> names() throws IOException {
        return files.exists(folder) ? files.list(folder) : List.of();
    }
}
