package io.synap.engine.kv;

import static io.synap.protocol.oplog.OperationFlags.HAS_DEADLINE;
import static io.synap.protocol.oplog.OperationFlags.IF_ABSENT;
import static io.synap.protocol.oplog.OperationFlags.IF_EARLIER;
import static io.synap.protocol.oplog.OperationFlags.IF_LATER;
import static io.synap.protocol.oplog.OperationFlags.IF_PRESENT;
import static io.synap.protocol.oplog.OperationFlags.IF_VERSION;
import static io.synap.protocol.oplog.OperationFlags.KEEP_DEADLINE;
import static io.synap.protocol.oplog.OperationFlags.RETURN_OLD;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.resp.RespText;
import java.lang.foreign.Arena;
import java.math.BigDecimal;
import org.jspecify.annotations.Nullable;

/**
 * Executes the operations on keys, with the semantics of Redis 7. Confined to its shard's lock. Operations, keys,
 * entries and hash table slots are off-heap addresses.
 *
 * <p>A key is absent if it has no entry or an expired one. If an operation changes something, everything it touches
 * gets the operation's sequence number as its version; otherwise the state stays exactly the same. Decisions depend
 * only on the operation, its time and the state.
 */
public final class KeyOperationExecutor {
    private static final long NANOS_PER_MILLI = 1_000_000;

    private final KeySpace keys;
    private final DataTypeStore.ReadinessListener readinessListener;
    /** Reusable arrays for {@link #copyKeyToReusedArray}, indexed by key length. */
    private final byte[][] keyCopies = new byte[128][];

    /**
     * The reusable description of the value to store: a replacement, a partial overwrite, or the unchanged old value.
     */
    private final ValuePatch valuePatch = new ValuePatch();
    /** The result of an operation whose growth is calculated without executing it. */
    private final OperationOutcome dryRunOutcome = new OperationOutcome();

    /** The address of a small buffer for encoding a counter or a rate limiter's state. */
    private final long scratch =
            Arena.global().allocate(RateLimiterValueCodec.BYTES_MAX).address();

    // The address of the encoded operation that is being executed.
    private long operation;
    private int flags;
    private long key;
    private int keyLength;
    private long hash;

    /** The address of the key's hash table slot, even if its entry is expired; 0 if there is none. */
    private long slot;
    /** The entry of the key, or 0 if the key is absent. */
    private long currentEntry;

    private long now;
    private long version;
    private int valueBytesMax;

    public KeyOperationExecutor(KeySpace keys, DataTypeStore.ReadinessListener readinessListener) {
        this.readinessListener = readinessListener;
        this.keys = keys;
    }

    /**
     * The bytes that an operation adds; 0 if its conditions or limits reject it. An expired entry counts as
     * existing, because the operation frees its bytes too.
     */
    public long growth(long op, long time, int valueLimitBytes) {
        begin(op, 0, time, valueLimitBytes);
        var _ = lookUpKey(dryRunOutcome);
        if (EncodedOperation.type(op) == OperationType.COLLECTION) {
            return keys.collectionExecutor().growth(op, currentEntry, now);
        }
        int oldLength = currentEntry == 0 ? 0 : KeyValueEntry.valueLength(currentEntry);
        long length = EncodedOperation.valueLength(op);
        boolean hasDeadline = currentDeadline() != 0;
        switch (EncodedOperation.type(op)) {
            case OperationType.SET -> {
                if (!checkWriteConditions(dryRunOutcome)) {
                    return 0;
                }
                hasDeadline = (flags & HAS_DEADLINE) != 0 || ((flags & KEEP_DEADLINE) != 0 && hasDeadline);
            }
            case OperationType.APPEND -> length += oldLength;
            case OperationType.SET_RANGE -> {
                long offset = EncodedOperation.argument(op);
                if (length == 0 || offset < 0 || offset > Math.max(valueLimitBytes, oldLength)) {
                    return 0;
                }
                length = Math.max(oldLength, offset + length);
            }
            case OperationType.INCREMENT -> length = Math.max(oldLength, RespText.LONG_DIGITS_MAX);
            case OperationType.INCREMENT_FLOAT -> length += oldLength;
            case OperationType.TAKE -> {
                length = Math.max(oldLength, RateLimiterValueCodec.BYTES_MAX);
                hasDeadline = true;
            }
            default -> {
                return 0;
            }
        }
        long replacedBytes = slot == 0 ? 0 : KeyValueEntry.bytes(KeySpace.entryAt(slot));
        return length > valueLimitBytes ? 0 : KeyValueEntry.bytes(keyLength, hasDeadline, (int) length) - replacedBytes;
    }

