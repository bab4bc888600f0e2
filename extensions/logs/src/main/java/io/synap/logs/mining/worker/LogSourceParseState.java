package io.synap.logs.mining.worker;

import io.synap.logs.parse.EntryTimeInheritance;
import io.synap.logs.parse.LogStreamParser;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.IngestProblem;
import io.synap.logs.store.LogSourceProgress;
import io.synap.logs.store.ProjectLogFormats;
import io.synap.logs.store.RawLineBatch;
import io.synap.logs.store.UploadedFileIds;
import java.time.ZoneId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/** The state of one source or uploaded file: its counts, and a parser per stream. Confined to one thread at a time. */
final class LogSourceParseState {
    /** The size of the LRU parser cache. An evicted stream's format is detected again. */
    private static final int STREAMS_MAX = 256;

    /** The number of most recently used parsers that survive a restart. */
    private static final int STORED_STREAMS_MAX = 32;

    private static final int STREAM_BYTES = 400;

    /** The limit for the stored outputs of all parsers, and again for the column directives. */
    private static final int STORED_CHARS_MAX = 32 << 10;

    /** A parser that has not been needed since it was saved. */
    private record SavedParser(String state, String outputs) {
        static SavedParser of(Object value) {
            return value instanceof LogStreamParser parser
                    ? new SavedParser(parser.save(), parser.saveOutputs())
                    : (SavedParser) value;
        }
    }

    private final String id;
    private final boolean isUpload;
    private final EntryTimeInheritance times;
    private final IngestCounts totals;
    /** Maps a stream hash to its parser, or to the parser's saved state until it is needed. */
    private final LinkedHashMap<String, Object> parsers = new LinkedHashMap<>();

    /** The {@code #Fields} lines by stream hash, least recently used first. They outlast the eviction of a parser. */
    private final LinkedHashMap<String, String> columnDirectives = new LinkedHashMap<>();

    private ProjectLogFormats formats = ProjectLogFormats.NONE;
    private long firstMillis;
    private long lastMillis;
    private String position;
    private boolean ended;
    private @Nullable String firstStreamId;

    LogSourceParseState(LogSourceProgress progress) {
        id = progress.source();
        isUpload = UploadedFileIds.matches(id);
        times = new EntryTimeInheritance(progress.entryNanos());
        totals = new IngestCounts(
                progress.lines(), progress.entries(), progress.bytes(), progress.problems(), progress.formats());
        Map<String, String> outputs = Objects.requireNonNullElse(progress.parserOutputs(), Map.of());
        progress.parsers()
                .forEach((key, state) -> parsers.put(key, new SavedParser(state, outputs.getOrDefault(key, ""))));
        columnDirectives.putAll(Objects.requireNonNullElse(progress.columnDirectives(), Map.of()));
        firstMillis = progress.firstMillis();
        lastMillis = progress.lastMillis();
        position = progress.position();
        ended = progress.ended();
        totals.untimedEntries = progress.untimedEntries();
        firstStreamId = progress.firstStreamId();
    }

    /** Parses lines of one stream. */
    List<ParsedLogEntry> parse(
            List<RawLogLine> lines,
            ProjectLogFormats current,
            ZoneId zone,
            long nowMillis,
            ObjLongConsumer<IngestProblem> problems) {
        if (!current.equals(formats)) {
            formats = current;
            parsers.replaceAll((_, value) -> SavedParser.of(value));
        }
        String key = Integer.toHexString(lines.getFirst().stream().hashCode());
        // A parser that throws is not used again.
        LogStreamParser parser = switch (parsers.remove(key)) {
            case LogStreamParser cached -> cached;
            case null -> restore(key, new SavedParser("", ""));
            case Object saved -> restore(key, SavedParser.of(saved));
        };
        if (isUpload) {
            parser.continueFileAt(times.lastNanos());
        }
        List<ParsedLogEntry> entries = parser.parse(lines, zone, nowMillis);
        if (isUpload) {
            times.startBatch(entries);
        }
        if (parser.ambiguousDates() > 0) {
            problems.accept(IngestProblem.AMBIGUOUS_DATE, parser.ambiguousDates());
        }
        if (parser.outOfOrderEntries() > 0) {
            problems.accept(IngestProblem.OUT_OF_ORDER, parser.outOfOrderEntries());
        }
        parsers.put(key, parser);
        if (parsers.size() > STREAMS_MAX) {
            parsers.pollFirstEntry();
        }
        rememberColumnDirective(key, parser.columnDirective());
        return entries;
    }

