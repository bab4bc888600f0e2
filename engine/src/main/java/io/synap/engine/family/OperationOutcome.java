package io.synap.engine.family;

import io.synap.protocol.error.ErrorCode;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The result of one operation. Confined to the thread that owns it, which reuses it. */
public final class OperationOutcome {
    private boolean applied;
    private boolean deduplicated;
    private boolean appliedBefore;
    private @Nullable ErrorCode rejection;
    private long number;
    private long version;
    private @Nullable ErrorCode[] errors = new ErrorCode[16];
    private long[] numbers = new long[16];
    private int count;

    /** Whether the state changed. Only then did the operation get a sequence. */
    public boolean applied() {
        return applied;
    }

    /** Whether the operation was applied, by this call or, for a deduplicated retry, by an earlier call. */
    public boolean done() {
        return applied || appliedBefore;
    }

    /** Whether this is the cached result of an earlier execution, in which case this call changed nothing. */
    public boolean deduplicated() {
        return deduplicated;
    }

    /** The error, or null if the operation was applied or there was nothing to do. */
    public @Nullable ErrorCode rejection() {
        return rejection;
    }

    /**
     * The numeric result. INCREMENT: the sum. APPEND and SET_RANGE: the length. DELETE and EXPIRE: 1 on success,
     * otherwise 0. FLUSH: the number of removed keys. ADVANCE: the number of due timers processed.
     */
    public long number() {
        return number;
    }

    /** The version of the key after the operation; 0 if the key does not exist. */
    public long version() {
        return version;
    }

    /** The number of items for which the operation reports a result, in their order. */
    public int count() {
        return count;
    }

    /** Why an item was refused; null if it succeeded. */
    public @Nullable ErrorCode itemError(int item) {
        return errors[Objects.checkIndex(item, count)];
    }

    /** The number of an item: its id or offset, depending on the operation. */
    public long itemNumber(int item) {
        return numbers[Objects.checkIndex(item, count)];
    }

    public void clear() {
        applied = false;
        deduplicated = false;
        appliedBefore = false;
        rejection = null;
        number = 0;
        version = 0;
        count = 0;
    }

    /** Marks the state as changed. The operation counts as accepted, even if some of its items were refused. */
    public void markApplied(long newVersion) {
        applied = true;
        rejection = null;
        version = newVersion;
    }

    /** Sets the cached result of an earlier execution. Called by the idempotency session store. */
    public void markDeduplicated(long result, long cachedVersion) {
        deduplicated = true;
        appliedBefore = true;
        number = result;
        version = cachedVersion;
    }

    /**
     * Records that the earlier execution changed nothing, with its error, if any. Called by the idempotency session
     * store.
     */
    public void markEarlierNoOp(@Nullable ErrorCode error) {
        appliedBefore = false;
        rejection = error;
    }

    public void markUnchanged(long currentVersion) {
        version = currentVersion;
    }

    /** Marks the operation as refused. */
    public void markRejected(ErrorCode error, long currentVersion) {
        rejection = error;
        version = currentVersion;
    }

    /** Sets the numeric result. */
    public void setNumber(long result) {
        number = result;
    }

    /** Adds the result of the next item. */
    public void addItem(@Nullable ErrorCode error, long result) {
        if (count == numbers.length) {
            errors = Arrays.copyOf(errors, 2 * count);
            numbers = Arrays.copyOf(numbers, 2 * count);
        }
        errors[count] = error;
        numbers[count++] = result;
    }
}