    /** Whether a SET, or an item for a collection, is longer than the limit. */
    public boolean exceedsValueLimit(long op, int valueLimitBytes) {
        return switch (EncodedOperation.type(op)) {
            case OperationType.SET -> EncodedOperation.valueLength(op) > valueLimitBytes;
            case OperationType.COLLECTION -> keys.collectionExecutor().exceedsValueLimit(op, valueLimitBytes);
            default -> false;
        };
    }

    private void begin(long op, long sequence, long time, int valueLimitBytes) {
        operation = op;
        flags = EncodedOperation.flags(op);
        version = sequence;
        now = time;
        valueBytesMax = valueLimitBytes;
    }

    /**
     * Executes an operation. The sequence number is consumed only if the outcome is "applied". {@code valueLimitBytes} is the
     * maximum value size in bytes.
     */
    public void execute(
            long op,
            long sequence,
            long time,
            int valueLimitBytes,
            OperationOutcome outcome,
            OperationResultSink sink) {
        begin(op, sequence, time, valueLimitBytes);
        outcome.clear();
        switch (EncodedOperation.type(op)) {
            case OperationType.COLLECTION -> executeCollection(lookUpKey(outcome));
            case OperationType.SET -> set(lookUpKey(outcome), sink);
            case OperationType.DELETE -> delete(lookUpKey(outcome), sink);
            case OperationType.EXPIRE -> setOrClearTtl(lookUpKey(outcome));
            case OperationType.FLUSH -> flush(outcome);
            default -> changeString(lookUpKey(outcome), sink);
        }
    }

    private void changeString(OperationOutcome outcome, OperationResultSink sink) {
        if (!checkIsString(outcome)) {
            return;
        }
        switch (EncodedOperation.type(operation)) {
            case OperationType.INCREMENT -> increment(outcome);
            case OperationType.INCREMENT_FLOAT -> incrementFloat(outcome, sink);
            case OperationType.APPEND -> append(outcome);
            case OperationType.SET_RANGE -> setRange(outcome);
            case OperationType.TAKE -> takeTokens(outcome);
            default -> throw new IllegalArgumentException("unknown operation type " + EncodedOperation.type(operation));
        }
    }

    /** Finds the operation's key, and sets its current version in the outcome, which it returns. */
    private OperationOutcome lookUpKey(OperationOutcome outcome) {
        key = EncodedOperation.keyAddress(operation);
        keyLength = EncodedOperation.keyLength(operation);
        hash = keys.table.hashOf(key, keyLength);
        slot = keys.table.slotOf(hash, key, keyLength);
        long entry = slot == 0 ? 0 : KeySpace.entryAt(slot);
        currentEntry = entry == 0 || KeyValueEntry.isExpired(entry, now) ? 0 : entry;
        outcome.markUnchanged(currentVersion());
        return outcome;
    }

    private void executeCollection(OperationOutcome outcome) {
        if (keys.collectionExecutor().exceedsValueLimit(operation, valueBytesMax)) {
            outcome.markRejected(ErrorCode.VALUE_TOO_LARGE, currentVersion());
        } else if (keys.collectionExecutor().execute(operation, hash, slot, currentEntry, version, now, outcome)) {
            // A list or sorted set was created, so clients that block on this key are woken.
            readinessListener.ready(DataTypeStore.Kind.KEY, copyKeyToReusedArray());
        }
    }

    /**
     * Copies the key into a reused array. That avoids garbage when a list that serves as a queue is created repeatedly.
     */
    private byte[] copyKeyToReusedArray() {
        if (keyLength >= keyCopies.length) {
            return RawMemory.toArray(key, keyLength);
        }
        if (keyCopies[keyLength] == null) {
            keyCopies[keyLength] = new byte[keyLength];
        }
        RawMemory.copy(key, keyCopies[keyLength], 0, keyLength);
        return keyCopies[keyLength];
    }

