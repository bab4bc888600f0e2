package io.synap.logs.ingest.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.ingest.source.LogFileFinder.Found;
import io.synap.logs.ingest.source.LogFileFinder.Open;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.IngestProblem;
import io.synap.protocol.error.SynapException;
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
 * Tails a source's files across rotations. Each commit has the positions in all of them, and after any failure it
 * resumes at the stored positions. Confined to one thread at a time.
 */
final class LogFileTailer implements LogSourceReader {
    /** A program writes to its rotated file until it opens the next one. */
    static final long LINGER_MILLIS = 10_000;

    /** The same while nothing has been written to the next one. */
    private static final long LINGER_MILLIS_MAX = 300_000;

    /** Of how many files that gave way to newer ones the position is remembered. */
    private static final int LEFT_MAX = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(LogFileTailer.class);
    private static final int PART_BYTES = 1 << 20;
    private static final long PAUSE_MILLIS_MIN = 100;
    private static final long PAUSE_MILLIS_MAX = 1_000;
    private static final short GZIP = 0x1f8b;

    /** @param name that the file had before it was rotated */
    record Place(String name, String key, LogFileCursor cursor) {}

    /** @param knownMillis rotated files that have not changed after this time are not read */
    record Position(long knownMillis, List<Place> files) {}

    private final class Followed {
        final String name;
        final Open file;
        LogFileCursor cursor;
        boolean rotated;
        long size;
        long changedMillis = clock.millis();

        Followed(String name, Open file, LogFileCursor cursor) {
            this.name = name;
            this.file = file;
            this.cursor = cursor;
        }

        Place place() {
            return new Place(name, file.key(), cursor);
        }
    }

    private final LogFileFinder folder;
    private final boolean fromEnd;
    private final LogSourceSink to;
    private final Semaphore readers;
    private final Clock clock;
    private final LongSupplier sources;
    /** The oldest first. */
    private final List<Followed> files = new ArrayList<>();
    /** The positions whose files were rotated or truncated in this step. */
    private final List<Place> moved = new ArrayList<>();
    /** The positions in files that gave way to newer ones, by name and the oldest first. They are not stored. */
    private final SequencedMap<String, Place> left = new LinkedHashMap<>();

    private long knownMillis;
    /** Null if the files are not open. */
    private @Nullable Position committed;
    /** The files' state at the last complete read; null if there is work left. */
    private @Nullable List<Found> settled;

    private long pauseMillis = PAUSE_MILLIS_MIN;
    private LogSourceStatus status = LogSourceStatus.RUNNING;

    /**
     * Stores where a source starts, if it has no position.
     *
     * @param sources how many are running
     */
    LogFileTailer(
            LogFileFinder folder,
            boolean fromEnd,
            LogSourceSink to,
            LogSourceHeapBudget memory,
            Clock clock,
            LongSupplier sources)
            throws IOException {
        this.folder = folder;
        this.fromEnd = fromEnd;
        this.to = to;
        this.readers = memory.readers;
        this.clock = clock;
        this.sources = sources;
        var _ = guarded(() -> {
            resume();
            return 0;
        });
    }

    private interface Work {
        long run() throws IOException;
    }

    private long guarded(Work work) throws IOException {
        readers.acquireUninterruptibly();
        try {
            return work.run();
        } catch (IOException | RuntimeException failed) {
            close();
            throw failed;
        } finally {
            readers.release();
        }
    }

    @Override
    public long step() throws IOException {
        if (settled != null && settled.equals(folder.current())) {
            return idle();
        }
        return guarded(this::follow);
    }

    private long idle() {
        // All sources together poll about one idle file each millisecond.
        pauseMillis = Math.min(Math.max(PAUSE_MILLIS_MAX, sources.getAsLong()), pauseMillis + pauseMillis / 8);
        return pauseMillis;
    }

    private long follow() throws IOException {
        if (committed == null) {
            resume();
        }
        settled = null;
        List<Found> seen = folder.current();
        List<Found> current = newest(seen);
        String awaited = folder.hasPattern() ? "a file that matches the pattern" : "the file, which does not exist";
        status = current.isEmpty() ? LogSourceStatus.running("it waits for " + awaited) : LogSourceStatus.RUNNING;
        if (seen.size() > current.size()) {
            status = LogSourceStatus.running(
                    "it follows only the newest " + current.size() + " files that match the pattern");
        }
        for (Followed each : List.copyOf(files)) {
            if (!each.file.has(each.cursor)) {
                int index = files.indexOf(each);
                files.remove(index).file.close();
                recover(each.place(), index);
            }
        }
        noteRotations(current);
        for (Found each : current) {
            add(each, LogFileCursor.START);
        }
        Position before = committed;
        LogSourceSink.Lines lines = to.lines();
        if (lines.isBacklogFull()) {
            status = LogSourceStatus.BACKLOG_FULL;
            return PAUSE_MILLIS_MAX / 2;
        }
        boolean more = read(lines);
        commit(lines);
        settled = more || status.isFailing() || files.stream().anyMatch(each -> each.rotated) ? null : seen;
        pauseMillis = Objects.equals(before, committed) ? idle() : PAUSE_MILLIS_MIN;
        return more ? 0 : pauseMillis;
    }

