package io.synap.engine.session;

import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.memory.Varint;
import io.synap.engine.stream.StoredStreamEvent;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.IdempotencyLimits;
import io.synap.protocol.operation.OperationType;

/**
 * Records what an operation returns while passing it to the operation's sink. Confined to its shard's lock.
 *
 * <p>An entry is stored with its value. For events only the ids are stored, as small differences. A reply is stored as it is. Anything else, or
 * anything too large, is marked as forgotten.
 */
final class RecordingResultSink implements OperationResultSink {
    private static final int KEPT_BYTES_MAX = 4 * 1024;

    private final NativeBuffer buffer = new NativeBuffer(512);
    private OperationResultSink next = OperationResultSink.NONE;
    private boolean entries;
    private boolean events;
    private boolean replies;
    private int kind;
    private int used;
    private long millis;
    private long number;

    /** Starts with an operation of this type. */
    RecordingResultSink begin(byte type, OperationResultSink sink) {
        buffer.shrinkTo(KEPT_BYTES_MAX);
        entries = OperationType.isOfKeys(type);
        events = type == OperationType.ROOM_APPEND;
        replies = type == OperationType.REMEMBER;
        kind = IdempotentResult.NOTHING;
        used = 0;
        millis = 0;
        number = 0;
        next = sink;
        return this;
    }

    /** The kind of the recorded data, see {@link IdempotentResult}. */
    int kind() {
        return kind;
    }

    /** The address of the recorded data. */
    long address() {
        return buffer.address();
    }

    int length() {
        return used;
    }

    @Override
    public void value(long returned) {
        if (entries) {
            keepEntry(returned);
        } else if (replies && EncodedOperation.valueLength(returned) > 0) {
            keepReply(returned);
        } else if (events && kind != IdempotentResult.FORGOTTEN) {
            keepId(returned);
        } else {
            kind = IdempotentResult.FORGOTTEN;
        }
        next.value(returned);
    }

    @Override
    public void processed(long millis) {
        next.processed(millis);
    }

    @Override
    public boolean isFull() {
        return next.isFull();
    }

    private void keepEntry(long entry) {
        int length = KeyValueEntry.valueLength(entry);
        if (length > IdempotencyLimits.VALUE_BYTES_MAX) {
            kind = IdempotentResult.FORGOTTEN;
            return;
        }
        used = KeyValueEntry.BARE_HEAD_BYTES + length;
        long target = buffer.ensure(used, 0);
        KeyValueEntry.copyValue(entry, 0, length, KeyValueEntry.putBare(target, KeyValueEntry.version(entry), length));
        kind = IdempotentResult.ENTRY;
    }

    private void keepReply(long operation) {
        int length = EncodedOperation.valueLength(operation);
        used = Integer.BYTES + length;
        long target = buffer.ensure(used, 0);
        RawMemory.putInt(target, length);
        RawMemory.copy(EncodedOperation.value(operation), target + Integer.BYTES, length);
        kind = IdempotentResult.REPLY;
    }

    private void keepId(long event) {
        if (used > IdempotencyLimits.RESULT_BYTES_MAX) {
            kind = IdempotentResult.FORGOTTEN;
            return;
        }
        long start = buffer.ensure(used + 2L * Varint.BYTES_MAX, used);
        long at = Varint.putSigned(start + used, StoredStreamEvent.idMillis(event) - millis);
        at = Varint.putSigned(at, StoredStreamEvent.idNumber(event) - number);
        used = (int) (at - start);
        millis = StoredStreamEvent.idMillis(event);
        number = StoredStreamEvent.idNumber(event);
        kind = IdempotentResult.EVENT_IDS;
    }
}
