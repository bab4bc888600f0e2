package io.synap.server.data.collection.bits;

import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.server.transport.resp.codec.RespPrefixedException;
import java.util.Arrays;

/**
 * A mutable copy of a HyperLogLog in Redis's format. Confined to one event loop, which reuses it.
 *
 * <p>See Flajolet et al., "HyperLogLog: the analysis of a near-optimal cardinality estimation algorithm" (2007).
 *
 * <pre>
 * header  "HYLL", u8 0 for dense or 1 for sparse, 3 unused bytes, u64 cached count; its highest bit marks it as stale
 * dense   16,384 registers of six bits, starting with the lowest bits of a byte
 * sparse  runs of registers: 00nnnnnn and 01nnnnnn nnnnnnnn for n + 1 zeros, 1vvvvvnn for n + 1 registers with the value v + 1
 * </pre>
 */
final class HyperLogLog {
    /** The offset of the header byte that is 0 for dense and 1 for sparse. */
    private static final int ENCODING_OFFSET = 4;

    private static final int CACHED_COUNT_OFFSET = 8;

    /** The six bits of a dense register. */
    private static final int REGISTER_MASK = 63;

    static final int INDEX_BITS = 14;
    static final int REGISTERS = 1 << INDEX_BITS;

    /** The offset of the header byte that marks the cached count as stale. */
    static final int STALE_FLAG_OFFSET = 15;

    private static final int HEADER_BYTES = 16;
    private static final int MAGIC = 'H' | 'Y' << 8 | 'L' << 16 | 'L' << 24;
    private static final int DENSE_BYTES = HEADER_BYTES + REGISTERS * 6 / 8;
    private static final int BYTES_MAX = HEADER_BYTES + 2 * REGISTERS;

    /** The default of hll-sparse-max-bytes. */
    private static final int SPARSE_BYTES_MAX = 3000;

    private static final int SPARSE_VALUE_MAX = 32;
    private static final int VALUE_RUN_MAX = 4;
    private static final int SHORT_ZERO_RUN_MAX = 64;

    /** After a change, Redis merges adjacent runs of equal value for this many steps. */
    private static final int MERGE_STEPS = 5;

    private final NativeBuffer buffer = new NativeBuffer(BYTES_MAX + Long.BYTES);
    private final long bufferAddress = buffer.address();

    /** The decoded registers while the encoding is sparse. */
    private final byte[] sparseRegisters = new byte[REGISTERS];

    private int length;

    /**
     * The byte offset of the sparse run that precedes the last changed run. The search for a higher register resumes
     * there.
     */
    private int searchHintOffset;

    /** The first register of the run at {@link #searchHintOffset}; REGISTERS if nothing has changed since loading. */
    private int searchHintRegister;

    long address() {
        return bufferAddress;
    }

    int length() {
        return length;
    }

    boolean isDense() {
        return byteAt(ENCODING_OFFSET) == 0;
    }

    /**
     * Loads and validates the header of the entry at a native address, and returns its cached cardinality; negative if
     * that is stale.
     *
     * @throws SynapException WRONG_TYPE if the entry has no valid header
     */
    long loadHeaderAndGetCachedCount(long entryAddress) {
        length = KeyValueEntry.valueLength(entryAddress);
        KeyValueEntry.copyValue(entryAddress, 0, Math.min(length, HEADER_BYTES), bufferAddress);
        if (length < HEADER_BYTES
                || RawMemory.getInt(bufferAddress) != MAGIC
                || byteAt(ENCODING_OFFSET) > 1
                || (isDense() && length != DENSE_BYTES)) {
            throw new SynapException(ErrorCode.WRONG_TYPE, "Key is not a valid HyperLogLog string value.");
        }
        return RawMemory.getLong(bufferAddress + CACHED_COUNT_OFFSET);
    }

    /**
     * Loads a copy of an entry, or an empty HyperLogLog if the entry is 0.
     *
     * @throws SynapException WRONG_TYPE if the string is not a HyperLogLog, or is corrupt
     */
    void load(long entryAddress) {
        if (entryAddress == 0) {
            // Write the magic, followed by the encoding byte 1 (sparse).
            RawMemory.putLong(bufferAddress, MAGIC | 1L << 32);
            RawMemory.putLong(bufferAddress + CACHED_COUNT_OFFSET, 0);
            length = putRun(HEADER_BYTES, 0, REGISTERS);
        } else {
            var _ = loadHeaderAndGetCachedCount(entryAddress);
            ensureIntact(length <= BYTES_MAX);
            KeyValueEntry.copyValue(entryAddress, 0, length, bufferAddress);
        }
        if (!isDense()) {
            decodeSparseRegisters();
        }
    }

    private void decodeSparseRegisters() {
        Arrays.fill(sparseRegisters, (byte) 0);
        int index = 0;
        int offset = HEADER_BYTES;
        for (; offset < length; offset += runBytes(offset)) {
            int end = index + runLength(offset);
            ensureIntact(end <= REGISTERS);
            if (runValue(offset) != 0) {
                Arrays.fill(sparseRegisters, index, end, (byte) runValue(offset));
            }
            index = end;
        }
        ensureIntact(index == REGISTERS && offset == length);
        searchHintRegister = REGISTERS;
    }

    private static void ensureIntact(boolean isIntact) {
        if (!isIntact) {
            throw new RespPrefixedException(ErrorCode.WRONG_TYPE, "INVALIDOBJ", "Corrupted HLL object detected");
        }
    }

    /** The offset of the two bytes that contain a register in the dense format. */
    static int denseOffset(int index) {
        return Math.min(HEADER_BYTES + index * 6 / 8, DENSE_BYTES - 2);
    }

