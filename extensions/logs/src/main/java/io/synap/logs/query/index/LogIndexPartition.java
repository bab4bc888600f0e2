package io.synap.logs.query.index;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.format.DateTimeParseException;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.store.Directory;
import org.apache.lucene.store.FSDirectory;
import org.apache.lucene.store.NIOFSDirectory;
import org.jspecify.annotations.Nullable;

/**
 * One Lucene index, holding all projects' records ingested on one UTC day. Its directory is named by date and sequence
 * number, because a day can have several partitions. The reader is opened on demand. Thread-safe; methods block on file
 * I/O.
 */
final class LogIndexPartition {
    static final Comparator<LogIndexPartition> OLDEST_FIRST =
            Comparator.<LogIndexPartition>comparingLong(each -> each.day).thenComparingInt(each -> each.number);

    private static final Pattern NAME = Pattern.compile("(\\d{4}-\\d\\d-\\d\\d)\\.(0|[1-9]\\d{0,8})");

    /** The ingestion day, in days since the epoch. */
    final long day;

    final int number;
    final Path folder;

    // Confined to the thread of LogIndexer.
    long bytes;
    long documents;

    /** The projects whose deleted records may have tokens in the files. */
    final Set<String> projectsWithDeletedText = new HashSet<>();

    /** Whether the files still have deleted documents from an earlier process, whose projects are unknown. */
    boolean hadDeletedTextOnOpen;

    // Guarded by this.
    private @Nullable DirectoryReader reader;
    /** Whether the reader is a writer's near-real-time reader, which includes uncommitted documents. */
    private boolean isPinned;

    private boolean isVerified;
    private boolean isExpired;

    private volatile boolean isSuspect;

    /** The partition's files are corrupt, so retrying cannot succeed. */
    static final class DamagedIndexException extends IOException {
        private static final long serialVersionUID = 1;

        final transient Path folder;

        DamagedIndexException(Path folder, Throwable cause) {
            super(folder + ": " + cause, cause);
            this.folder = folder;
        }
    }

    LogIndexPartition(Path parent, long day, int number) {
        this.day = day;
        this.number = number;
        this.folder = parent.resolve(LocalDate.ofEpochDay(day) + "." + number);
    }

    /** Parses a directory name. Returns empty if it is not a partition name. */
    static Optional<LogIndexPartition> named(Path parent, String folder) {
        Matcher name = NAME.matcher(folder);
        try {
            return name.matches()
                    ? Optional.of(new LogIndexPartition(
                            parent, LocalDate.parse(name.group(1)).toEpochDay(), Integer.parseInt(name.group(2))))
                    : Optional.empty();
        } catch (DateTimeParseException e) {
            return Optional.empty();
        }
    }

    /** A reference that must be released with {@code decRef}; null if the retention has deleted the partition. */
    synchronized @Nullable DirectoryReader acquire() throws IOException {
        if (isExpired) {
            return null;
        }
        if (reader == null) {
            verifyOnce();
            reader = openCommit(true);
        }
        reader.incRef();
        return reader;
    }

    private DirectoryReader openCommit(boolean usesMmap) throws IOException {
        // Lucene would create the folder.
        if (!Files.isDirectory(folder)) {
            throw new NoSuchFileException(folder.toString());
        }
        Directory directory = usesMmap ? FSDirectory.open(folder) : new NIOFSDirectory(folder);
        DirectoryReader opened = DirectoryReader.open(directory);
        opened.getReaderCacheHelper().addClosedListener(_ -> directory.close());
        return opened;
    }

    synchronized boolean isVerified() {
        return isVerified;
    }

    /** Checks the checksums of all files, unless this process has done so. */
    synchronized void verifyOnce() throws DamagedIndexException {
        if (!isVerified) {
            verify();
        }
    }

    /** Checks the checksums of all files that searches use. */
    synchronized void verify() throws DamagedIndexException {
        isSuspect = false;
        // Read without mmap, which would make the files resident in memory.
        try (DirectoryReader commitReader = isPinned ? null : openCommit(false)) {
            checkIntegrity(commitReader);
            checkIntegrity(reader);
        } catch (IOException | RuntimeException | InternalError e) {
            // Reading a truncated memory-mapped file throws InternalError.
            throw new DamagedIndexException(folder, e);
        }
        isVerified = true;
    }

    private static void checkIntegrity(@Nullable DirectoryReader indexReader) throws IOException {
        if (indexReader != null) {
            for (LeafReaderContext each : indexReader.leaves()) {
                each.reader().checkIntegrity();
            }
        }
    }

    /** Skips verification, for a partition written entirely by this process. */
    synchronized void markVerified() {
        isVerified = true;
    }

    /** Flags the partition for an integrity check after a failed search. */
    void markSuspect() {
        isSuspect = true;
    }

    boolean isSuspect() {
        return isSuspect;
    }

    /** Serves searches from this near-real-time reader until {@link #unpin}. */
    synchronized void pin(DirectoryReader next) {
        next.incRef();
        unpin();
        reader = next;
        isPinned = true;
    }

    /** Switches searches back to the last commit. */
    synchronized void unpin() {
        isPinned = false;
        closeCachedReader();
    }

    /**
     * Releases the cached reader unless it is pinned. The files are unmapped when the last search has released them.
     */
    synchronized void closeCachedReader() {
        DirectoryReader before = reader;
        if (before != null && !isPinned) {
            reader = null;
            release(before);
        }
    }

    /** Closes the partition to searches, once no room retains its records. */
    synchronized void expire() {
        isExpired = true;
        unpin();
    }

    static void release(DirectoryReader reference) {
        try {
            reference.decRef();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