    /** Whether the key is absent or a string; otherwise the operation is rejected. */
    private boolean checkIsString(OperationOutcome outcome) {
        if (currentEntry == 0 || KeyValueEntry.isString(currentEntry)) {
            return true;
        }
        outcome.markRejected(ErrorCode.WRONG_TYPE, currentVersion());
        return false;
    }

    private void set(OperationOutcome outcome, OperationResultSink sink) {
        if (!tryEmitOldValue(outcome, sink) || !checkWriteConditions(outcome)) {
            return;
        }
        int length = EncodedOperation.valueLength(operation);
        if (length > valueBytesMax) {
            outcome.markRejected(ErrorCode.VALUE_TOO_LARGE, currentVersion());
            return;
        }
        long deadline = 0;
        if ((flags & HAS_DEADLINE) != 0) {
            deadline = requestedDeadline();
        } else if ((flags & KEEP_DEADLINE) != 0) {
            deadline = currentDeadline();
        }
        store(deadline, valuePatch.replacing(EncodedOperation.valueAddress(operation), length));
        outcome.markApplied(version);
    }

    private void delete(OperationOutcome outcome, OperationResultSink sink) {
        if (tryEmitOldValue(outcome, sink) && checkWriteConditions(outcome) && currentEntry != 0) {
            removeAndMarkApplied(outcome);
        }
    }

    /** Executes EXPIRE, or PERSIST if the operation has no deadline. The outcome's number is 1 if the key changed. */
    private void setOrClearTtl(OperationOutcome outcome) {
        if (currentEntry == 0) {
            return;
        }
        long oldDeadline = currentDeadline();
        if ((flags & HAS_DEADLINE) == 0) {
            if (oldDeadline != 0) {
                storeAndMarkApplied(outcome, 0, valuePatch.keeping(currentEntry));
                outcome.setNumber(1);
            }
            return;
        }
        long deadline = requestedDeadline();
        if (!expireConditionHolds(flags, oldDeadline, deadline)) {
            return;
        }
        if (deadline <= now) {
            removeAndMarkApplied(outcome);
        } else {
            storeAndMarkApplied(outcome, deadline, valuePatch.keeping(currentEntry));
            outcome.setNumber(1);
        }
    }

    /**
     * Whether EXPIRE's conditions NX, XX, GT and LT (IF_ABSENT, IF_PRESENT, IF_LATER, IF_EARLIER) allow a deadline to
     * replace the old one, which is 0 for none.
     */
    public static boolean expireConditionHolds(int flags, long oldDeadline, long deadline) {
        boolean hadNoDeadline = oldDeadline == 0;
        return ((flags & IF_ABSENT) == 0 || hadNoDeadline)
                && ((flags & IF_PRESENT) == 0 || !hadNoDeadline)
                && ((flags & IF_LATER) == 0 || (!hadNoDeadline && deadline > oldDeadline))
                && ((flags & IF_EARLIER) == 0 || hadNoDeadline || deadline < oldDeadline);
    }

    private void increment(OperationOutcome outcome) {
        long base = 0;
        if (currentEntry != 0) {
            int length = KeyValueEntry.valueLength(currentEntry);
            if (KeyValueEntry.isLarge(currentEntry) || !RespText.isLong(KeyValueEntry.value(currentEntry), length)) {
                outcome.markRejected(ErrorCode.NOT_INTEGER, currentVersion());
                return;
            }
            base = RespText.toLong(KeyValueEntry.value(currentEntry), length);
        }
        long delta = EncodedOperation.argument(operation);
        long sum = base + delta;
        // The sum has overflowed if its sign differs from that of both operands.
        if (((base ^ sum) & (delta ^ sum)) < 0) {
            outcome.markRejected(ErrorCode.OVERFLOW, currentVersion());
            return;
        }
        int length = (int) (RespText.putLong(scratch, sum) - scratch);
        storeAndMarkApplied(outcome, currentDeadline(), valuePatch.replacing(scratch, length));
        outcome.setNumber(sum);
    }

