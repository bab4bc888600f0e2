package io.synap.logs.ingest.upload;

import io.synap.client.room.From;
import io.synap.client.room.RoomEvent;
import io.synap.extension.storage.StorageCalls;
import io.synap.extension.storage.StreamIds;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.store.IngestProblem;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogSourceProgress;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.text.InvalidTextCounter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Builds warnings about a project's files that were not parsed or not fully retained, from a snapshot taken at
 * construction. Immutable.
 */
public final class UploadedFileWarnings {
    /**
     * The tolerated percentage of entries without a timestamp. Most logs have a banner or a few other headerless lines.
     */
    private static final int UNTIMED_PERCENT_MAX = 10;

    private static final String ENCODING_OPTION = "the option 'encoding' of the upload";

    private final Map<String, LogSourceProgress> progressBySource;
    /** The stream id of the oldest stored records; empty if there are none. */
    private final String firstStreamId;

    public UploadedFileWarnings(LogProjectRooms rooms) {
        // Read the progress first, because a file's records are stored before its progress.
        progressBySource = rooms.readSourceProgress();
        firstStreamId = StorageCalls.find(
                        ErrorCode.HISTORY_UNREADABLE, () -> rooms.records().first(From.first()))
                .orElseGet(() ->
                        rooms.records().firstReadable(rooms.records().info().firstOffset()))
                .map(RoomEvent::streamId)
                .orElse("");
    }

    LogSourceProgress progress(UploadedFileMetadata file) {
        return progressBySource.getOrDefault(file.id(), LogSourceProgress.none(file.id()));
    }

    /**
     * Whether some of the file's records have been removed. Retention and eviction both remove the oldest records
     * first.
     */
    public boolean hasLostRecords(UploadedFileMetadata file) {
        LogSourceProgress progress = progress(file);
        // If the file's first stream id was not recorded, use the highest possible id of its first millisecond.
        String first =
                Objects.requireNonNullElse(progress.firstStreamId(), progress.firstMillis() + "-" + Long.MAX_VALUE);
        return progress.lines() > 0 && (firstStreamId.isEmpty() || StreamIds.isBefore(first, firstStreamId));
    }

    /** Returns the retention and parsing warnings as sentences. */
    List<String> allWarnings(UploadedFileMetadata file) {
        List<String> warnings = new ArrayList<>(parsingWarnings(file));
        if (hasLostRecords(file)) {
            boolean isGone = firstStreamId.isEmpty() || progress(file).lastMillis() < StreamIds.millis(firstStreamId);
            warnings.addFirst((isGone ? "Its records are" : "Its first records are")
                    + " no longer stored. The limits are retention_bytes and retention_ms of the project,"
                    + " logs.history_bytes_max and logs.stored_bytes_max.");
        }
        return warnings;
    }

    /** Returns the parsing warnings as sentences. */
    public List<String> parsingWarnings(UploadedFileMetadata file) {
        return parsingWarnings(progress(file), "add its format to the project and upload it again", ENCODING_OPTION);
    }

    /**
     * @param formatHint a clause that tells the user how to supply a custom format
     * @param encodingOption how the user sets the encoding
     */
    public static List<String> parsingWarnings(LogSourceProgress progress, String formatHint, String encodingOption) {
        List<String> warnings = new ArrayList<>();
        long invalid = progress.problems().getOrDefault(IngestProblem.INVALID_TEXT.text(), 0L);
        if (invalid > 0) {
            warnings.add(InvalidTextCounter.warning(invalid, encodingOption));
        }
        if (progress.untimedEntries() * 100 > progress.entries() * UNTIMED_PERCENT_MAX) {
            boolean isUnknown = 2 * progress.formats().getOrDefault(ParsedLogEntry.UNPARSED, 0L) > progress.entries();
            warnings.add((isUnknown ? "Its format was not recognized. " : "") + "No time was found in "
                    + progress.untimedEntries() + " of " + progress.entries()
                    + (progress.hasTimeline()
                            ? " entries, which have the time of a neighbouring entry."
                            : " entries, so an analysis uses no time of this file.")
                    + " If the file has times, " + formatHint + ".");
        }
        long ambiguous = progress.problems().getOrDefault(IngestProblem.AMBIGUOUS_DATE.text(), 0L);
        if (ambiguous > 0) {
            warnings.add("Entries whose order of day, month and year is a guess: " + ambiguous
                    + ". If their dates are wrong, " + formatHint + ".");
        }
        long outOfOrder = progress.problems().getOrDefault(IngestProblem.OUT_OF_ORDER.text(), 0L);
        if (outOfOrder > 0) {
            warnings.add("Entries whose time contradicts their neighbours by more than 15 minutes: " + outOfOrder
                    + ". The file may be unsorted, or mix clocks or time zones.");
        }
        long truncated = progress.problems().getOrDefault(IngestProblem.CUT.text(), 0L);
        if (truncated > 0) {
            warnings.add("Lines that are incomplete: " + truncated + ".");
        }
        long failed = progress.problems().getOrDefault(IngestProblem.FAILED.text(), 0L);
        if (failed > 0) {
            warnings.add("Lines without a pattern, because their parsing has failed: " + failed + ".");
        }
        return warnings;
    }
}
