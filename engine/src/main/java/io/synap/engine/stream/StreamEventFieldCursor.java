package io.synap.engine.stream;

import io.synap.engine.memory.KeyHash;
import io.synap.engine.memory.LargeValueAllocator;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.StreamEventFieldFormat;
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
    private static final int HASH_BLOCK_BYTES = 256;

    /** The address of the fields, or 0 if they are stored as a large value. */
    private long fieldsAddress;

    private long largeValue;
    private int fieldsLength;
    private int nextFieldPosition;
    private int code;
    private int namePosition;
    private int nameLength;
    private int valuePosition;
    private int valueLength;
    private @Nullable NativeBuffer scratch;

    /** Starts before the first field. */
    public StreamEventFieldCursor of(long event) {
        boolean large = StoredStreamEvent.isLarge(event);
        fieldsAddress = large ? 0 : StoredStreamEvent.fields(event);
        largeValue = large ? StoredStreamEvent.largeValue(event) : 0;
        fieldsLength = StoredStreamEvent.fieldsLength(event);
        nextFieldPosition = 0;
        return this;
    }

    /** Starts before the first field in an encoded operation. */
    public StreamEventFieldCursor of(long address, int length) {
        fieldsAddress = address;
        largeValue = 0;
        fieldsLength = length;
        nextFieldPosition = 0;
        return this;
    }

    /**
     * Moves to the next field; false if there is none. A field is a one-byte name code, the length-prefixed name if
     * that code is 0, and the length-prefixed value. Lengths are varints.
     */
    public boolean next() {
        if (nextFieldPosition >= fieldsLength) {
            return false;
        }
        code = fieldsAddress != 0
                ? RawMemory.getUnsignedByte(fieldsAddress + nextFieldPosition)
                : RawMemory.getUnsignedByte(LargeValueAllocator.address(largeValue, nextFieldPosition));
        int position = nextFieldPosition + 1;
        nameLength = StreamEventFieldFormat.nameLength(code);
        if (code == 0) {
            nameLength = varint(position);
            position += StreamEventFieldFormat.varintBytes(nameLength);
            namePosition = position;
            position += nameLength;
        }
        valueLength = varint(position);
        valuePosition = position + StreamEventFieldFormat.varintBytes(valueLength);
        nextFieldPosition = valuePosition + valueLength;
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
        if (fieldsAddress != 0) {
            return RawMemory.contentEquals(fieldsAddress + valuePosition, address, length);
        }
        int comparedBytes = 0;
        while (comparedBytes < length) {
            int part = Math.min(
                    length - comparedBytes, CHUNK_BYTES - ((valuePosition + comparedBytes) & (CHUNK_BYTES - 1)));
            if (!RawMemory.contentEquals(
                    LargeValueAllocator.address(largeValue, valuePosition + comparedBytes),
                    address + comparedBytes,
                    part)) {
                return false;
            }
            comparedBytes += part;
        }
        return true;
    }

    boolean sameValue(StreamEventFieldCursor other) {
        if (valueLength != other.valueLength) {
            return false;
        }
        int comparedBytes = 0;
        while (comparedBytes < valueLength) {
            int part = Math.min(HASH_BLOCK_BYTES, valueLength - comparedBytes);
            if (!RawMemory.contentEquals(
                    contiguous(valuePosition + comparedBytes, part),
                    other.contiguous(other.valuePosition + comparedBytes, part),
                    part)) {
                return false;
            }
            comparedBytes += part;
        }
        return true;
    }

    /** A hash of the value, which does not depend on how it is stored. */
    long valueHash(long seed) {
        return hashRange(valuePosition, valueLength, seed);
    }

    long nameHash(long seed) {
        return code != 0 ? hash(nameAddress(), nameLength, seed) : hashRange(namePosition, nameLength, seed);
    }

    private long hashRange(int from, int length, long seed) {
        long hash = seed;
        int position = 0;
        do {
            int part = Math.min(HASH_BLOCK_BYTES, length - position);
            hash = KeyHash.hash(contiguous(from + position, part), part, hash);
            position += part;
        } while (position < length);
        return hash;
    }

    /** The hash of a value at one address. */
    static long hash(long value, int length, long seed) {
        long hash = seed;
        int position = 0;
        do {
            int part = Math.min(HASH_BLOCK_BYTES, length - position);
            hash = KeyHash.hash(value + position, part, hash);
            position += part;
        } while (position < length);
        return hash;
    }

    /**
     * Returns the address of a short range of the fields. A range that spans chunks is first copied to the scratch
     * buffer.
     */
    private long contiguous(int position, int length) {
        long address = address(position, length);
        if (address == 0 && length > 0) {
            NativeBuffer copy = scratch == null ? new NativeBuffer(HASH_BLOCK_BYTES) : scratch;
            scratch = copy;
            address = copy.address();
            copy(position, length, address);
        }
        return address;
    }

    private long address(int position, int length) {
        if (fieldsAddress != 0) {
            return fieldsAddress + position;
        }
        boolean inOneChunk = (position & (CHUNK_BYTES - 1)) + (long) length <= CHUNK_BYTES;
        return inOneChunk && length > 0 ? LargeValueAllocator.address(largeValue, position) : 0;
    }

    private void copy(int position, int length, long target) {
        if (fieldsAddress != 0) {
            RawMemory.copy(fieldsAddress + position, target, length);
        } else if (length > 0) {
            LargeValueAllocator.copy(largeValue, position, length, target);
        }
    }

    private int varint(int position) {
        if (fieldsAddress != 0) {
            return StreamEventFieldFormat.getVarint(fieldsAddress + position);
        }
        int number = 0;
        for (int i = 0; ; i++) {
            int part = RawMemory.getByte(LargeValueAllocator.address(largeValue, position + i));
            number |= (part & 0x7f) << (7 * i);
            if (part >= 0) {
                return number;
            }
        }
    }
}
