package io.synap.logs.ingest.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.ingest.source.LogFileFinder.FileInfo;
import io.synap.logs.ingest.source.LogFileFinder.OpenFile;
import io.synap.logs.parse.ColumnDirectiveParser;
import io.synap.logs.parse.LogLineReader;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.IngestProblem;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.TextEncoding;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tails a source's files across rotations by rename or copytruncate. Each commit atomically stores the lines with the
 * positions in all files, and after any failure the tailer resumes from the stored positions. Confined to one thread at
 * a time.
 *
 * <p>A file is identified by its key (device and inode) and by the content checksums in its cursor. A cursor that has
 * read no content cannot identify a file.
 */
final class LogFileTailer implements LogSourceReader {
    /**
     * The idle timeout of a rotated file. A program keeps writing to the rotated file until it reopens its log.
     */
    static final long LINGER_MILLIS = 10_000;

    /** The linger time that applies while the replacement file is still empty. */
    private static final long LINGER_MILLIS_MAX = 300_000;

    private static final Logger LOG = LoggerFactory.getLogger(LogFileTailer.class);
    private static final int CHUNK_BYTES = 1 << 20;
    private static final long POLL_INTERVAL_MILLIS_MIN = 100;
    private static final long POLL_INTERVAL_MILLIS_MAX = 1_000;
    private static final short GZIP_MAGIC = 0x1f8b;

    /** @param name the file's name before rotation */
    record FilePosition(String name, String key, LogFileCursor cursor) {}

    /**
     * The persisted state of the source.
     *
     * @param knownMillis the rotation watermark: rotated files that were not modified after this time are not read
     */
    record SourcePosition(long knownMillis, List<FilePosition> files) {}

    private final class TailedFile {
        final String name;
        final OpenFile file;
        LogFileCursor cursor;
        boolean rotated;
        long size;
        long changedMillis = clock.millis();

        TailedFile(String name, OpenFile file, LogFileCursor cursor) {
            this.name = name;
            this.file = file;
            this.cursor = cursor;
        }

        FilePosition filePosition() {
            return new FilePosition(name, file.key(), cursor);
        }
    }

    private final LogFileFinder finder;
    private final boolean fromEnd;
    private final TextEncoding encoding;
    private final LogSourceSink sink;
    private final Semaphore readPermits;
    private final Clock clock;
    private final LongSupplier runningSourceCount;
    /** The open files, oldest first. */
    private final List<TailedFile> files = new ArrayList<>();
    /** The positions whose files were rotated or truncated in this step. */
    private final List<FilePosition> rotatedPositions = new ArrayList<>();
    /** The positions of files displaced by newer ones, by file name, oldest first. */
    private final SequencedMap<String, FilePosition> evictedPositions = new LinkedHashMap<>();

    private boolean hasUnstoredEvictedPositions;

    /** The number of those positions after the last check for files that are gone. */
    private int existingEvictedFiles;

    /**
     * Rotated files last modified at or before this time are already handled or predate the source, so they are not
     * picked up.
     */
    private long rotationWatermarkMillis;
    /** The last committed position; null while the files are closed. */
    private @Nullable SourcePosition committedPosition;
    /** The files' state at the last complete read; null if there is work left. */
    private @Nullable List<FileInfo> idleListing;

    private long pollIntervalMillis = POLL_INTERVAL_MILLIS_MIN;
    private LogSourceStatus status = LogSourceStatus.RUNNING;

    /**
     * Opens the files, and commits the start position if none is stored.
     *
     * @param runningSourceCount supplies the number of running sources
     */
    LogFileTailer(
            LogFileFinder finder,
            boolean fromEnd,
            TextEncoding encoding,
            LogSourceSink sink,
            LogSourceHeapBudget heapBudget,
            Clock clock,
            LongSupplier runningSourceCount)
            throws IOException {
        this.finder = finder;
        this.fromEnd = fromEnd;
        this.encoding = encoding;
        this.sink = sink;
        this.readPermits = heapBudget.fileReadPermits;
        this.clock = clock;
        this.runningSourceCount = runningSourceCount;
        var _ = runWithPermitClosingOnFailure(() -> {
            restoreOrInitializePositions();
            return 0;
        });
    }

    private interface Work {
        long run() throws IOException;
    }

