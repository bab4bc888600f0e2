package io.synap.logs.mining.worker;

import io.synap.client.error.SynapClientException;
import io.synap.client.room.EventPage;
import io.synap.client.room.From;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.RoomInfo;
import io.synap.extension.storage.RoomHandle;
import io.synap.extension.storage.StorageCalls;
import io.synap.extension.storage.StreamIds;
import io.synap.logs.mining.pattern.FormerPattern;
import io.synap.logs.mining.pattern.LogPatternRegistry;
import io.synap.logs.mining.pattern.PurgedSource;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogRecord;
import io.synap.logs.store.LogSourceProgress;
import io.synap.logs.store.MiningCheckpoint;
import io.synap.logs.store.RawLineBatch;
import io.synap.protocol.error.ErrorCode;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds a project's patterns from its retained records, and purges sources. Confined to the thread of its
 * {@link ProjectLogConsumer}, which stores its state in the checkpoint.
 *
 * <p>Patterns also count records that have expired, so re-mining has two phases. The first subtracts the retained
 * records from their patterns, the newest first. The patterns without entries are then removed, and the second phase
 * mines the records again, the oldest first. This order keeps the retention from removing a record between the phases.
 * If no record has expired, clearing all counts replaces the first phase.
 *
 * <p>In both phases, the patterns count all records except those from {@link #offset} to {@link #endStreamId}.
 */
final class PatternReminer {
    private static final int PAGE_EVENTS = 16;

    /** The purge offset of a purge that clears all counts afterwards, and therefore subtracts nothing. */
    private static final long PURGE_RESETS_COUNTS = Long.MAX_VALUE;

    private final RoomHandle records;
    private final LogPatternRegistry patterns;

    /** Runs before the patterns of one batch change. It commits if they might not fit into the checkpoint. */
    private final Runnable beforeChange;

    private final Runnable commit;
    private final Consumer<List<FormerPattern>> formerPatternStore;

    /** Gets the id of an event that cannot be read, and the reason. */
    private final BiConsumer<String, String> unreadableListener;

    // These fields are described in MiningCheckpoint.
    private long offset;
    private String endStreamId;
    private boolean subtracts;
    private String nextEndStreamId;
    private final Set<Long> purgedPatterns;
    private long purgeOffset;

    PatternReminer(
            RoomHandle records,
            LogPatternRegistry patterns,
            MiningCheckpoint checkpoint,
            Runnable beforeChange,
            Runnable commit,
            Consumer<List<FormerPattern>> formerPatternStore,
            BiConsumer<String, String> unreadableListener) {
        this.records = records;
        this.patterns = patterns;
        this.beforeChange = beforeChange;
        this.commit = commit;
        this.formerPatternStore = formerPatternStore;
        this.unreadableListener = unreadableListener;
        offset = checkpoint.remineOffset();
        endStreamId = checkpoint.remineEnd();
        subtracts = checkpoint.remineSubtracts();
        nextEndStreamId = checkpoint.nextRemineEnd();
        purgedPatterns = new HashSet<>(checkpoint.purgedPatterns());
        purgeOffset = checkpoint.purgeOffset();
    }

    boolean isRunning() {
        return offset >= 0;
    }

    long offset() {
        return offset;
    }

    String endStreamId() {
        return endStreamId;
    }

    boolean subtracts() {
        return subtracts;
    }

    String nextEndStreamId() {
        return nextEndStreamId;
    }

    Set<Long> purgedPatterns() {
        return purgedPatterns;
    }

    long purgeOffset() {
        return purgeOffset;
    }

    /** Starts to re-mine the records before this stream id. Later records are counted as they arrive. */
    void start(String end, boolean resetsCounts) {
        start(end, resetsCounts, /* purgedSource= */ "");
    }

    private void start(String end, boolean resetsCounts, String purgedSource) {
        if (!isRunning()) {
            formerPatternStore.accept(patterns.keepFormerPatterns(purgedSource));
        }
        startOrQueue(end, resetsCounts);
    }

    private void startOrQueue(String end, boolean resetsCounts) {
        RoomInfo room = records.info();
        if (resetsCounts || isComplete(room)) {
            patterns.resetForRemining();
            offset = 0;
            subtracts = false;
        } else if (isRunning()) {
            nextEndStreamId = end;
            return;
        } else {
            offset = room.nextOffset();
            subtracts = true;
        }
        endStreamId = end;
        nextEndStreamId = "";
    }

    /**
     * Whether the room has all its records. Both retention and eviction remove the oldest first. Offset 0 was the marker
     * of {@link LogProjectRooms#create}.
     */
    private static boolean isComplete(RoomInfo room) {
        return room.length() == 0 ? room.entriesAdded() <= 1 : room.firstOffset() <= 1;
    }

    /**
     * Removes a source's records and its text from the patterns, and starts to re-mine the other records, which provide
     * the examples and values again. It continues a purge that was interrupted. Call {@link #endPurge} afterwards.
     *
     * @param progress null if the source is unknown, as in a repeated request
     */
    void purge(String source, @Nullable LogSourceProgress progress, String beforeId) {
        boolean wasComplete = purgeOffset == PURGE_RESETS_COUNTS || (purgeOffset == 0 && isComplete(records.info()));
        long firstMillis = progress == null ? 0 : progress.firstMillis();
        Iterator<List<RoomEvent<byte[]>>> pages = records.events(
                        progress == null ? From.first() : From.streamId(firstMillis + "-0"))
                .takeWhile(event -> StreamIds.isBefore(event.streamId(), beforeId))
                .filter(event -> RawLineBatch.sourceOf(event).equals(source))
                .gather(Gatherers.windowFixed(PAGE_EVENTS))
                .iterator();
        boolean isKnown = progress != null || purgeOffset != 0 || pages.hasNext();
        long subtracted = 0;
        while (pages.hasNext()) {
            List<RoomEvent<byte[]>> page = pages.next();
            long offsetBefore = purgeOffset;
            if (wasComplete) {
                purgeOffset = PURGE_RESETS_COUNTS;
            }
            for (RoomEvent<byte[]> event : page) {
                if (event.offset() >= purgeOffset) {
                    subtracted += subtractIfCounted(event);
                    purgeOffset = event.offset() + 1;
                }
            }
            if (purgeOffset != offsetBefore) {
                commitBeforeRemoving(page);
            }
            remove(page);
        }
        boolean hasExpired = progress == null || subtracted < progress.entries();
        long lastMillis = progress == null ? Long.MAX_VALUE : progress.lastMillis();
        if (isKnown) {
            // An edited pattern keeps its template while re-mining has cleared the time of its last use.
            purgedPatterns.addAll(patterns.editedPatternsUsedSince(isRunning() ? 0 : firstMillis));
        }
        // A repeated request finds nothing, and so does not restart the re-mining for which it waits.
        if (wasComplete && isKnown) {
            start(beforeId, /* resetsCounts= */ true, source);
        } else if (patterns.forget(
                        new PurgedSource(source, isKnown ? firstMillis : Long.MAX_VALUE, lastMillis, hasExpired),
                        beforeChange)
                || isKnown) {
            start(beforeId, /* resetsCounts= */ false, source);
        }
    }

    /**
     * A record that is gone after a crash can no longer be subtracted. If there is no space for the commit, the records are
     * removed nevertheless, to free some. They then stay counted, as if they had expired.
     */
    private void commitBeforeRemoving(List<RoomEvent<byte[]>> page) {
        try {
            commit.run();
        } catch (SynapClientException e) {
            if (e.is(ErrorCode.OUT_OF_MEMORY) || e.is(ErrorCode.DISK_FULL)) {
                remove(page);
            }
            throw e;
        }
    }

    private void remove(List<RoomEvent<byte[]>> page) {
        records.removeAllPresent(page.stream().map(RoomEvent::offset));
    }

    /** Forgets the progress of a purge. The next checkpoint must be past its request. */
    void endPurge() {
        purgeOffset = 0;
    }

    /** Returns the number of the event's entries, which the patterns no longer count afterwards. */
    private int subtractIfCounted(RoomEvent<byte[]> event) {
        boolean isCounted =
                !isRunning() || event.offset() < offset || !StreamIds.isBefore(event.streamId(), endStreamId);
        return forEachEntry(event, (record, receivedMillis) -> {
            if (isCounted) {
                patterns.subtract(record.patternId(), record.entry(), receivedMillis);
            }
        });
    }

    /** Processes one page of records. */
    void step() {
        if (subtracts) {
            subtractPreviousPage();
        } else if (!mineNextPage()) {
            beforeChange.run();
            if (nextEndStreamId.isEmpty()) {
                offset = -1;
                patterns.discardFormerPatterns();
                patterns.removeUnused(purgedPatterns);
                purgedPatterns.clear();
            } else {
                // Storing can commit, and no checkpoint may show an end while another re-mining is queued.
                formerPatternStore.accept(patterns.keepFormerPatterns(/* purgedSource= */ ""));
                offset = -1;
                startOrQueue(nextEndStreamId, /* resetsCounts= */ false);
            }
        }
    }

    private void subtractPreviousPage() {
        // The records of an unreadable history file, and all before it, keep their counts as if they had expired.
        List<RoomEvent<byte[]>> page = offset <= records.info().firstOffset()
                ? List.of()
                : StorageCalls.find(
                                ErrorCode.HISTORY_UNREADABLE,
                                () -> records.read(ReadOptions.backwardsFrom(From.offset(offset - 1))
                                        .limit(PAGE_EVENTS)))
                        .map(EventPage::events)
                        .orElse(List.of());
        for (RoomEvent<byte[]> event : page) {
            if (StreamIds.isBefore(event.streamId(), endStreamId)) {
                var _ = subtractIfCounted(event);
            }
            offset = event.offset();
        }
        if (page.isEmpty()) {
            patterns.regroup();
            subtracts = false;
            // The oldest records are the next to expire.
            var _ = mineNextPage();
        }
    }

    /** Returns whether more records remain. */
    private boolean mineNextPage() {
        EventPage<byte[]> page = StorageCalls.find(
                        ErrorCode.HISTORY_UNREADABLE,
                        () -> records.read(ReadOptions.from(From.offset(offset)).limit(PAGE_EVENTS)))
                .orElseGet(this::skipUnreadable);
        for (RoomEvent<byte[]> event : page.events()) {
            if (!StreamIds.isBefore(event.streamId(), endStreamId)) {
                return false;
            }
            var _ = forEachEntry(event, (record, receivedMillis) -> {
                var _ = patterns.add(RawLineBatch.sourceOf(event), record.patternId(), record.entry(), receivedMillis);
            });
            offset = event.offset() + 1;
        }
        return page.more();
    }

    private EventPage<byte[]> skipUnreadable() {
        List<RoomEvent<byte[]>> next = records.firstReadable(offset).stream().toList();
        if (next.isEmpty() || next.getFirst().offset() > offset) {
            unreadableListener.accept(records.name() + "/" + offset, "a history file is damaged or missing");
        }
        return new EventPage<>(next, OptionalLong.empty(), !next.isEmpty());
    }

    /** Passes on each record that has a pattern, with its receive time, and returns their number. */
    private int forEachEntry(RoomEvent<byte[]> event, ObjLongConsumer<LogRecord> action) {
        beforeChange.run();
        int entries = 0;
        try {
            for (LogRecord record : LogRecord.decode(event)) {
                if (!record.patternId().isEmpty()) {
                    action.accept(record, LogProjectRooms.receivedMillis(event));
                    entries++;
                }
            }
        } catch (RuntimeException e) {
            unreadableListener.accept(event.id(), e.toString());
        }
        return entries;
    }
}
