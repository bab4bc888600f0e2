package io.synap.engine.session;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.IdempotencyHeader;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Caches the outcome of an operation that changed nothing (a no-op), so that a retry gets the same reply. A no-op is
 * not logged, so its outcome is wrapped in a REMEMBER operation, whose only effect is to store its value in the
 * client's idempotency session. Confined to its shard's lock.
 *
 * <p>The REMEMBER operation has the session, request number and part (index within the request) of the no-op. Its
 * argument is {@link #MARK} plus the no-op's type. Its value is an {@link IdempotentResult}, followed by the name of
 * the error if there was one. A shard stores the value without reading it, so replay does not depend on this encoding.
 */
final class NoOpRecordCodec {
    /** The type of a record that matches an operation of any type. */
    static final byte ANY_TYPE = 0;

    /**
     * Marks the argument of a no-op record. It is unambiguous, because any other REMEMBER operation has a 32-bit hash
     * as its argument.
     */
    private static final long MARK = 1L << 32;

    private static final int RETAINED_BUFFER_BYTES_MAX = 1024;

    private final NativeBuffer buffer = new NativeBuffer(256);

    static boolean isNoOp(long result) {
        return IdempotentResult.type(result) == OperationType.REMEMBER
                && (IdempotentResult.outcomeNumber(result) & ~0xffL) == MARK;
    }

    /** Whether a cached result, of a no-op or of a change, is valid for a retry of this operation type. */
    static boolean matchesType(long result, byte type) {
        byte stored = isNoOp(result) ? (byte) IdempotentResult.outcomeNumber(result) : IdempotentResult.type(result);
        return stored == type || stored == ANY_TYPE;
    }

    /** Returns the REMEMBER operation, which is valid until the next call. The writer must have collected the outcome. */
    long encode(long operation, byte type, OperationOutcome outcome, IdempotentResultWriter writer) {
        ErrorCode rejection = outcome.rejection();
        byte[] error = (rejection == null ? "" : rejection.name()).getBytes(StandardCharsets.US_ASCII);
        int length = writer.length() + error.length;
        long number = IdempotencyHeader.requestNumber(operation);
        int part = IdempotencyHeader.part(operation);
        buffer.releaseIfLargerThan(RETAINED_BUFFER_BYTES_MAX);
        long target = buffer.ensureCapacity((long) EncodedOperation.PREFIX_BYTES_MAX + length, 0);
        long withoutHeader = target + IdempotencyHeader.BYTES;
        long value = EncodedOperation.putPrefix(
                withoutHeader, OperationType.REMEMBER, OperationFlags.HAS_ARGUMENT, 0, length, 0, MARK | (type & 0xff));
        RawMemory.putInt(value, writer.length());
        writer.write(value, type, number, part, outcome);
        RawMemory.copy(error, 0, value + writer.length(), error.length);
        IdempotencyHeader.copyWithHeader(
                withoutHeader,
                target,
                IdempotencyHeader.sessionIdHigh(operation),
                IdempotencyHeader.sessionIdLow(operation),
                number,
                IdempotencyHeader.answeredBelow(operation),
                part);
        return target;
    }

    /** Sets the outcome that the no-op had, and passes what it returned to the sink. */
    static void replay(long result, IdempotentResultReader reader, OperationOutcome outcome, OperationResultSink sink) {
        reader.replay(result, outcome, reply -> {
            // The stored reply is a length, the no-op's own result, and the error name, which is empty if there was no
            // error.
            long inner = reply + Integer.BYTES;
            int length = IdempotentResult.length(inner);
            reader.replay(inner, outcome, sink);
            String error = new String(
                    RawMemory.toArray(inner + length, RawMemory.getInt(reply) - length), StandardCharsets.US_ASCII);
            outcome.markEarlierNoOp(error.isEmpty() ? outcome.rejection() : errorNamed(error));
        });
    }

    /** Looks up an error code, with a fallback for codes that a later version has stored. */
    private static ErrorCode errorNamed(String name) {
        return Arrays.stream(ErrorCode.values())
                .filter(code -> code.name().equals(name))
                .findFirst()
                .orElse(ErrorCode.RESULT_FORGOTTEN);
    }
}
