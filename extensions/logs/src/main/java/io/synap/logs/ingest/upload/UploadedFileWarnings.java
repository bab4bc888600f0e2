package io.synap.logs.ingest.upload;

import io.synap.client.room.From;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomEvent;
import io.synap.extension.storage.StreamIds;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.store.IngestProblem;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogSourceProgress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Tells which files of a project were not understood or are not stored whole, as of its creation. Immutable. */
public final class UploadedFileWarnings {
    /** Most logs have a banner or some other lines without a header. */
    private static final int UNTIMED_PERCENT_MAX = 10;

    private final Map<String, LogSourceProgress> states;
    /** Of the oldest stored records; empty if there are none. */
    private final String firstStreamId;

    public UploadedFileWarnings(LogProjectRooms rooms) {
        // In this order, because the records of a file are stored before its state.
        states = rooms.sources();
        List<RoomEvent<byte[]>> oldest =
                rooms.records().read(ReadOptions.from(From.first()).limit(1)).events();
        firstStreamId = oldest.isEmpty() ? "" : oldest.getFirst().streamId();
    }

    LogSourceProgress state(UploadedFileMetadata file) {
        return states.getOrDefault(file.id(), LogSourceProgress.none(file.id()));
    }

    /** Retention and eviction both remove the oldest records first. */
    public boolean hasLostRecords(UploadedFileMetadata file) {
        LogSourceProgress state = state(file);
        String first = Objects.requireNonNullElse(state.firstStreamId(), state.firstMillis() + "-" + Long.MAX_VALUE);
        return state.lines() > 0 && (firstStreamId.isEmpty() || StreamIds.isBefore(first, firstStreamId));
    }

    /** As sentences. */
    List<String> all(UploadedFileMetadata file) {
        List<String> all = new ArrayList<>(ofParsing(file));
        if (hasLostRecords(file)) {
            boolean isGone = firstStreamId.isEmpty() || state(file).lastMillis() < StreamIds.millis(firstStreamId);
            all.addFirst((isGone ? "Its records are" : "Its first records are")
                    + " no longer stored. The limits are retention_bytes and retention_ms of the project,"
                    + " logs.history_bytes_max and logs.stored_bytes_max.");
        }
        return all;
    }

    /** As sentences. */
    public List<String> ofParsing(UploadedFileMetadata file) {
        LogSourceProgress state = state(file);
        List<String> all = new ArrayList<>();
        if (state.untimedEntries() * 100 > state.entries() * UNTIMED_PERCENT_MAX) {
            boolean isUnknown = 2 * state.formats().getOrDefault(ParsedLogEntry.UNPARSED, 0L) > state.entries();
            all.add((isUnknown ? "Its format was not recognized. " : "") + "No time was found in "
                    + state.untimedEntries() + " of " + state.entries()
                    + " entries, which have the time of an earlier entry or of the upload. If the file has times, add"
                    + " its format to the project and upload it again.");
        }
        long cut = state.problems().getOrDefault(IngestProblem.CUT.text(), 0L);
        if (cut > 0) {
            all.add("Lines that are cut, because they exceed 64 KiB or break off: " + cut + ".");
        }
        long failed = state.problems().getOrDefault(IngestProblem.FAILED.text(), 0L);
        if (failed > 0) {
            all.add("Lines without a pattern, because their parsing has failed: " + failed + ".");
        }
        return all;
    }
}