    private void incrementFloat(OperationOutcome outcome, OperationResultSink sink) {
        String base = currentEntry == 0
                ? "0"
                : DecimalTextCodec.text(KeyValueEntry.value(currentEntry), KeyValueEntry.valueLength(currentEntry));
        String delta = DecimalTextCodec.text(
                EncodedOperation.valueAddress(operation), EncodedOperation.valueLength(operation));
        BigDecimal left = DecimalTextCodec.decimal(base);
        BigDecimal right = DecimalTextCodec.decimal(delta);
        if (left == null || right == null) {
            boolean bothNumeric = (left != null || DecimalTextCodec.isInfinity(base))
                    && (right != null || DecimalTextCodec.isInfinity(delta));
            ErrorCode error = bothNumeric ? ErrorCode.NAN_OR_INFINITY : ErrorCode.NOT_FLOAT;
            outcome.markRejected(error, currentVersion());
            return;
        }
        byte @Nullable [] sum = DecimalTextCodec.sum(left, right);
        if (sum == null) {
            outcome.markRejected(ErrorCode.NAN_OR_INFINITY, currentVersion());
            return;
        }
        try (Arena arena = Arena.ofConfined()) {
            long source = arena.allocate(sum.length).address();
            RawMemory.copy(sum, 0, source, sum.length);
            storeAndMarkApplied(outcome, currentDeadline(), valuePatch.replacing(source, sum.length));
        }
        sink.value(currentEntry);
    }

    private void append(OperationOutcome outcome) {
        int oldLength = currentEntry == 0 ? 0 : KeyValueEntry.valueLength(currentEntry);
        int length = EncodedOperation.valueLength(operation);
        long source = EncodedOperation.valueAddress(operation);
        if ((long) oldLength + length > valueBytesMax) {
            outcome.markRejected(ErrorCode.VALUE_TOO_LARGE, currentVersion());
            return;
        }
        storeAndMarkApplied(outcome, currentDeadline(), valuePatch.patching(currentEntry, oldLength, source, length));
        outcome.setNumber(oldLength + length);
    }

    private void setRange(OperationOutcome outcome) {
        long offset = EncodedOperation.argument(operation);
        int length = EncodedOperation.valueLength(operation);
        int oldLength = currentEntry == 0 ? 0 : KeyValueEntry.valueLength(currentEntry);
        if (offset < 0) {
            outcome.markRejected(ErrorCode.OFFSET_OUT_OF_RANGE, currentVersion());
            return;
        }
        if (length == 0) {
            outcome.setNumber(oldLength);
            return;
        }
        // A string that is already longer than the limit may still be overwritten within its length. So BITFIELD and
        // PFADD, which write several ranges, are not refused halfway.
        if (offset > Math.max(valueBytesMax, oldLength) - (long) length) {
            outcome.markRejected(ErrorCode.VALUE_TOO_LARGE, currentVersion());
            return;
        }
        long source = EncodedOperation.valueAddress(operation);
        ValuePatch patched = valuePatch.patching(currentEntry, (int) offset, source, length);
        int total = patched.totalLength();
        storeAndMarkApplied(outcome, currentDeadline(), patched);
        outcome.setNumber(total);
    }

    /**
     * Takes tokens from a rate limiter, using the generic cell rate algorithm (GCRA). Cost and capacity are given as
     * nanoseconds of refill time. The outcome's number is the time until the bucket is full again, in nanoseconds.
     */
    private void takeTokens(OperationOutcome outcome) {
        long fullAtNanos = currentEntry == 0 ? 0 : RateLimiterValueCodec.fullAt(currentEntry);
        // A negative result means that the string is not a rate limiter's state.
        if (fullAtNanos < 0) {
            outcome.markRejected(ErrorCode.WRONG_TYPE, currentVersion());
            return;
        }
        long cost = EncodedOperation.argument(operation);
        long capacity = RawMemory.getLong(EncodedOperation.valueAddress(operation));
        long nowNanos = now * NANOS_PER_MILLI;
        // Clamp, because after a change of the limit or a clock jump the deficit can exceed the capacity.
        long refillNanos = Math.clamp(fullAtNanos - nowNanos, 0, capacity);
        if (cost > 0 && cost <= capacity - refillNanos) {
            refillNanos += cost;
            int length = RateLimiterValueCodec.put(scratch, nowNanos + refillNanos);
            long deadline = now + (refillNanos + NANOS_PER_MILLI - 1) / NANOS_PER_MILLI;
            storeAndMarkApplied(outcome, deadline, valuePatch.replacing(scratch, length));
        }
        outcome.setNumber(refillNanos);
    }