    private static int denseShift(int index) {
        return index * 6 - 8 * (denseOffset(index) - HEADER_BYTES);
    }

    private int denseValue(int index) {
        return RawMemory.getUnsignedShort(bufferAddress + denseOffset(index)) >>> denseShift(index) & REGISTER_MASK;
    }

    /** Merges this HyperLogLog into an array of registers, by taking the maximum of each pair. */
    void mergeInto(byte[] maxima) {
        boolean isDense = isDense();
        for (int i = 0; i < REGISTERS; i++) {
            maxima[i] = (byte) Math.max(maxima[i], isDense ? denseValue(i) : sparseRegisters[i]);
        }
    }

    /** Marks the cached count as stale, and returns whether it was valid before. */
    boolean invalidateCachedCount() {
        int before = byteAt(STALE_FLAG_OFFSET);
        RawMemory.putByte(bufferAddress + STALE_FLAG_OFFSET, (byte) (before | 0x80));
        return before < 0x80;
    }

    /** Raises a register to a value, and returns whether it was lower. */
    boolean raiseRegister(int index, int value) {
        if (value <= (isDense() ? denseValue(index) : sparseRegisters[index])) {
            return false;
        }
        if (isDense() || value > SPARSE_VALUE_MAX || !tryPutSparse(index, value)) {
            convertToDense();
            putDense(index, value);
        }
        return true;
    }

    void convertToDense() {
        if (!isDense()) {
            RawMemory.putByte(bufferAddress + ENCODING_OFFSET, (byte) 0);
            length = DENSE_BYTES;
            for (int i = 0; i < REGISTERS; i++) {
                putDense(i, sparseRegisters[i]);
            }
        }
    }

    private void putDense(int index, int value) {
        long address = bufferAddress + denseOffset(index);
        int shift = denseShift(index);
        RawMemory.putShort(
                address, (short) ((RawMemory.getUnsignedShort(address) & ~(REGISTER_MASK << shift)) | value << shift));
    }

    /** Splits the run of a register into up to three. Returns false if the string would become too long for this format. */
    private boolean tryPutSparse(int index, int value) {
        boolean canResumeAtHint =
                searchHintRegister < REGISTERS && index >= searchHintRegister + runLength(searchHintOffset);
        int offset = canResumeAtHint ? searchHintOffset : HEADER_BYTES;
        int runStartRegister = canResumeAtHint ? searchHintRegister : 0;
        searchHintOffset = offset;
        searchHintRegister = runStartRegister;
        while (runStartRegister + runLength(offset) <= index) {
            searchHintOffset = offset;
            searchHintRegister = runStartRegister;
            runStartRegister += runLength(offset);
            offset += runBytes(offset);
        }
        int oldValue = runValue(offset);
        int before = index - runStartRegister;
        int after = runLength(offset) - before - 1;
        int end = offset + runBytes(offset);
        int growth = encodedRunBytes(before) + 1 + encodedRunBytes(after) - runBytes(offset);
        if (growth > 0 && length + growth > SPARSE_BYTES_MAX) {
            return false;
        }
        shiftTail(end, growth);
        // Write three runs: the registers before the changed one, the changed register, and those after it.
        var _ = putRun(putRun(putRun(offset, oldValue, before), value, 1), oldValue, after);
        sparseRegisters[index] = (byte) value;
        mergeRuns(searchHintOffset);
        return true;
    }

    private void mergeRuns(int from) {
        int offset = from;
        for (int step = 0; step < MERGE_STEPS && offset + 1 < length; step++) {
            int value = runValue(offset);
            if (value != 0
                    && runValue(offset + 1) == value
                    && runLength(offset) + runLength(offset + 1) <= VALUE_RUN_MAX) {
                var _ = putRun(offset, value, runLength(offset) + runLength(offset + 1));
                shiftTail(offset + 2, -1);
            } else {
                offset += runBytes(offset);
            }
        }
    }

    /** Moves the bytes from an offset on. */
    private void shiftTail(int from, int distance) {
        RawMemory.copy(bufferAddress + from, bufferAddress + from + distance, length - from);
        length += distance;
    }

    private static int encodedRunBytes(int runLength) {
        return runLength == 0 ? 0 : runLength <= SHORT_ZERO_RUN_MAX ? 1 : 2;
    }

    /** Writes a run unless it is empty, and returns the offset after it. */
    private int putRun(int offset, int value, int count) {
        if (count > SHORT_ZERO_RUN_MAX) {
            RawMemory.putShort(bufferAddress + offset, Short.reverseBytes((short) (0x4000 | (count - 1))));
        } else if (count > 0) {
            RawMemory.putByte(
                    bufferAddress + offset, (byte) ((value == 0 ? 0 : 0x80 | (value - 1) << 2) | (count - 1)));
        }
        return offset + encodedRunBytes(count);
    }

    private int runBytes(int offset) {
        return byteAt(offset) >>> 6 == 1 ? 2 : 1;
    }

    /**
     * Decodes the number of registers in a sparse run: VAL (1vvvvvnn), XZERO (01nnnnnn nnnnnnnn) or ZERO (00nnnnnn).
     */
    private int runLength(int offset) {
        int opcode = byteAt(offset);
        return 1 + (opcode >= 0x80 ? opcode & 3 : opcode >= 0x40 ? (opcode & 0x3f) << 8 | byteAt(offset + 1) : opcode);
    }

    private int runValue(int offset) {
        return byteAt(offset) >= 0x80 ? (byteAt(offset) >>> 2 & 0x1f) + 1 : 0;
    }

    private int byteAt(int offset) {
        return RawMemory.getUnsignedByte(bufferAddress + offset);
    }
}
