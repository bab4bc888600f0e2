package io.synap.engine.tiering;

import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.Varint;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.StreamOperation.EventId;

/**
 * Decodes the event outlines of one chunk of a {@link SealedHistoryFile}, including removed events. Confined to its
 * shard's lock.
 *
 * <p>A chunk starts with four varints: its number of events, the position of their fields in the file's content, the
 * milliseconds of the first id, and the last append position before the chunk. (An append position orders an event
 * among all appends of the shard.) Each event has a control byte, whose low half contains its flags, and then deltas
 * from the previous event, as varints:
 *
 * <pre>
 * length of the fields                     signed
 * skipped offsets                          with GAP
 * milliseconds of the id                   with MILLIS
 * id number, relative to the expected one  with NUMBER, signed
 * time minus the milliseconds of the id    with SKEW, signed
 * append position                          with the flag CAUSAL, signed
 * </pre>
 */
public final class HistoryFileOutlineReader {
    /** The flags of an event that an outline keeps. */
    static final int FLAGS = 0xf;

    /**
     * The only event flag that the outline format interprets: the event has a correlation or causation id, and so an
     * append position.
     */
    public static final int CAUSAL = 1 << 3;

    static final int GAP = 1 << 4;
    static final int MILLIS = 1 << 5;
    static final int NUMBER = 1 << 6;
    static final int SKEW = 1 << 7;

    private long outline;
    private int readPosition;
    private int remaining;
    private long skew;
    private long storedAppendPosition;
    /** The append position of the first event if the file belongs to a copied room, otherwise -1. */
    private long copyAppendPosition;

    // The current event.
    public int index;
    public int flags;
    public long offset;
    public long millis;
    public long number;
    public int position;
    public int length;

    /** Starts before the first event of a chunk. */
    public HistoryFileOutlineReader of(SealedHistoryFile file, int chunk) {
        outline = file.outline;
        readPosition = file.eventsPosition(chunk);
        copyAppendPosition = file.copied ? file.firstAppendPosition : -1;
        remaining = (int) readVarint();
        position = (int) readVarint();
        millis = readVarint();
        storedAppendPosition = readVarint();
        index = file.firstIndex(chunk) - 1;
        offset = file.baseOffset(chunk) - 1;
        number = -1;
        length = 0;
        skew = 0;
        return this;
    }

    /** Moves to the next event; false if the chunk has no more. */
    public boolean next() {
        if (remaining == 0) {
            return false;
        }
        remaining--;
        index++;
        int control = nextByte();
        flags = control & FLAGS;
        position += length;
        length += (int) readSigned();
        offset += 1 + ((control & GAP) != 0 ? readVarint() : 0);
        if ((control & MILLIS) != 0) {
            millis += readVarint();
            number = -1;
        }
        number += 1 + ((control & NUMBER) != 0 ? readSigned() : 0);
        skew += (control & SKEW) != 0 ? readSigned() : 0;
        storedAppendPosition += (control & CAUSAL) != 0 ? readSigned() : 0;
        return true;
    }

    public long time() {
        return millis + skew;
    }

    /** Returns the append position of the last CAUSAL event read so far. */
    public long appendPosition() {
        return copyAppendPosition < 0 ? storedAppendPosition : copyAppendPosition + index;
    }

    /** Negative, 0 or positive if the event's id is less than, equal to or greater than this one. */
    public int compareId(long otherMillis, long otherNumber) {
        return EventId.compare(millis, number, otherMillis, otherNumber);
    }

    private long readSigned() {
        return Varint.signed(readVarint());
    }

    private long readVarint() {
        long value = 0;
        for (int shift = 0; ; shift += 7) {
            int part = nextByte();
            value |= (long) (part & 0x7f) << shift;
            if (part < 0x80) {
                return value;
            }
        }
    }

    private int nextByte() {
        return RawMemory.getUnsignedByte(LargeValueAllocator.address(outline, readPosition++));
    }
}
