package io.synap.engine.kv;

import static io.synap.protocol.operation.OperationFlags.HAS_DEADLINE;
import static io.synap.protocol.operation.OperationFlags.IF_ABSENT;
import static io.synap.protocol.operation.OperationFlags.IF_EARLIER;
import static io.synap.protocol.operation.OperationFlags.IF_LATER;
import static io.synap.protocol.operation.OperationFlags.IF_PRESENT;
import static io.synap.protocol.operation.OperationFlags.IF_VERSION;
import static io.synap.protocol.operation.OperationFlags.KEEP_DEADLINE;
import static io.synap.protocol.operation.OperationFlags.RETURN_OLD;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.resp.RespText;
import java.lang.foreign.Arena;
import java.math.BigDecimal;
import org.jspecify.annotations.Nullable;

/**
 * Executes the operations on keys, with the semantics of Redis 7. Confined to its shard's lock.
 *
 * <p>A key is absent if it has no entry or an expired one. If an operation changes something, everything it touches
 * gets the new version; otherwise the state stays exactly the same. Decisions depend only on the operation, its time
 * and the state.
 */
public final class KeyOperationExecutor {
    private static final long NANOS_PER_MILLI = 1_000_000;

    private final KeySpace keys;
    private final DataTypeStore.Readiness readiness;
    /** By length. */
    private final byte[][] keyCopies = new byte[128][];

    private final ValuePatch content = new ValuePatch();
    /** The result of an operation whose growth is calculated without executing it. */
    private final OperationOutcome planned = new OperationOutcome();

    private final long scratch =
            Arena.global().allocate(RateLimiterValueCodec.BYTES_MAX).address();

    // The current operation.
    private long operation;
    private int flags;
    private long key;
    private int keyLength;
    private long hash;
    private long slot;
    /** The entry of the key, or 0 if the key is absent. */
    private long present;

    private long now;
    private long version;
    private int valueBytesMax;

    public KeyOperationExecutor(KeySpace keys, DataTypeStore.Readiness readiness) {
        this.readiness = readiness;
        this.keys = keys;
    }

    /**
     * The bytes that an operation adds; 0 if its conditions or limits reject it. An expired entry counts as
     * existing, because the operation frees its bytes too.
     */
    public long growth(long op, long time, int limit) {
        begin(op, 0, time, limit);
        var _ = located(planned);
        if (EncodedOperation.type(op) == OperationType.COLLECTION) {
            return keys.collections().growth(op, present, now);
        }
        int before = present == 0 ? 0 : KeyValueEntry.valueLength(present);
        long length = EncodedOperation.valueLength(op);
        boolean deadline = presentDeadline() != 0;
        switch (EncodedOperation.type(op)) {
            case OperationType.SET -> {
                if (!conditionHolds(planned)) {
                    return 0;
                }
                deadline = (flags & HAS_DEADLINE) != 0 || ((flags & KEEP_DEADLINE) != 0 && deadline);
            }
            case OperationType.APPEND -> length += before;
            case OperationType.SET_RANGE -> {
                long offset = EncodedOperation.argument(op);
                if (length == 0 || offset < 0 || offset > Math.max(limit, before)) {
                    return 0;
                }
                length = Math.max(before, offset + length);
            }
            case OperationType.INCREMENT -> length = Math.max(before, RespText.LONG_DIGITS_MAX);
            case OperationType.INCREMENT_FLOAT -> length += before;
            case OperationType.TAKE -> {
                length = Math.max(before, RateLimiterValueCodec.BYTES_MAX);
                deadline = true;
            }
            default -> {
                return 0;
            }
        }
        long replaced = slot == 0 ? 0 : KeyValueEntry.bytes(KeySpace.entryAt(slot));
        return length > limit ? 0 : KeyValueEntry.bytes(keyLength, deadline, (int) length) - replaced;
    }

    /** Whether a SET, or an item for a collection, is longer than the limit. */
    public boolean exceeds(long op, int limit) {
        return switch (EncodedOperation.type(op)) {
            case OperationType.SET -> EncodedOperation.valueLength(op) > limit;
            case OperationType.COLLECTION -> keys.collections().exceeds(op, limit);
            default -> false;
        };
    }

