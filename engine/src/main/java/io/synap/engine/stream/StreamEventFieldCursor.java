package io.synap.engine.stream;

import io.synap.engine.memory.KeyHash;
import io.synap.engine.memory.LargeValueAllocator;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.StreamEventFieldFormat;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over an event's fields without allocation. Confined to its owner, which reuses it. Its addresses are valid
 * as long as the event is.
 *
 * <p>In a large event, a name or value may span several 64 KiB chunks. It then has no address and must be copied. Its
 * position within the fields is also its position in the {@link io.synap.engine.memory.LargeValueHandle}.
 */
public final class StreamEventFieldCursor {
    private static final int CHUNK_BYTES = 1 << 16;
    /** Values are hashed in parts of this size, because a value may continue in the next chunk. */
    private static final int HASHED_BYTES = 256;

    /** The address of the fields, or 0 if they are stored as a large value. */
    private long fields;

    private long largeValue;
    private int end;
    private int next;
    private int code;
    private int namePosition;
    private int nameLength;
    private int valuePosition;
    private int valueLength;
    private @Nullable NativeBuffer scratch;

    /** Starts before the first field. */
    public StreamEventFieldCursor of(long event) {
        boolean large = StoredStreamEvent.isLarge(event);
        fields = large ? 0 : StoredStreamEvent.fields(event);
        largeValue = large ? StoredStreamEvent.largeValue(event) : 0;
        end = StoredStreamEvent.fieldsLength(event);
        next = 0;
        return this;
    }

    /** Starts before the first field in an encoded operation. */
    public StreamEventFieldCursor of(long address, int length) {
        fields = address;
        largeValue = 0;
        end = length;
        next = 0;
        return this;
    }

    /** Moves to the next field; false if there is none. */
    public boolean next() {
        if (next >= end) {
            return false;
        }
        code = fields != 0
                ? RawMemory.getUnsignedByte(fields + next)
                : RawMemory.getUnsignedByte(LargeValueAllocator.address(largeValue, next));
        int at = next + 1;
        nameLength = StreamEventFieldFormat.nameLength(code);
        if (code == 0) {
            nameLength = varint(at);
            at += StreamEventFieldFormat.varintBytes(nameLength);
            namePosition = at;
            at += nameLength;
        }
        valueLength = varint(at);
        valuePosition = at + StreamEventFieldFormat.varintBytes(valueLength);
        next = valuePosition + valueLength;
        return true;
    }

    /** Advances to the next field with this well-known name, and returns false if there is none. */
    public boolean seek(int fieldCode) {
        while (next()) {
            if (code == fieldCode) {
                return true;
            }
        }
        return false;
    }

    /** The code of a well-known name, see {@link StreamEventFieldFormat}; 0 for other names. */
    public int code() {
        return code;
    }

    public int nameLength() {
        return nameLength;
    }

    /** Returns the address of the name, or 0 if it spans chunks. */
    public long nameAddress() {
        return code != 0 ? StreamEventFieldFormat.nameAddress(code) : address(namePosition, nameLength);
    }

    public void copyName(long target) {
        if (code != 0) {
            RawMemory.copy(StreamEventFieldFormat.nameAddress(code), target, nameLength);
        } else {
            copy(namePosition, nameLength, target);
        }
    }

    public int valueLength() {
        return valueLength;
    }

    /** Returns the address of the value, or 0 if it spans chunks. */
    public long valueAddress() {
        return address(valuePosition, valueLength);
    }

    /** The position of the value within the fields. */
    public int valuePosition() {
        return valuePosition;
    }

    /** Copies a part of the value. */
    public void copyValue(int from, int length, long target) {
        copy(valuePosition + from, length, target);
    }

    boolean valueIs(long address, int length) {
        if (valueLength != length) {
            return false;
        }
        if (fields != 0) {
            return RawMemory.same(fields + valuePosition, address, length);
        }
        int done = 0;
        while (done < length) {
            int part = Math.min(length - done, CHUNK_BYTES - ((valuePosition + done) & (CHUNK_BYTES - 1)));
            if (!RawMemory.same(LargeValueAllocator.address(largeValue, valuePosition + done), address + done, part)) {
                return false;
            }
            done += part;
        }
        return true;
    }

    boolean sameValue(StreamEventFieldCursor other) {
        if (valueLength != other.valueLength) {
            return false;
        }
        int done = 0;
        while (done < valueLength) {
            int part = Math.min(HASHED_BYTES, valueLength - done);
            if (!RawMemory.same(
                    contiguous(valuePosition + done, part), other.contiguous(other.valuePosition + done, part), part)) {
                return false;
            }
            done += part;
        }
        return true;
    }

    /** A hash of the value, which does not depend on how it is stored. */
    long valueHash(long seed) {
        return hash(valuePosition, valueLength, seed);
    }

    long nameHash(long seed) {
        return code != 0 ? hash(nameAddress(), nameLength, seed) : hash(namePosition, nameLength, seed);
    }

    private long hash(int from, int length, long seed) {
        long hash = seed;
        int at = 0;
        do {
            int part = Math.min(HASHED_BYTES, length - at);
            hash = KeyHash.hash(contiguous(from + at, part), part, hash);
            at += part;
        } while (at < length);
        return hash;
    }

    /** The hash of a value at one address. */
    static long hash(long value, int length, long seed) {
        long hash = seed;
        int at = 0;
        do {
            int part = Math.min(HASHED_BYTES, length - at);
            hash = KeyHash.hash(value + at, part, hash);
            at += part;
        } while (at < length);
        return hash;
    }

    private long contiguous(int at, int length) {
        long address = address(at, length);
        if (address == 0 && length > 0) {
            NativeBuffer copy = scratch == null ? new NativeBuffer(HASHED_BYTES) : scratch;
            scratch = copy;
            address = copy.address();
            copy(at, length, address);
        }
        return address;
    }

    private long address(int at, int length) {
        if (fields != 0) {
            return fields + at;
        }
        boolean inOneChunk = (at & (CHUNK_BYTES - 1)) + (long) length <= CHUNK_BYTES;
        return inOneChunk && length > 0 ? LargeValueAllocator.address(largeValue, at) : 0;
    }

    private void copy(int at, int length, long target) {
        if (fields != 0) {
            RawMemory.copy(fields + at, target, length);
        } else if (length > 0) {
            LargeValueAllocator.copy(largeValue, at, length, target);
        }
    }

    private int varint(int at) {
        if (fields != 0) {
            return StreamEventFieldFormat.varint(fields + at);
        }
        int number = 0;
        for (int i = 0; ; i++) {
            int part = RawMemory.getByte(LargeValueAllocator.address(largeValue, at + i));
            number |= (part & 0x7f) << (7 * i);
            if (part >= 0) {
                return number;
            }
        }
    }
}