    /**
     * Runs the work under the limit on concurrent file reads. A failure closes all files, so that the next poll resumes
     * from the stored positions.
     */
    private long runWithPermitClosingOnFailure(Work work) throws IOException {
        readPermits.acquireUninterruptibly();
        try {
            return work.run();
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        } finally {
            readPermits.release();
        }
    }

    /** Polls the files once, and returns the milliseconds until the next poll. */
    @Override
    public long step() throws IOException {
        if (idleListing != null && idleListing.equals(finder.listMatchingFiles())) {
            return backOffPollInterval();
        }
        return runWithPermitClosingOnFailure(this::poll);
    }

    private long backOffPollInterval() {
        // Back off by an eighth per idle poll. With many sources the cap grows to one millisecond per source, which
        // limits all idle sources together to about 1,000 polls per second.
        pollIntervalMillis = Math.min(
                Math.max(POLL_INTERVAL_MILLIS_MAX, runningSourceCount.getAsLong()),
                pollIntervalMillis + pollIntervalMillis / 8);
        return pollIntervalMillis;
    }

    private long poll() throws IOException {
        if (committedPosition == null) {
            restoreOrInitializePositions();
        }
        idleListing = null;
        List<FileInfo> listing = finder.listMatchingFiles();
        List<FileInfo> current = limitToNewestFiles(listing);
        String awaited = finder.hasGlob() ? "a file that matches the pattern" : "the file, which does not exist";
        status = current.isEmpty() ? LogSourceStatus.running("it waits for " + awaited) : LogSourceStatus.RUNNING;
        if (listing.size() > current.size()) {
            status = LogSourceStatus.running(
                    "it follows only the newest " + current.size() + " files that match the pattern");
        }
        for (TailedFile tailed : List.copyOf(files)) {
            // A checksum mismatch means that the file was truncated or overwritten. Look for a copy with the unread
            // rest.
            if (!tailed.file.matchesChecksums(tailed.cursor)) {
                int insertIndex = files.indexOf(tailed);
                files.remove(insertIndex).file.close();
                reopenAtPosition(tailed.filePosition(), insertIndex);
            }
        }
        markAndTailRotatedFiles(current);
        for (FileInfo info : current) {
            startTailing(info, LogFileCursor.START);
        }
        SourcePosition before = committedPosition;
        LogSourceSink.Batch lines = sink.newBatch();
        if (lines.isBacklogFull()) {
            status = LogSourceStatus.BACKLOG_FULL;
            return POLL_INTERVAL_MILLIS_MAX / 2;
        }
        boolean hasMore = readChunksAndCloseFinishedFiles(lines);
        // The commit drops the positions of closed files, so they must be stored before it.
        storeEvictedPositions();
        commitIfPositionChanged(lines);
        idleListing =
                hasMore || status.isFailing() || files.stream().anyMatch(tailed -> tailed.rotated) ? null : listing;
        pollIntervalMillis =
                Objects.equals(before, committedPosition) ? backOffPollInterval() : POLL_INTERVAL_MILLIS_MIN;
        return hasMore ? 0 : pollIntervalMillis;
    }

    private static List<FileInfo> limitToNewestFiles(List<FileInfo> oldestFirst) {
        return oldestFirst.subList(Math.max(0, oldestFirst.size() - LogFileFinder.FILES_MAX), oldestFirst.size());
    }

    private void restoreOrInitializePositions() throws IOException {
        evictedPositions.clear();
        hasUnstoredEvictedPositions = false;
        if (finder.hasGlob()) {
            sink.displacedPositions().forEach(evicted -> evictedPositions.put(evicted.name(), evicted));
        }
        String stored = sink.position();
        if (stored.isEmpty()) {
            startFresh();
            return;
        }
        SourcePosition position = SnakeCaseJson.read(stored.getBytes(UTF_8), SourcePosition.class);
        rotationWatermarkMillis = position.knownMillis();
        for (FilePosition filePosition : position.files()) {
            reopenAtPosition(filePosition, files.size());
        }
        // No file was open at the last commit. A placeholder position triggers the search for files that were created
        // and rotated since.
        if (position.files().isEmpty()) {
            rotatedPositions.add(new FilePosition(finder.name(), "", LogFileCursor.START));
        }
        committedPosition = position;
    }