    private void begin(long op, long sequence, long time, int limit) {
        operation = op;
        flags = EncodedOperation.flags(op);
        version = sequence;
        now = time;
        valueBytesMax = limit;
    }

    /** Executes an operation with this sequence; the outcome shows whether the sequence was used. */
    public void execute(
            long op, long sequence, long time, int limit, OperationOutcome outcome, OperationResultSink sink) {
        begin(op, sequence, time, limit);
        outcome.clear();
        switch (EncodedOperation.type(op)) {
            case OperationType.COLLECTION -> collection(located(outcome));
            case OperationType.SET -> set(located(outcome), sink);
            case OperationType.DELETE -> delete(located(outcome), sink);
            case OperationType.EXPIRE -> expire(located(outcome));
            case OperationType.FLUSH -> flush(outcome);
            default -> changeString(located(outcome), sink);
        }
    }

    private void changeString(OperationOutcome outcome, OperationResultSink sink) {
        if (!isString(outcome)) {
            return;
        }
        switch (EncodedOperation.type(operation)) {
            case OperationType.INCREMENT -> increment(outcome);
            case OperationType.INCREMENT_FLOAT -> incrementFloat(outcome, sink);
            case OperationType.APPEND -> append(outcome);
            case OperationType.SET_RANGE -> setRange(outcome);
            case OperationType.TAKE -> take(outcome);
            default -> throw new IllegalArgumentException("unknown operation type " + EncodedOperation.type(operation));
        }
    }

    private OperationOutcome located(OperationOutcome outcome) {
        key = EncodedOperation.key(operation);
        keyLength = EncodedOperation.keyLength(operation);
        hash = keys.table.hashOf(key, keyLength);
        slot = keys.table.slotOf(hash, key, keyLength);
        long entry = slot == 0 ? 0 : KeySpace.entryAt(slot);
        present = entry == 0 || KeyValueEntry.isExpired(entry, now) ? 0 : entry;
        outcome.unchanged(presentVersion());
        return outcome;
    }

    private void collection(OperationOutcome outcome) {
        if (keys.collections().exceeds(operation, valueBytesMax)) {
            outcome.rejected(ErrorCode.VALUE_TOO_LARGE, presentVersion());
        } else if (keys.collections().execute(operation, hash, slot, present, version, now, outcome)) {
            readiness.ready(DataTypeStore.Kind.KEY, keyBytes());
        }
    }

