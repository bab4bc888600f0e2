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

    /** Whether the operation was executed, either now or before if it is a repeat within a session. */
    public boolean done() {
        return applied || appliedBefore;
    }

    /** Whether this is the cached result of an earlier execution; then nothing changed now. */
    public boolean deduplicated() {
        return deduplicated;
    }

    /** The error, or null if the operation was applied or there was nothing to do. */
    public @Nullable ErrorCode rejection() {
        return rejection;
    }

    /**
     * INCREMENT: the sum. APPEND and SET_RANGE: the length. DELETE and EXPIRE: 1 if done, else 0. FLUSH: the number of
     * removed keys. ADVANCE: the number of due timers processed.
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

    /**
     * Marks the state as changed. The operation counts as accepted, although a part of it may not be done. For
     * families.
     */
    public void applied(long newVersion) {
        applied = true;
        rejection = null;
        version = newVersion;
    }

    /** Sets the result of an earlier execution. For sessions. */
    public void deduplicated(long result, long versionThen) {
        deduplicated = true;
        appliedBefore = true;
        number = result;
        version = versionThen;
    }

    /** Marks the earlier execution as one that changed nothing, and sets its error if it had one. For sessions. */
    public void wasNoOp(@Nullable ErrorCode error) {
        appliedBefore = false;
        rejection = error;
    }

    public void unchanged(long presentVersion) {
        version = presentVersion;
    }

    /** Marks the operation as refused. For families. */
    public void rejected(ErrorCode error, long presentVersion) {
        rejection = error;
        version = presentVersion;
    }

    /** Sets the result number. For families. */
    public void number(long result) {
        number = result;
    }

    /** Adds the result of the next item. For families. */
    public void item(@Nullable ErrorCode error, long result) {
        if (count == numbers.length) {
            errors = Arrays.copyOf(errors, 2 * count);
            numbers = Arrays.copyOf(numbers, 2 * count);
        }
        errors[count] = error;
        numbers[count++] = result;
    }
}
