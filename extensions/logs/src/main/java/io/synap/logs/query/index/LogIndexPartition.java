package io.synap.logs.query.index;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.format.DateTimeParseException;
import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.store.Directory;
import org.apache.lucene.store.FSDirectory;
import org.apache.lucene.store.NIOFSDirectory;
import org.jspecify.annotations.Nullable;

/**
 * One Lucene index: records of all projects that were ingested on one day, in UTC. Its folder has the date and a number, because a
 * day can have several. Its reader is opened when a search needs it. Thread-safe; its methods wait for files.
 */
final class LogIndexPartition {
    static final Comparator<LogIndexPartition> OLDEST_FIRST =
            Comparator.<LogIndexPartition>comparingLong(each -> each.day).thenComparingInt(each -> each.number);

    private static final Pattern NAME = Pattern.compile("(\\d{4}-\\d\\d-\\d\\d)\\.(0|[1-9]\\d{0,8})");

    /** Since 1970. */
    final long day;

    final int number;
    final Path folder;

    // Confined to the thread of LogIndexer.
    long bytes;
    long documents;

    // Guarded by this.
    private @Nullable DirectoryReader reader;
    /** The reader is that of a writer, so it has documents that no commit has. */
    private boolean isPinned;

    private boolean isVerified;
    private boolean isExpired;

    private volatile boolean isSuspect;

    /** The files cannot be used, and waiting does not help. */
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

    /** Empty if the name is not that of a partition. */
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

    private DirectoryReader openCommit(boolean maps) throws IOException {
        // Lucene would create the folder.
        if (!Files.isDirectory(folder)) {
            throw new NoSuchFileException(folder.toString());
        }
        Directory directory = maps ? FSDirectory.open(folder) : new NIOFSDirectory(folder);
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
        // Mapped files would become resident memory.
        try (DirectoryReader own = isPinned ? null : openCommit(false)) {
            checkIntegrity(own);
            checkIntegrity(reader);
        } catch (IOException | RuntimeException | InternalError e) {
            // The error is that of a mapped file which was truncated.
            throw new DamagedIndexException(folder, e);
        }
        isVerified = true;
    }

    private static void checkIntegrity(@Nullable DirectoryReader all) throws IOException {
        if (all != null) {
            for (LeafReaderContext each : all.leaves()) {
                each.reader().checkIntegrity();
            }
        }
    }

    /** This process has written all its files. */
    synchronized void markVerified() {
        isVerified = true;
    }

    /** A search has failed in a way that damaged files would explain. */
    void markSuspect() {
        isSuspect = true;
    }

    boolean isSuspect() {
        return isSuspect;
    }

    /** Searches use this reader of the writer until {@link #unpin}. */
    synchronized void pin(DirectoryReader next) {
        next.incRef();
        unpin();
        reader = next;
        isPinned = true;
    }

    /** Searches use the last commit. */
    synchronized void unpin() {
        isPinned = false;
        closeCachedReader();
    }

    /** The files are unmapped when the last search has released them. */
    synchronized void closeCachedReader() {
        DirectoryReader before = reader;
        if (before != null && !isPinned) {
            reader = null;
            release(before);
        }
    }

    /** No room has its records any more. */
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