    private static List<Found> newest(List<Found> oldestFirst) {
        return oldestFirst.subList(Math.max(0, oldestFirst.size() - LogFileFinder.FILES_MAX), oldestFirst.size());
    }

    private void resume() throws IOException {
        String stored = to.position();
        if (stored.isEmpty()) {
            begin();
            return;
        }
        Position position = SnakeCaseJson.read(stored.getBytes(UTF_8), Position.class);
        knownMillis = position.knownMillis();
        for (Place each : position.files()) {
            recover(each, files.size());
        }
        if (position.files().isEmpty()) {
            moved.add(new Place(folder.name(), "", LogFileCursor.START));
        }
        committed = position;
    }

    private void begin() throws IOException {
        List<Found> current = newest(folder.current());
        knownMillis = folder.hasPattern() ? clock.millis() : 0;
        folder.rotated(folder.name(), 0).forEach(this::know);
        for (Found each : current) {
            add(each, null);
        }
        if (status.isFailing() && !folder.hasPattern()) {
            throw new IOException(status.reason());
        }
        commit(to.lines());
    }

    private void know(Found rotated) {
        knownMillis = Math.max(knownMillis, rotated.modified().toMillis());
    }

    /** Looks for the file that has what was read up to this position: under its name, renamed, or as a copy. */
    private void recover(Place place, int index) throws IOException {
        List<Found> named = folder.named(place.name()).stream().toList();
        boolean isInPlace = continueIn(
                named.stream().filter(found -> found.key().equals(place.key())).toList(), place, index);
        if (!isInPlace) {
            moved.add(place);
        }
        var _ = isInPlace
                || continueIn(folder.renamed(place.name(), place.key()), place, index)
                || (!place.cursor().isBlank()
                        && (continueIn(folder.rotated(place.name(), 0), place, index)
                                || continueIn(named, place, index)));
    }

    private boolean continueIn(List<Found> candidates, Place place, int index) throws IOException {
        for (Found each : candidates) {
            if (each.regular()
                    && !isFollowed(each)
                    && keepIfAllowed(
                            each, index, place.name(), file -> file.has(place.cursor()) ? place.cursor() : null)) {
                return true;
            }
        }
        return false;
    }

    /** A file can also have been written and rotated between two steps, or while the source was stopped. */
    private void noteRotations(List<Found> current) throws IOException {
        Set<String> keys = current.stream().map(Found::key).collect(Collectors.toSet());
        for (Followed each : files) {
            boolean rotated = !keys.contains(each.file.key());
            if (rotated && !each.rotated) {
                each.changedMillis = clock.millis();
            }
            // Nothing shows that a file was copied and truncated if nothing of it was read.
            if (!each.rotated && (rotated || each.cursor.isBlank())) {
                moved.add(each.place());
            }
            each.rotated = rotated;
        }
        long afterMillis = knownMillis;
        for (String name : moved.stream().map(Place::name).distinct().toList()) {
            for (Found each : folder.rotated(name, afterMillis)) {
                int index =
                        (int) files.stream().takeWhile(other -> other.rotated).count();
                if (!keys.contains(each.key())
                        && !isFollowed(each)
                        && keepIfAllowed(each, index, name, file -> isCopy(file) ? null : LogFileCursor.START)) {
                    files.get(index).rotated = true;
                }
                know(each);
            }
        }
        moved.clear();
    }

    /** The start alone does not tell: all files of a program can start with the same title, or with a hole. */
    private boolean isCopy(Open file) throws IOException {
        for (Followed each : files) {
            if (file.isStartOf(each.file) || (!each.cursor.isBlank() && file.has(each.cursor))) {
                return true;
            }
        }
        // A copy ends before its position if lines were read between the copy and the truncation.
        ByteBuffer start = file.start();
        long size = file.channel().size();
        return moved.removeIf(place -> !place.cursor().isBlank()
                && size < place.cursor().offset()
                && place.cursor().hasHead(start)
                && files.stream().noneMatch(each -> each.cursor.equals(place.cursor())));
    }