    /** A copy of the key in a reused array: a list that serves as a queue is created repeatedly. */
    private byte[] keyBytes() {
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
    private boolean isString(OperationOutcome outcome) {
        if (present == 0 || KeyValueEntry.isString(present)) {
            return true;
        }
        outcome.rejected(ErrorCode.WRONG_TYPE, presentVersion());
        return false;
    }

    private void set(OperationOutcome outcome, OperationResultSink sink) {
        if (!reportOld(outcome, sink) || !conditionHolds(outcome)) {
            return;
        }
        int length = EncodedOperation.valueLength(operation);
        if (length > valueBytesMax) {
            outcome.rejected(ErrorCode.VALUE_TOO_LARGE, presentVersion());
            return;
        }
        long deadline = 0;
        if ((flags & HAS_DEADLINE) != 0) {
            deadline = deadline();
        } else if ((flags & KEEP_DEADLINE) != 0) {
            deadline = presentDeadline();
        }
        store(deadline, content.replacing(EncodedOperation.value(operation), length));
        outcome.applied(version);
    }

    private void delete(OperationOutcome outcome, OperationResultSink sink) {
        if (reportOld(outcome, sink) && conditionHolds(outcome) && present != 0) {
            remove(outcome);
        }
    }

    private void expire(OperationOutcome outcome) {
        if (present == 0) {
            return;
        }
        long before = presentDeadline();
        if ((flags & HAS_DEADLINE) == 0) {
            if (before != 0) {
                change(outcome, 0, content.keeping(present));
                outcome.number(1);
            }
            return;
        }
        long deadline = deadline();
        if (!ruleAllows(flags, before, deadline)) {
            return;
        }
        if (deadline <= now) {
            remove(outcome);
        } else {
            change(outcome, deadline, content.keeping(present));
            outcome.number(1);
        }
    }

    /** Whether the conditions among the flags of EXPIRE let a deadline replace the one before, which is 0 for none. */
    public static boolean ruleAllows(int flags, long before, long deadline) {
        boolean none = before == 0;
        return ((flags & IF_ABSENT) == 0 || none)
                && ((flags & IF_PRESENT) == 0 || !none)
                && ((flags & IF_LATER) == 0 || (!none && deadline > before))
                && ((flags & IF_EARLIER) == 0 || none || deadline < before);
    }

    private void increment(OperationOutcome outcome) {
        long base = 0;
        if (present != 0) {
            int length = KeyValueEntry.valueLength(present);
            if (KeyValueEntry.isLarge(present) || !RespText.isLong(KeyValueEntry.value(present), length)) {
                outcome.rejected(ErrorCode.NOT_INTEGER, presentVersion());
                return;
            }
            base = RespText.toLong(KeyValueEntry.value(present), length);
        }
        long delta = EncodedOperation.argument(operation);
        long sum = base + delta;
        if (((base ^ sum) & (delta ^ sum)) < 0) {
            outcome.rejected(ErrorCode.OVERFLOW, presentVersion());
            return;
        }
        int length = (int) (RespText.putLong(scratch, sum) - scratch);
        change(outcome, presentDeadline(), content.replacing(scratch, length));
        outcome.number(sum);
    }

    private void incrementFloat(OperationOutcome outcome, OperationResultSink sink) {
        String base = present == 0
                ? "0"
                : DecimalTextCodec.text(KeyValueEntry.value(present), KeyValueEntry.valueLength(present));
        String delta =
                DecimalTextCodec.text(EncodedOperation.value(operation), EncodedOperation.valueLength(operation));
        BigDecimal left = DecimalTextCodec.decimal(base);
        BigDecimal right = DecimalTextCodec.decimal(delta);
        if (left == null || right == null) {
            boolean numbers = (left != null || DecimalTextCodec.isInfinity(base))
                    && (right != null || DecimalTextCodec.isInfinity(delta));
            ErrorCode error = numbers ? ErrorCode.NAN_OR_INFINITY : ErrorCode.NOT_FLOAT;
            outcome.rejected(error, presentVersion());
            return;
        }
        byte @Nullable [] sum = DecimalTextCodec.sum(left, right);
        if (sum == null) {
            outcome.rejected(ErrorCode.NAN_OR_INFINITY, presentVersion());
            return;
        }
        try (Arena arena = Arena.ofConfined()) {
            long source = arena.allocate(sum.length).address();
            RawMemory.copy(sum, 0, source, sum.length);
            change(outcome, presentDeadline(), content.replacing(source, sum.length));
        }
        sink.value(present);
    }

    private void append(OperationOutcome outcome) {
        int before = present == 0 ? 0 : KeyValueEntry.valueLength(present);
        int length = EncodedOperation.valueLength(operation);
        long source = EncodedOperation.value(operation);
        if ((long) before + length > valueBytesMax) {
            outcome.rejected(ErrorCode.VALUE_TOO_LARGE, presentVersion());
            return;
        }
        change(outcome, presentDeadline(), content.patching(present, before, source, length));
        outcome.number(before + length);
    }

    private void setRange(OperationOutcome outcome) {
        long offset = EncodedOperation.argument(operation);
        int length = EncodedOperation.valueLength(operation);
        int before = present == 0 ? 0 : KeyValueEntry.valueLength(present);
        if (offset < 0) {
            outcome.rejected(ErrorCode.OFFSET_OUT_OF_RANGE, presentVersion());
            return;
        }
        if (length == 0) {
            outcome.number(before);
            return;
        }
        // A string above a lowered limit can be changed in place, so BITFIELD and PFADD are refused only before their
        // first write.
        if (offset > Math.max(valueBytesMax, before) - (long) length) {
            outcome.rejected(ErrorCode.VALUE_TOO_LARGE, presentVersion());
            return;
        }
        long source = EncodedOperation.value(operation);
        ValuePatch patched = content.patching(present, (int) offset, source, length);
        int total = patched.total();
        change(outcome, presentDeadline(), patched);
        outcome.number(total);
    }

    /**
     * The generic cell rate algorithm. The outcome's number is how long it takes until the limiter is full, in nanoseconds.
     */
    private void take(OperationOutcome outcome) {
        long fullAt = present == 0 ? 0 : RateLimiterValueCodec.fullAt(present);
        if (fullAt < 0) {
            outcome.rejected(ErrorCode.WRONG_TYPE, presentVersion());
            return;
        }
        long cost = EncodedOperation.argument(operation);
        long capacity = RawMemory.getLong(EncodedOperation.value(operation));
        long nowNanos = now * NANOS_PER_MILLI;
        // With another limit, or after a step of the clock, it may seem to be more than empty.
        long missing = Math.clamp(fullAt - nowNanos, 0, capacity);
        if (cost > 0 && cost <= capacity - missing) {
            missing += cost;
            int length = RateLimiterValueCodec.put(scratch, nowNanos + missing);
            long deadline = now + (missing + NANOS_PER_MILLI - 1) / NANOS_PER_MILLI;
            change(outcome, deadline, content.replacing(scratch, length));
        }
        outcome.number(missing);
    }

    private void flush(OperationOutcome outcome) {
        long removed = keys.keyCount.get();
        if (removed > 0) {
            keys.clear();
            outcome.applied(0);
            outcome.number(removed);
        }
    }

    /** Removes at most this many expired keys and fields, each after the sink has received it; returns how many. */
    public long advance(long most, long sequence, long time, OperationResultSink sink) {
        long removed = 0;
        while (removed < most && !sink.isFull() && keys.deadlines.firstMajor() <= time) {
            long due = keys.deadlines.firstPayload();
            long dueSlot = keys.table.slotOfVersion(due, keys.deadlines.firstMinor());
            sink.value(KeySpace.entryAt(dueSlot));
            keys.remove(due, dueSlot);
            removed++;
        }
        while (removed < most && !sink.isFull() && keys.fieldDeadlines.firstMajor() <= time) {
            long due = keys.fieldDeadlines.firstPayload();
            long dueSlot = keys.table.slotOfVersion(due, keys.fieldDeadlines.firstMinor());
            boolean all = KeyValueEntry.isExpired(KeySpace.entryAt(dueSlot), time);
            sink.fieldsExpired(KeySpace.entryAt(dueSlot), all);
            if (!all) {
                // Only one key may get the sequence as its version.
                return removed + keys.collections().expireFields(due, dueSlot, most - removed, sequence, time);
            }
            keys.remove(due, dueSlot);
            removed++;
        }
        return removed;
    }

    /** False if the operation is rejected. */
    private boolean reportOld(OperationOutcome outcome, OperationResultSink sink) {
        if ((flags & RETURN_OLD) == 0 || present == 0) {
            return true;
        }
        if (!isString(outcome)) {
            return false;
        }
        sink.value(present);
        return true;
    }

    private boolean conditionHolds(OperationOutcome outcome) {
        if ((flags & IF_VERSION) != 0 && EncodedOperation.argument(operation) != presentVersion()) {
            outcome.rejected(ErrorCode.VERSION_MISMATCH, presentVersion());
            return false;
        }
        return ((flags & IF_ABSENT) == 0 || present == 0) && ((flags & IF_PRESENT) == 0 || present != 0);
    }

    private void change(OperationOutcome outcome, long deadline, ValuePatch changed) {
        store(deadline, changed);
        outcome.applied(version);
    }

    private void store(long deadline, ValuePatch stored) {
        present = keys.store(hash, slot, key, keyLength, version, deadline, stored, now);
    }

    private void remove(OperationOutcome outcome) {
        keys.remove(hash, slot);
        present = 0;
        outcome.applied(0);
        outcome.number(1);
    }

    private long presentVersion() {
        return present == 0 ? 0 : KeyValueEntry.version(present);
    }

    private long presentDeadline() {
        return present == 0 ? 0 : KeyValueEntry.deadline(present);
    }

    /**
     * The operation's deadline. In an entry, 0 means no deadline, so a deadline of 0 or less becomes 1, which is also
     * in the past.
     */
    private long deadline() {
        return Math.max(1, EncodedOperation.deadline(operation));
    }
}
