package io.synap.engine.tiering;

import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.Varint;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.StreamOperation.EventId;

/**
 * Decodes the events of one chunk of a {@link SealedRun}, including removed ones. Confined to its shard's lock.
 *
 * <p>A chunk starts with four varints: its number of events, the position of their fields in the content, the milliseconds of the first
 * id, and the last position among the shard's appends before it. Each event has a control byte, whose low half contains its flags, and
 * then differences from the event before it, as varints:
 *
 * <pre>
 * length of the fields                     signed
 * skipped offsets                          with GAP
 * milliseconds of the id                   with MILLIS
 * number of the id, from the next one      with NUMBER, signed
 * time minus the milliseconds of the id    with SKEW, signed
 * position among the shard's appends       with the flag CAUSAL, signed
 * </pre>
 */
public final class RunOutlineReader {
    /** The flags of an event that an outline keeps. */
    static final int FLAGS = 0xf;

    /** The one flag that an outline knows: the event has a position among the shard's appends. */
    public static final int CAUSAL = 1 << 3;

    static final int GAP = 1 << 4;
    static final int MILLIS = 1 << 5;
    static final int NUMBER = 1 << 6;
    static final int SKEW = 1 << 7;

    private long outline;
    private int at;
    private int left;
    private long skew;
    private long ownPlace;
    /** The position of the first event of a copied run; -1 in other runs. */
    private long copiedPlace;

    // The current event.
    public int index;
    public int flags;
    public long offset;
    public long millis;
    public long number;
    public int position;
    public int length;

    /** Starts before the first event of a chunk. */
    public RunOutlineReader of(SealedRun run, int chunk) {
        outline = run.outline;
        at = run.eventsPosition(chunk);
        copiedPlace = run.copied ? run.firstPlace : -1;
        left = (int) varint();
        position = (int) varint();
        millis = varint();
        ownPlace = varint();
        index = run.firstIndex(chunk) - 1;
        offset = run.baseOffset(chunk) - 1;
        number = -1;
        length = 0;
        skew = 0;
        return this;
    }

    /** Moves to the next event; false if the chunk has no more. */
    public boolean next() {
        if (left == 0) {
            return false;
        }
        left--;
        index++;
        int control = nextByte();
        flags = control & FLAGS;
        position += length;
        length += (int) signed();
        offset += 1 + ((control & GAP) != 0 ? varint() : 0);
        if ((control & MILLIS) != 0) {
            millis += varint();
            number = -1;
        }
        number += 1 + ((control & NUMBER) != 0 ? signed() : 0);
        skew += (control & SKEW) != 0 ? signed() : 0;
        ownPlace += (control & CAUSAL) != 0 ? signed() : 0;
        return true;
    }

    public long time() {
        return millis + skew;
    }

    /** The position among the shard's appends of the last event with a cause up to here. */
    public long place() {
        return copiedPlace < 0 ? ownPlace : copiedPlace + index;
    }

    /** Negative, 0 or positive if the event's id is less than, equal to or greater than this one. */
    public int compareId(long otherMillis, long otherNumber) {
        return EventId.compare(millis, number, otherMillis, otherNumber);
    }

    private long signed() {
        return Varint.signed(varint());
    }

    private long varint() {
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
        return RawMemory.getUnsignedByte(LargeValueAllocator.address(outline, at++));
    }
}
