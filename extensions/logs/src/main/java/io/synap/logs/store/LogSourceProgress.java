package io.synap.logs.store;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The worker's progress for a source or file. Immutable.
 *
 * @param entries the entry count, lower than the line count if lines were joined
 * @param bytes the UTF-8 size of the lines, without terminators
 * @param problems the line count per {@link IngestProblem} name
 * @param formats the entry count per format
 * @param firstMillis when the first line was received
 * @param position the latest resume position from a {@link RawLineBatch}
 * @param ended whether the final batch has been processed
 * @param parsers the saved parser states, by stream hash
 * @param untimedEntries the number of entries without a timestamp
 * @param entryNanos the timestamp of an uploaded file's last entry; 0 if there is none
 * @param firstStreamId the stream id of the source's first records event; null if unknown
 * @param parserOutputs the saved states of the parsers' outputs, by stream hash; null if there are none
 * @param columnDirectives the last {@code #Fields} lines, by stream hash; null if there are none
 */
public record LogSourceProgress(
        String source,
        long lines,
        long entries,
        long bytes,
        Map<String, Long> problems,
        Map<String, Long> formats,
        long firstMillis,
        long lastMillis,
        String position,
        boolean ended,
        Map<String, String> parsers,
        long untimedEntries,
        long entryNanos,
        @Nullable String firstStreamId,
        @Nullable Map<String, String> parserOutputs,
        @Nullable Map<String, String> columnDirectives) {
    /** A source that has delivered nothing. */
    public static LogSourceProgress none(String source) {
        return new LogSourceProgress(
                source, 0, 0, 0, Map.of(), Map.of(), 0, 0, "", false, Map.of(), 0, 0, null, null, null);
    }

    /** Returns a copy without the parser states, which only the worker needs. */
    LogSourceProgress withoutParsers() {
        return new LogSourceProgress(
                source,
                lines,
                entries,
                bytes,
                problems,
                formats,
                firstMillis,
                lastMillis,
                position,
                ended,
                Map.of(),
                untimedEntries,
                entryNanos,
                firstStreamId,
                null,
                null);
    }

    /** Whether at least a fifth of the entries have a timestamp. Fewer are dates that a log without timestamps quotes. */
    public boolean hasTimeline() {
        return entries > 0 && 5 * (entries - untimedEntries) >= entries;
    }
}