    private LogStreamParser restore(String key, SavedParser saved) {
        LogStreamParser parser = new LogStreamParser(saved.state(), formats.compiled());
        parser.restoreOutputs(saved.outputs());
        parser.restoreColumnDirective(columnDirectives.getOrDefault(key, ""));
        return parser;
    }

    private void rememberColumnDirective(String key, String directive) {
        if (directive.isEmpty() || directive.equals(columnDirectives.putLast(key, directive))) {
            return;
        }
        while (columnDirectives.size() > STREAMS_MAX
                || columnDirectives.values().stream().mapToInt(String::length).sum() > STORED_CHARS_MAX) {
            columnDirectives.pollFirstEntry();
        }
    }

    /** Lets an uploaded entry without a timestamp inherit the previous one. Call in entry order. */
    ParsedLogEntry withTime(ParsedLogEntry entry) {
        return isUpload ? times.apply(entry) : entry;
    }

    void recordBatch(RawLineBatch batch, IngestCounts batchCounts, long receivedMillis, String streamId) {
        firstStreamId = totals.lines == 0 ? streamId : firstStreamId;
        totals.add(batchCounts);
        firstMillis = firstMillis == 0 ? receivedMillis : firstMillis;
        lastMillis = receivedMillis;
        position = batch.position().isEmpty() ? position : batch.position();
        ended = batch.last();
        if (ended) {
            clearParsers();
            columnDirectives.clear();
        }
    }

    void reportFormatWarnings(Consumer<String> warnings) {
        for (Object value : parsers.values()) {
            if (value instanceof LogStreamParser parser) {
                parser.formatWarning().ifPresent(warnings);
            }
        }
    }

    /** Discards the parsers, so the streams' formats are detected again. */
    void clearParsers() {
        parsers.clear();
        formats = ProjectLogFormats.NONE;
    }

    /** Whether the state holds a resume position, and not only statistics. */
    boolean hasPosition() {
        return !position.isEmpty();
    }

    /** About how much heap the parsers use. */
    long streamBytes() {
        long bytes = formats.json().length();
        for (Object value : parsers.values()) {
            bytes += STREAM_BYTES
                    + (value instanceof LogStreamParser parser
                            ? parser.estimateHeapBytes()
                            : SavedParser.of(value).outputs().length());
        }
        return bytes;
    }

    LogSourceProgress progress() {
        LinkedHashMap<String, String> saved = new LinkedHashMap<>();
        Map<String, String> outputs = new LinkedHashMap<>();
        int remainingChars = STORED_CHARS_MAX;
        for (Map.Entry<String, Object> entry : parsers.reversed().entrySet()) {
            if (saved.size() == STORED_STREAMS_MAX) {
                break;
            }
            SavedParser parser = SavedParser.of(entry.getValue());
            saved.putFirst(entry.getKey(), parser.state());
            if (parser.outputs().length() <= remainingChars) {
                outputs.put(entry.getKey(), parser.outputs());
                remainingChars -= parser.outputs().length();
            }
        }
        return new LogSourceProgress(
                id,
                totals.lines,
                totals.entries,
                totals.bytes,
                totals.problems,
                totals.formats,
                firstMillis,
                lastMillis,
                position,
                ended,
                saved,
                totals.untimedEntries,
                times.lastNanos(),
                firstStreamId,
                outputs,
                new LinkedHashMap<>(columnDirectives));
    }
}