    private void startFresh() throws IOException {
        List<FileInfo> current = limitToNewestFiles(finder.listMatchingFiles());
        rotationWatermarkMillis = finder.hasGlob() ? clock.millis() : 0;
        finder.listRotated(finder.name(), 0).forEach(this::advanceRotationWatermark);
        for (FileInfo info : current) {
            startTailing(info, null);
        }
        if (status.isFailing() && !finder.hasGlob()) {
            throw new IOException(status.reason());
        }
        LogSourceSink.Batch lines = sink.newBatch();
        for (TailedFile tailed : files) {
            addSkippedColumnDirective(tailed, lines);
        }
        commitIfPositionChanged(lines);
    }

    /** A file that is read from its end still needs the {@code #Fields} line at its start, which names the columns. */
    private void addSkippedColumnDirective(TailedFile tailed, LogSourceSink.Batch lines) throws IOException {
        ByteBuffer skipped = tailed.file.read(0, Math.min(tailed.cursor.offset(), LogLineReader.LINE_BYTES_MAX));
        String[] last = {""};
        var _ = LogFileCursor.START.consumeLines(
                skipped,
                0,
                encoding,
                /* isFinal= */ false,
                (text, _, _) -> {
                    last[0] = ColumnDirectiveParser.isDirective(text) ? text : last[0];
                });
        if (!last[0].isEmpty()) {
            lines.add(lineOf(tailed, last[0]));
        }
    }

    private RawLogLine lineOf(TailedFile tailed, String text) {
        return finder.hasGlob()
                ? new RawLogLine(text, tailed.name, 0, Map.of("log.file.name", tailed.name), /* whole= */ false)
                : RawLogLine.of(text);
    }

    private void advanceRotationWatermark(FileInfo rotated) {
        rotationWatermarkMillis =
                Math.max(rotationWatermarkMillis, rotated.modified().toMillis());
    }

    /** Finds the file that matches a stored position: under its original name, renamed, or as a copy. */
    private void reopenAtPosition(FilePosition filePosition, int insertIndex) throws IOException {
        List<FileInfo> named = finder.findByName(filePosition.name()).stream().toList();
        boolean isInPlace = tryResumeIn(
                named.stream()
                        .filter(info -> info.key().equals(filePosition.key()))
                        .toList(),
                filePosition,
                insertIndex);
        if (!isInPlace) {
            rotatedPositions.add(filePosition);
        }
        // Stop at the first match: the same inode under another name, then the same content in a rotated copy, then the
        // same content under the original name.
        var _ = isInPlace
                || tryResumeIn(finder.findRenamed(filePosition.name(), filePosition.key()), filePosition, insertIndex)
                || (!filePosition.cursor().hasReadNoContent()
                        && (tryResumeIn(finder.listRotated(filePosition.name(), 0), filePosition, insertIndex)
                                || tryResumeIn(named, filePosition, insertIndex)));
    }

