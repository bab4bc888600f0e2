package io.synap.engine.session;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.memory.Varint;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.IdempotencyLimits;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes results, see {@link IdempotentResult}. Confined to its shard's lock.
 *
 * <p>Items are written as runs with the same error and with numbers that are equal or consecutive. Each run is a varint
 * with the number of items; a u8 with the error and whether the numbers rise; and a signed varint with the difference
 * between its first number and the last number of the previous run. So the result of a batch of new messages takes only
 * a few bytes, whatever its size.
 */
final class IdempotentResultWriter {
    /** The item errors in the order of their stored codes, which start at 1. Code 0 means no error. */
    private static final List<ErrorCode> ERRORS =
            List.of(ErrorCode.MESSAGE_NOT_FOUND, ErrorCode.LEASE_LOST, ErrorCode.EVENT_NOT_FOUND);

    private static final int ASCENDING = 0x80;
    private static final int RUN_BYTES_MAX = 2 * Varint.BYTES_MAX + 1;
    private static final int RETAINED_BUFFER_BYTES_MAX = 16 * 1024;

    private final NativeBuffer buffer = new NativeBuffer(512);
    private int length;
    private int dataKind;

    /** Collects the part of a result that follows the header. A result that is too large is marked as discarded. */
    void collect(OperationOutcome outcome, RecordingResultSink resultSink) {
        length = 0;
        dataKind = resultSink.kind();
        if (dataKind == IdempotentResult.DISCARDED || (outcome.count() == 0 && dataKind == IdempotentResult.NOTHING)) {
            return;
        }
        buffer.releaseIfLargerThan(RETAINED_BUFFER_BYTES_MAX);
        long start = buffer.ensureCapacity(4 + (long) RUN_BYTES_MAX * outcome.count() + resultSink.length(), 0);
        RawMemory.putInt(start, outcome.count());
        long end = putItems(start + 4, outcome);
        if (end == 0 || end - start + resultSink.length() > IdempotencyLimits.RESULT_BYTES_MAX) {
            dataKind = IdempotentResult.DISCARDED;
            return;
        }
        RawMemory.copy(resultSink.address(), end, resultSink.length());
        length = (int) (end - start) + resultSink.length();
    }

    /** The length of the whole result. */
    int length() {
        return IdempotentResult.HEAD_BYTES + length;
    }

    /** Marks the result as discarded, because the session has no capacity for it. */
    void discard() {
        length = 0;
        dataKind = IdempotentResult.DISCARDED;
    }

    /** Writes the collected result to memory of {@link #length} bytes. */
    void write(long result, byte type, long number, int part, OperationOutcome outcome) {
        IdempotentResult.putHead(result, type, number, part, dataKind, outcome.number(), outcome.version());
        RawMemory.copy(buffer.address(), result + IdempotentResult.HEAD_BYTES, length);
    }

    /** Returns the address after the items; 0 if an item has an error without a code. */
    private static long putItems(long target, OperationOutcome outcome) {
        long at = target;
        long last = -1;
        int item = 0;
        while (item < outcome.count()) {
            ErrorCode error = outcome.itemError(item);
            int code = code(error);
            if (code < 0) {
                return 0;
            }
            int runLength = 1;
            long step = step(outcome, item);
            while (step(outcome, item + runLength - 1) == step && step >= 0) {
                runLength++;
            }
            at = Varint.put(at, runLength);
            RawMemory.putByte(at++, (byte) (code | (step == 0 ? 0 : ASCENDING)));
            at = Varint.putSigned(at, outcome.itemNumber(item) - last);
            item += runLength;
            last = outcome.itemNumber(item - 1);
        }
        return at;
    }

    /** 0 or 1 if the next item continues the run (with an equal or a rising number), else -1. */
    private static long step(OperationOutcome outcome, int item) {
        if (item + 1 >= outcome.count() || outcome.itemError(item) != outcome.itemError(item + 1)) {
            return -1;
        }
        long step = outcome.itemNumber(item + 1) - outcome.itemNumber(item);
        return step == 0 || step == 1 ? step : -1;
    }

    private static int code(@Nullable ErrorCode error) {
        if (error == null) {
            return 0;
        }
        int at = ERRORS.indexOf(error);
        return at < 0 ? -1 : at + 1;
    }

    /** The error with this code, null for none. */
    static @Nullable ErrorCode error(int code) {
        int number = code & ~ASCENDING;
        return number == 0 ? null : ERRORS.get(number - 1);
    }

    static boolean isAscending(int code) {
        return (code & ASCENDING) != 0;
    }
}
