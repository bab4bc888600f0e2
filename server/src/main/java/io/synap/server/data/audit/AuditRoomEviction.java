package io.synap.server.data.audit;

import io.synap.engine.stream.StoredStreamEvent;
import io.synap.engine.stream.StreamEventFieldCursor;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.oplog.EpochSequenceNumbers;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.stream.StreamService;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Selects the event that a full audit room loses. Confined to the lock of its {@link AuditEventAppender}.
 *
 * <p>The candidates are the events in the older half of the room. The oldest refusal goes first, because any client can
 * cause refusals. Otherwise the oldest event of the most frequent type goes, so that frequent events replace each other
 * and a rare one stays.
 */
final class AuditRoomEviction {
    /** Bounds the time for which one search holds the shard's lock. */
    private static final int SCANNED_PER_LOCK_MAX = 1024;

    /** The class of all refusals. Each other type of event is a class of its own. */
    private static final String REFUSALS = "";

    /** The candidates of one class. */
    private static final class Candidates {
        /** It is too high if another leader has removed events; the search then ends without a result. */
        private long count;

        /** The room has no event of the class before this offset. */
        private long firstOffset;

        Candidates(long firstOffset) {
            this.firstOffset = firstOffset;
        }
    }

    private final StreamService streams;
    private final NativeByteString room = new NativeByteString();
    private final StreamEventFieldCursor fields = new StreamEventFieldCursor();
    private final long eventsMax;
    private final Map<String, Candidates> byClass = new HashMap<>();

    /** The events before this offset are counted. */
    private long countedOffset;

    AuditRoomEviction(StreamService streams, byte[] roomName, long eventsMax) {
        this.streams = streams;
        this.eventsMax = eventsMax;
        room.set(roomName);
    }

    /** Returns the event to remove before an append. If there is none, a full room loses its oldest event. */
    Optional<EventId> select() {
        while (true) {
            try {
                StreamRoom found = streams.lockAndFindRoom(room);
                // Reading a sealed event would block.
                if (found == null || found.length() < eventsMax || found.sealedLength() != 0) {
                    return Optional.empty();
                }
                if (countOlderHalf(found)) {
                    if (byClass.isEmpty()) {
                        return Optional.empty();
                    }
                    EventId selected = takeOldest(found, classToEvict());
                    if (selected != null) {
                        return Optional.of(selected);
                    }
                }
            } finally {
                streams.unlock();
            }
        }
    }

    /** Counts further events, and returns whether it has reached the newer half. */
    private boolean countOlderHalf(StreamRoom found) {
        for (int scanned = 0; scanned < SCANNED_PER_LOCK_MAX; scanned++) {
            long offset = found.ceiling(countedOffset);
            if (offset < 0 || EpochSequenceNumbers.count(offset, found.nextOffset()) <= eventsMax / 2) {
                return true;
            }
            byClass.computeIfAbsent(classOf(found.event(offset)), _ -> new Candidates(offset)).count++;
            countedOffset = offset + 1;
        }
        return false;
    }

    private String classToEvict() {
        Comparator<Candidates> byCountThenAge =
                Comparator.<Candidates>comparingLong(each -> each.count).thenComparingLong(each -> -each.firstOffset);
        return byClass.containsKey(REFUSALS)
                ? REFUSALS
                : byClass.entrySet().stream()
                        .max(Map.Entry.comparingByValue(byCountThenAge))
                        .orElseThrow()
                        .getKey();
    }

    /** Returns the oldest candidate of a class; null if the search must be repeated. */
    private @Nullable EventId takeOldest(StreamRoom found, String eventClass) {
        Candidates candidates = byClass.remove(eventClass);
        for (int scanned = 0; candidates != null && scanned < SCANNED_PER_LOCK_MAX; scanned++) {
            long offset = found.ceiling(candidates.firstOffset);
            if (offset < 0 || offset >= countedOffset) {
                return null;
            }
            candidates.firstOffset = offset + 1;
            long event = found.event(offset);
            if (classOf(event).equals(eventClass)) {
                if (--candidates.count > 0) {
                    byClass.put(eventClass, candidates);
                }
                return new EventId(
                        EventId.Kind.EXPLICIT, StoredStreamEvent.idMillis(event), StoredStreamEvent.idNumber(event));
            }
        }
        if (candidates != null) {
            byClass.put(eventClass, candidates);
        }
        return null;
    }

    private String classOf(long event) {
        String type = AuditEvent.storedText(fields.of(event), StreamEventFieldFormat.EVENT);
        return AuditEvent.isRefusal(type) ? REFUSALS : type;
    }
}
