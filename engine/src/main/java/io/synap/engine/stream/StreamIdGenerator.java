package io.synap.engine.stream;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.StreamOperation.EventId;
import org.jspecify.annotations.Nullable;

/**
 * Calculates the id of the next event by the rules of Redis Streams. Confined to its owner, which reuses it.
 *
 * <p>Ids always rise. An automatic id is the current time, or follows the last id if time has not advanced. Source: the
 * Redis documentation of XADD, "Specifying a Stream ID as an argument".
 */
final class StreamIdGenerator {
    private static final int EXPLICIT = EventId.Kind.EXPLICIT.code();
    private static final int PARTIAL = EventId.Kind.PARTIAL.code();
    private static final int CLOCK = EventId.Kind.CLOCK.code();

    /** The milliseconds of the last id. */
    long millis;

    /** The sequence number of the last id. Both parts of an id are unsigned, so -1 is their maximum. */
    long number;

    /** Starts after this id. */
    void startAfter(long lastMillis, long lastNumber) {
        millis = lastMillis;
        number = lastNumber;
    }

    /**
     * Reads the requested id from the body and advances to it. Returns null, or an error if that id cannot be assigned.
     */
    @Nullable
    ErrorCode next(OperationBodyReader body, long now) {
        int kind = body.getByte();
        if (kind == EXPLICIT) {
            return explicit(body.getLong(), body.getLong());
        }
        if (kind == PARTIAL) {
            return partial(body.getLong());
        }
        return automatic(kind == CLOCK ? body.getLong() : now);
    }

    private @Nullable ErrorCode automatic(long now) {
        if (isExhausted()) {
            return ErrorCode.EVENT_IDS_EXHAUSTED;
        }
        if (Long.compareUnsigned(now, millis) > 0) {
            millis = now;
            number = 0;
        } else if (number == -1) {
            millis++;
            number = 0;
        } else {
            number++;
        }
        return null;
    }

    private @Nullable ErrorCode explicit(long requestedMillis, long requestedNumber) {
        if (requestedMillis == 0 && requestedNumber == 0) {
            return ErrorCode.EVENT_ID_ZERO;
        }
        if (isExhausted()) {
            return ErrorCode.EVENT_IDS_EXHAUSTED;
        }
        if (EventId.compare(requestedMillis, requestedNumber, millis, number) <= 0) {
            return ErrorCode.EVENT_ID_TOO_SMALL;
        }
        millis = requestedMillis;
        number = requestedNumber;
        return null;
    }

    private @Nullable ErrorCode partial(long requestedMillis) {
        if (isExhausted()) {
            return ErrorCode.EVENT_IDS_EXHAUSTED;
        }
        int byMillis = Long.compareUnsigned(requestedMillis, millis);
        if (byMillis < 0 || (byMillis == 0 && number == -1)) {
            return ErrorCode.EVENT_ID_TOO_SMALL;
        }
        number = byMillis == 0 ? number + 1 : 0;
        millis = requestedMillis;
        return null;
    }

    private boolean isExhausted() {
        return millis == -1 && number == -1;
    }
}
