package io.synap.logs.query.tail;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The position of a tail's next record. Immutable.
 *
 * @param epoch the epoch of the records room
 * @param offset the event's offset in that room
 * @param index the record's index in that event
 */
public record LiveTailCursor(long epoch, long offset, int index) {
    private static final Pattern SYNTAX = Pattern.compile("([1-9]\\d{0,17})-(\\d{1,18})-(\\d{1,9})");

    /** @throws SynapException INVALID_CURSOR */
    public static LiveTailCursor parse(String text) {
        Matcher parts = SYNTAX.matcher(text);
        if (!parts.matches()) {
            throw new SynapException(ErrorCode.INVALID_CURSOR, "the cursor is not a live tail cursor");
        }
        return new LiveTailCursor(
                Long.parseLong(parts.group(1)), Long.parseLong(parts.group(2)), Integer.parseInt(parts.group(3)));
    }

    public String text() {
        return epoch + "-" + offset + "-" + index;
    }

    /** Returns the room cursor just before this record's event. */
    public String roomCursor() {
        return epoch + "-" + (offset - 1);
    }
}