    private boolean tryResumeIn(List<FileInfo> candidates, FilePosition filePosition, int insertIndex)
            throws IOException {
        for (FileInfo candidate : candidates) {
            if (candidate.regular()
                    && !isTailed(candidate)
                    && tryTailIfAllowed(
                            candidate,
                            insertIndex,
                            filePosition.name(),
                            file -> file.matchesChecksums(filePosition.cursor()) ? filePosition.cursor() : null)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Marks rotated files, and picks up files that were written and rotated between two polls or while the source was
     * stopped.
     */
    private void markAndTailRotatedFiles(List<FileInfo> current) throws IOException {
        Set<String> keys = current.stream().map(FileInfo::key).collect(Collectors.toSet());
        for (TailedFile tailed : files) {
            boolean rotated = !keys.contains(tailed.file.key());
            if (rotated && !tailed.rotated) {
                tailed.changedMillis = clock.millis();
            }
            // A copytruncate rotation is undetectable while nothing has been read from the file, so always look for
            // copies then.
            if (!tailed.rotated && (rotated || tailed.cursor.hasReadNoContent())) {
                rotatedPositions.add(tailed.filePosition());
            }
            tailed.rotated = rotated;
        }
        long afterMillis = rotationWatermarkMillis;
        for (String name :
                rotatedPositions.stream().map(FilePosition::name).distinct().toList()) {
            for (FileInfo info : finder.listRotated(name, afterMillis)) {
                int insertIndex =
                        (int) files.stream().takeWhile(other -> other.rotated).count();
                if (!keys.contains(info.key())
                        && !isTailed(info)
                        && tryTailIfAllowed(
                                info,
                                insertIndex,
                                name,
                                file -> matchCopyAndConsumePosition(file) ? null : LogFileCursor.START)) {
                    files.get(insertIndex).rotated = true;
                }
                advanceRotationWatermark(info);
            }
        }
        rotatedPositions.clear();
    }

    /**
     * Whether the file is a copy of a tailed file. Comparing heads is not enough: all files of a program can start with
     * the same banner or a sparse hole.
     */
    private boolean matchCopyAndConsumePosition(OpenFile file) throws IOException {
        for (TailedFile tailed : files) {
            if (file.isPrefixOf(tailed.file)
                    || (!tailed.cursor.hasReadNoContent() && file.matchesChecksums(tailed.cursor))) {
                return true;
            }
        }
        // With copytruncate, the tailer may have read lines between the copy and the truncation. The copy is then
        // shorter than the saved offset and can be recognized only by its head. Each saved position accounts for one
        // such copy, so a match removes it.
        ByteBuffer start = file.readHead();
        long size = file.channel().size();
        return rotatedPositions.removeIf(filePosition -> !filePosition.cursor().hasReadNoContent()
                && size < filePosition.cursor().offset()
                && filePosition.cursor().matchesHead(start)
                && files.stream().noneMatch(tailed -> tailed.cursor.equals(filePosition.cursor())));
    }

    /**
     * Starts tailing a file. A failure does not stop the other files.
     *
     * @param cursor only tested for null, which marks a file that existed before the source started and is read
     *     from its end if {@code fromEnd} is set
     */
    private void startTailing(FileInfo info, @Nullable LogFileCursor cursor) {
        if (isTailed(info)) {
            return;
        }
        try {
            var _ = tryTail(info, files.size(), info.name(), file -> {
                ByteBuffer start = file.readHead();
                if (start.limit() >= Short.BYTES && start.getShort(0) == GZIP_MAGIC) {
                    throw new IOException(info.path() + " is compressed; upload it instead");
                }
                FilePosition evicted = evictedPositions.get(info.name());
                if (evicted != null && evicted.key().equals(info.key()) && file.matchesChecksums(evicted.cursor())) {
                    return evicted.cursor();
                }
                return cursor == null && fromEnd ? file.endCursor(encoding) : LogFileCursor.START;
            });
        } catch (IOException | SynapException e) {
            status = LogSourceStatus.failing(LogSourceStatus.reasonOf(e), 0, 0);
        }
    }

    private interface CursorSelector {
        /** Returns the cursor to start at, or null to skip the file. */
        @Nullable
        LogFileCursor select(OpenFile file) throws IOException;
    }

    /** Skips a rotated file if access is denied, so that it cannot block the source forever. */
    private boolean tryTailIfAllowed(FileInfo info, int insertIndex, String name, CursorSelector selector)
            throws IOException {
        try {
            return tryTail(info, insertIndex, name, selector);
        } catch (AccessDeniedException | SynapException e) {
            LOG.warn("a source skips a rotated file: {}", LogSourceStatus.reasonOf(e));
            return false;
        }
    }

    /**
     * Opens the file and inserts it into the tailed files, unless the selector rejects it. Returns whether it was
     * inserted.
     */
    private boolean tryTail(FileInfo info, int insertIndex, String name, CursorSelector selector) throws IOException {
        OpenFile file = finder.open(info);
        LogFileCursor cursor = null;
        try {
            cursor = selector.select(file);
        } finally {
            if (cursor == null) {
                file.close();
            } else {
                files.add(insertIndex, new TailedFile(name, file, cursor));
            }
        }
        return cursor != null;
    }

    private boolean isTailed(FileInfo info) {
        return files.stream().anyMatch(tailed -> tailed.file.key().equals(info.key()));
    }

    /** Reads about one chunk, older files first, and returns whether more data may be available. */
    private boolean readChunksAndCloseFinishedFiles(LogSourceSink.Batch lines) throws IOException {
        long bytes = 0;
        long[] chars = {0};
        boolean nextFileHasData = files.stream().anyMatch(tailed -> !tailed.rotated && tailed.size > 0);
        for (TailedFile tailed : List.copyOf(files)) {
            long size = tailed.file.channel().size();
            tailed.changedMillis = size == tailed.size ? tailed.changedMillis : clock.millis();
            tailed.size = size;
            // A rotated file is read to its end and closed once it has been idle for the linger time, or at once if too
            // many files are open.
            boolean isFinal = tailed.rotated
                    && (files.size() > 2 * LogFileFinder.FILES_MAX
                            || clock.millis() - tailed.changedMillis
                                    >= (nextFileHasData ? LINGER_MILLIS : LINGER_MILLIS_MAX));
            LogFileCursor before = tailed.cursor;
            long chunkOffset = before.chunkStart();
            ByteBuffer chunk = tailed.file.read(chunkOffset, chunkOffset + CHUNK_BYTES);
            // The file was truncated or overwritten during this poll. The next poll recovers the position.
            if (!before.matchesTail(chunk, chunkOffset)) {
                return true;
            }
            // The writer of a displaced export can still overwrite the text after its last entry.
            boolean isLastChunk = isFinal
                    && chunkOffset + chunk.limit() >= size
                    && (before.export() == null || !isInPlace(tailed.filePosition()));
            tailed.cursor = before.consumeLines(chunk, chunkOffset, encoding, isLastChunk, (text, isRest, isCut) -> {
                lines.add(lineOf(tailed, text).asRestIf(isRest));
                lines.count(IngestProblem.CUT, isCut ? 1 : 0);
                chars[0] += text.length();
            });
            bytes += tailed.cursor.offset() - before.offset();
            // Each line takes at least one byte, so the byte count is an upper bound of the line count.
            if (bytes >= LogFileCursor.LINES_MAX || chars[0] >= LogFileCursor.EXPORT_CHARS_MAX) {
                if (!tailed.rotated) {
                    // Round-robin: move this file behind the others.
                    files.remove(tailed);
                    files.add(tailed);
                }
                return true;
            }
            if (isFinal) {
                boolean isEvicted = isInPlace(tailed.filePosition());
                if (isEvicted && !tailed.cursor.equals(before)) {
                    // Only a committed position may be stored, so the next poll closes the file.
                    continue;
                }
                // Advance the watermark past this finished file, so that a later scan for rotated files does not treat
                // it as unread.
                finder.listRotated(tailed.name, rotationWatermarkMillis).stream()
                        .filter(info -> info.key().equals(tailed.file.key()))
                        .forEach(this::advanceRotationWatermark);
                if (isEvicted) {
                    evictedPositions.putLast(tailed.name, tailed.filePosition());
                    hasUnstoredEvictedPositions = true;
                }
                files.remove(tailed);
                tailed.file.close();
            }
        }
        return false;
    }

    /** A file that still has its name was displaced by newer files, not rotated, and can become active again. */
    private boolean isInPlace(FilePosition position) throws IOException {
        return finder.findByName(position.name())
                .filter(info -> info.key().equals(position.key()))
                .isPresent();
    }

    /** Stores the positions of displaced files if they have changed, without those of files that are gone. */
    private void storeEvictedPositions() throws IOException {
        if (!hasUnstoredEvictedPositions) {
            return;
        }
        // Checking only when the number has doubled keeps the cost for each displaced file constant.
        if (evictedPositions.size() > 2 * existingEvictedFiles) {
            for (FilePosition position : List.copyOf(evictedPositions.values())) {
                if (!isInPlace(position)) {
                    evictedPositions.remove(position.name());
                }
            }
            existingEvictedFiles = evictedPositions.size();
        }
        sink.storeDisplacedPositions(List.copyOf(evictedPositions.values()));
        hasUnstoredEvictedPositions = false;
    }

    private void commitIfPositionChanged(LogSourceSink.Batch lines) {
        SourcePosition position = new SourcePosition(
                rotationWatermarkMillis,
                files.stream().map(TailedFile::filePosition).toList());
        if (!position.equals(committedPosition)) {
            lines.commit(new String(SnakeCaseJson.write(position), UTF_8));
            committedPosition = position;
        }
    }

    @Override
    public LogSourceStatus status() {
        return status;
    }

    @Override
    public void close() {
        committedPosition = null;
        idleListing = null;
        rotatedPositions.clear();
        while (!files.isEmpty()) {
            files.removeLast().file.close();
        }
    }
}
