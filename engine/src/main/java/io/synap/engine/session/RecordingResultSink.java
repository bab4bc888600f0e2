package io.synap.engine.session;

import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.memory.Varint;
import io.synap.engine.stream.StoredStreamEvent;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.IdempotencyLimits;
import io.synap.protocol.oplog.OperationType;

/**
 * Records the data that an operation returns, and forwards it to the operation's sink. Confined to its shard's lock.
 *
 * <p>An entry is stored with its value, events as delta-encoded ids, and a reply unchanged. Any other data, or data
 * that is too large, is marked as discarded.
 */
final class RecordingResultSink implements OperationResultSink {
    private static final int RETAINED_BUFFER_BYTES_MAX = 4 * 1024;

    private final NativeBuffer buffer = new NativeBuffer(512);
    private OperationResultSink delegate = OperationResultSink.NONE;
    private boolean returnsEntries;
    private boolean returnsEvents;
    private boolean returnsReply;
    private int kind;
    private int usedBytes;
    private long lastIdMillis;
    private long lastIdNumber;

    /** Starts recording an operation of this type. */
    RecordingResultSink begin(byte type, OperationResultSink sink) {
        buffer.releaseIfLargerThan(RETAINED_BUFFER_BYTES_MAX);
        returnsEntries = OperationType.isKeyOperation(type);
        returnsEvents = type == OperationType.ROOM_APPEND;
        returnsReply = type == OperationType.REMEMBER;
        kind = IdempotentResult.NOTHING;
        usedBytes = 0;
        lastIdMillis = 0;
        lastIdNumber = 0;
        delegate = sink;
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
        return usedBytes;
    }

    @Override
    public void value(long returned) {
        if (returnsEntries) {
            recordEntry(returned);
        } else if (returnsReply && EncodedOperation.valueLength(returned) > 0) {
            recordReply(returned);
        } else if (returnsEvents && kind != IdempotentResult.DISCARDED) {
            recordEventId(returned);
        } else {
            kind = IdempotentResult.DISCARDED;
        }
        delegate.value(returned);
    }

    @Override
    public void processed(long millis) {
        delegate.processed(millis);
    }

    @Override
    public boolean isFull() {
        return delegate.isFull();
    }

    private void recordEntry(long entry) {
        int length = KeyValueEntry.valueLength(entry);
        if (length > IdempotencyLimits.VALUE_BYTES_MAX) {
            kind = IdempotentResult.DISCARDED;
            return;
        }
        usedBytes = KeyValueEntry.KEYLESS_HEADER_BYTES + length;
        long target = buffer.ensureCapacity(usedBytes, 0);
        KeyValueEntry.copyValue(
                entry, 0, length, KeyValueEntry.putKeylessHeader(target, KeyValueEntry.version(entry), length));
        kind = IdempotentResult.ENTRY;
    }

    private void recordReply(long operation) {
        int length = EncodedOperation.valueLength(operation);
        usedBytes = Integer.BYTES + length;
        long target = buffer.ensureCapacity(usedBytes, 0);
        RawMemory.putInt(target, length);
        RawMemory.copy(EncodedOperation.valueAddress(operation), target + Integer.BYTES, length);
        kind = IdempotentResult.REPLY;
    }

    private void recordEventId(long event) {
        if (usedBytes > IdempotencyLimits.RESULT_BYTES_MAX) {
            kind = IdempotentResult.DISCARDED;
            return;
        }
        long start = buffer.ensureCapacity(usedBytes + 2L * Varint.BYTES_MAX, usedBytes);
        long at = Varint.putSigned(start + usedBytes, StoredStreamEvent.idMillis(event) - lastIdMillis);
        at = Varint.putSigned(at, StoredStreamEvent.idNumber(event) - lastIdNumber);
        usedBytes = (int) (at - start);
        lastIdMillis = StoredStreamEvent.idMillis(event);
        lastIdNumber = StoredStreamEvent.idNumber(event);
        kind = IdempotentResult.EVENT_IDS;
    }
}