    /**
     * A file that cannot be followed does not stop the others.
     *
     * @param cursor null for a file that was there before the source
     */
    private void add(Found found, @Nullable LogFileCursor cursor) {
        if (isFollowed(found)) {
            return;
        }
        try {
            var _ = keepIf(found, files.size(), found.name(), file -> {
                ByteBuffer start = file.start();
                if (start.limit() >= Short.BYTES && start.getShort(0) == GZIP) {
                    throw new IOException(found.path() + " is compressed; upload it instead");
                }
                Place known = left.get(found.name());
                if (known != null && known.key().equals(found.key()) && file.has(known.cursor())) {
                    return known.cursor();
                }
                return cursor == null && fromEnd ? file.end() : LogFileCursor.START;
            });
        } catch (IOException | SynapException refused) {
            status = LogSourceStatus.failing(LogSourceStatus.reasonOf(refused), 0, 0);
        }
    }

    private interface Start {
        /** Null if the file is not wanted. */
        @Nullable
        LogFileCursor in(Open file) throws IOException;
    }

    /** A rotated file that may not be read must not hold up the source for ever. */
    private boolean keepIfAllowed(Found found, int index, String name, Start start) throws IOException {
        try {
            return keepIf(found, index, name, start);
        } catch (AccessDeniedException | SynapException refused) {
            LOG.warn("a source skips a rotated file: {}", LogSourceStatus.reasonOf(refused));
            return false;
        }
    }

    private boolean keepIf(Found found, int index, String name, Start start) throws IOException {
        Open file = folder.open(found);
        LogFileCursor cursor = null;
        try {
            cursor = start.in(file);
        } finally {
            if (cursor == null) {
                file.close();
            } else {
                files.add(index, new Followed(name, file, cursor));
            }
        }
        return cursor != null;
    }

    private boolean isFollowed(Found found) {
        return files.stream().anyMatch(each -> each.file.key().equals(found.key()));
    }

    /** Reads about one part, the older files first, and returns whether there may be more. */
    private boolean read(LogSourceSink.Lines lines) throws IOException {
        long bytes = 0;
        long[] chars = {0};
        boolean hasNext = files.stream().anyMatch(each -> !each.rotated && each.size > 0);
        for (Followed each : List.copyOf(files)) {
            long size = each.file.channel().size();
            each.changedMillis = size == each.size ? each.changedMillis : clock.millis();
            each.size = size;
            boolean ends = each.rotated
                    && (files.size() > 2 * LogFileFinder.FILES_MAX
                            || clock.millis() - each.changedMillis >= (hasNext ? LINGER_MILLIS : LINGER_MILLIS_MAX));
            LogFileCursor before = each.cursor;
            long base = before.partStart();
            ByteBuffer part = each.file.read(base, base + PART_BYTES);
            if (!before.hasTail(part, base)) {
                return true;
            }
            Map<String, String> attributes = folder.hasPattern() ? Map.of("log.file.name", each.name) : Map.of();
            each.cursor = before.read(part, base, ends && base + part.limit() >= size, (text, cut) -> {
                lines.add(new RawLogLine(text, folder.hasPattern() ? each.name : "", 0, attributes, false));
                lines.count(IngestProblem.CUT, cut ? 1 : 0);
                chars[0] += text.length();
            });
            bytes += each.cursor.offset() - before.offset();
            // A line has a byte at least, so fewer bytes have not reached the limit of lines.
            if (bytes >= LogFileCursor.LINES_MAX || chars[0] >= LogFileCursor.EXPORT_CHARS_MAX) {
                if (!each.rotated) {
                    // The other files get their turn.
                    files.remove(each);
                    files.add(each);
                }
                return true;
            }
            if (ends) {
                // Its own time has passed, and a later search for rotated files must not take it for an unread one.
                folder.rotated(each.name, knownMillis).stream()
                        .filter(found -> found.key().equals(each.file.key()))
                        .forEach(this::know);
                remember(each.place());
                files.remove(each);
                each.file.close();
            }
        }
        return false;
    }

    /** A file that still has its name was not rotated. It gave way to newer files, and can come back. */
    private void remember(Place place) throws IOException {
        if (folder.named(place.name())
                .filter(found -> found.key().equals(place.key()))
                .isPresent()) {
            left.putLast(place.name(), place);
            if (left.size() > LEFT_MAX) {
                left.pollFirstEntry();
            }
        }
    }

    private void commit(LogSourceSink.Lines lines) {
        Position position =
                new Position(knownMillis, files.stream().map(Followed::place).toList());
        if (!position.equals(committed)) {
            lines.commit(new String(SnakeCaseJson.write(position), UTF_8));
            committed = position;
        }
    }

    @Override
    public LogSourceStatus status() {
        return status;
    }

    @Override
    public void close() {
        committed = null;
        settled = null;
        moved.clear();
        while (!files.isEmpty()) {
            files.removeLast().file.close();
        }
    }
}