    private void flush(OperationOutcome outcome) {
        long removed = keys.keyCount.get();
        if (removed > 0) {
            keys.clear();
            outcome.markApplied(0);
            outcome.setNumber(removed);
        }
    }

    /**
     * Removes at most this many expired keys and fields, each after the sink has received it; returns how many. An item
     * of a deadline index has the deadline as major key, the entry's version as minor key, and the key's hash as
     * payload.
     */
    public long removeExpired(long countMax, long sequence, long time, OperationResultSink sink) {
        long removed = 0;
        while (removed < countMax && !sink.isFull() && keys.deadlines.firstMajor() <= time) {
            long dueHash = keys.deadlines.firstPayload();
            long dueSlot = keys.table.slotOfVersion(dueHash, keys.deadlines.firstMinor());
            sink.value(KeySpace.entryAt(dueSlot));
            keys.remove(dueHash, dueSlot);
            removed++;
        }
        while (removed < countMax && !sink.isFull() && keys.fieldDeadlines.firstMajor() <= time) {
            long dueHash = keys.fieldDeadlines.firstPayload();
            long dueSlot = keys.table.slotOfVersion(dueHash, keys.fieldDeadlines.firstMinor());
            boolean allExpired = KeyValueEntry.isExpired(KeySpace.entryAt(dueSlot), time);
            sink.fieldsExpired(KeySpace.entryAt(dueSlot), allExpired);
            if (!allExpired) {
                // Stop after this hash: it gets the sequence number as its version, and versions must be unique,
                // because the deadline indexes identify entries by them.
                return removed
                        + keys.collectionExecutor().expireFields(dueHash, dueSlot, countMax - removed, sequence, time);
            }
            keys.remove(dueHash, dueSlot);
            removed++;
        }
        return removed;
    }

    /**
     * Passes the old value to the sink if RETURN_OLD is set. Returns false if the operation is rejected for the key's
     * type.
     */
    private boolean tryEmitOldValue(OperationOutcome outcome, OperationResultSink sink) {
        if ((flags & RETURN_OLD) == 0 || currentEntry == 0) {
            return true;
        }
        if (!checkIsString(outcome)) {
            return false;
        }
        sink.value(currentEntry);
        return true;
    }

    /**
     * Checks the compare-and-set version and the NX and XX conditions. A version mismatch also marks the outcome as
     * rejected.
     */
    private boolean checkWriteConditions(OperationOutcome outcome) {
        if ((flags & IF_VERSION) != 0 && EncodedOperation.argument(operation) != currentVersion()) {
            outcome.markRejected(ErrorCode.VERSION_MISMATCH, currentVersion());
            return false;
        }
        return ((flags & IF_ABSENT) == 0 || currentEntry == 0) && ((flags & IF_PRESENT) == 0 || currentEntry != 0);
    }

    private void storeAndMarkApplied(OperationOutcome outcome, long deadline, ValuePatch patch) {
        store(deadline, patch);
        outcome.markApplied(version);
    }

    private void store(long deadline, ValuePatch patch) {
        currentEntry = keys.store(hash, slot, key, keyLength, version, deadline, patch, now);
    }

    private void removeAndMarkApplied(OperationOutcome outcome) {
        keys.remove(hash, slot);
        currentEntry = 0;
        outcome.markApplied(0);
        outcome.setNumber(1);
    }

    private long currentVersion() {
        return currentEntry == 0 ? 0 : KeyValueEntry.version(currentEntry);
    }

    private long currentDeadline() {
        return currentEntry == 0 ? 0 : KeyValueEntry.deadline(currentEntry);
    }

    /**
     * The operation's deadline. In an entry, 0 means no deadline, so a deadline of 0 or less becomes 1, which is also
     * in the past.
     */
    private long requestedDeadline() {
        return Math.max(1, EncodedOperation.deadline(operation));
    }
}
