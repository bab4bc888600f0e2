package io.synap.server.data.kv;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.ValueType;
import io.synap.server.core.dispatch.OperationOutcomes;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.node.ShardAccessor;

/**
 * The key-value service for all transports. Confined to the thread of its accessor. Arguments must stay valid during
 * the call; an outcome is valid until the next call.
 *
 * <p>A {@link SynapException} means that nothing was changed.
 */
public final class KvService {
    /** The result of a rename or a copy. */
    public enum MoveResult {
        DONE,
        SOURCE_ABSENT,
        TARGET_EXISTS
    }

    private final ShardAccessor accessor;
    private final KeyMoveService moves;
    private final OperationBatch batch = new OperationBatch();

    public KvService(ShardAccessor accessor) {
        this.accessor = accessor;
        this.moves = new KeyMoveService(accessor);
    }

    public ShardAccessor accessor() {
        return accessor;
    }

    /**
     * Sets a key.
     *
     * @param flags IF_ABSENT, IF_PRESENT, IF_VERSION, KEEP_DEADLINE and RETURN_OLD of {@link OperationFlags}
     * @param deadline in the node's time, 0 for none
     * @param version the version that the key must have with IF_VERSION; 0 if it must be absent
     */
    public OperationOutcome set(
            NativeRange key,
            NativeRange value,
            int flags,
            long deadline,
            long version,
            OperationResultSink oldValueSink) {
        int allFlags = withVersion(flags) | deadlineFlag(deadline);
        return write(
                OperationType.SET, allFlags, key, value.address(), value.length(), deadline, version, oldValueSink);
    }

    /** Deletes a key; the flags can be IF_VERSION and RETURN_OLD. */
    public OperationOutcome delete(NativeRange key, int flags, long version, OperationResultSink oldValueSink) {
        return write(OperationType.DELETE, withVersion(flags), key, 0, 0, 0, version, oldValueSink);
    }

    /** Adds HAS_ARGUMENT to IF_VERSION, because the expected version is encoded as the operation's argument. */
    private static int withVersion(int flags) {
        return (flags & OperationFlags.IF_VERSION) != 0 ? flags | OperationFlags.HAS_ARGUMENT : flags;
    }

    private static int deadlineFlag(long deadline) {
        return deadline != 0 ? OperationFlags.HAS_DEADLINE : 0;
    }

    /** Sets the deadline of a key; the condition can be IF_ABSENT, IF_PRESENT, IF_LATER and IF_EARLIER. */
    public OperationOutcome expire(NativeRange key, long deadline, int condition) {
        int flags = condition | OperationFlags.HAS_DEADLINE;
        return write(OperationType.EXPIRE, flags, key, 0, 0, deadline, 0, ShardAccessor.noSink());
    }

    /**
     * Reads a key and changes its deadline in one step; a deadline of 0 removes it. Returns false if the key is absent. If the
     * reader throws, nothing was changed.
     */
    public boolean readAndExpire(NativeRange key, long deadline, OperationResultSink reader) {
        long address = key.address();
        int length = key.length();
        long shardMask = 1L << HashSlots.shardOf(address, length);
        accessor.requireCanLogWrite();
        accessor.begin(shardMask);
        try {
            long entry = accessor.findLocked(address, length, ValueType.STRING);
            if (entry == 0) {
                accessor.notifyKeyMiss(address, length);
                return false;
            }
            reader.value(entry);
            batch.clear();
            batch.add(
                    OperationType.EXPIRE,
                    deadlineFlag(deadline),
                    address,
                    length,
                    0,
                    /* valueLength= */ 0,
                    deadline,
                    /* argument= */ 0);
            accessor.batches().applyLocked(batch);
            return true;
        } finally {
            accessor.commit();
        }
    }

    /** Returns the entry, or throws WRONG_TYPE if it is a collection. */
    public static long requireString(long entry) {
        if (!KeyValueEntry.isString(entry)) {
            throw new SynapException(ErrorCode.WRONG_TYPE);
        }
        return entry;
    }

    /** Removes the deadline of a key. */
    public OperationOutcome persist(NativeRange key) {
        return write(OperationType.EXPIRE, 0, key, 0, 0, 0, 0, ShardAccessor.noSink());
    }

    public OperationOutcome increment(NativeRange key, long delta) {
        return write(OperationType.INCREMENT, OperationFlags.HAS_ARGUMENT, key, 0, 0, 0, delta, ShardAccessor.noSink());
    }

    /** Adds a decimal number, which is text; the sink receives the new value. */
    public OperationOutcome incrementFloat(NativeRange key, NativeRange delta, OperationResultSink result) {
        return write(OperationType.INCREMENT_FLOAT, 0, key, delta.address(), delta.length(), 0, 0, result);
    }

    public OperationOutcome append(NativeRange key, NativeRange value) {
        return write(OperationType.APPEND, 0, key, value.address(), value.length(), 0, 0, ShardAccessor.noSink());
    }

    public OperationOutcome setRange(NativeRange key, long offset, NativeRange value) {
        int flags = OperationFlags.HAS_ARGUMENT;
        return write(
                OperationType.SET_RANGE,
                flags,
                key,
                value.address(),
                value.length(),
                0,
                offset,
                ShardAccessor.noSink());
    }

    /**
     * Takes tokens from the rate limiter under a key, if enough are left. A quantity of 0 only reads.
     *
     * @throws SynapException WRONG_TYPE if the key holds something else
     */
    public RateLimit.AcquireResult tryAcquire(NativeRange key, RateLimit limit, long quantity) {
        int length = key.length();
        int flags = OperationFlags.HAS_ARGUMENT;
        long operation = accessor.scratch(EncodedOperation.prefixLength(flags) + length + (long) Long.BYTES);
        // Tokens are measured in refill time: the argument is the request's cost, and the value is the burst capacity,
        // both in nanoseconds.
        long at = EncodedOperation.putPrefix(
                operation, OperationType.TAKE, flags, length, Long.BYTES, 0, limit.costNanos(quantity));
        RawMemory.copy(key.address(), at, length);
        RawMemory.putLong(at + length, limit.capacityNanos());
        OperationOutcome outcome = accessor.write(operation, ShardAccessor.noSink());
        OperationOutcomes.checked(outcome);
        return limit.toResult(outcome.done() || quantity == 0, quantity, outcome.number());
    }

    /** Starts a batch; {@link #addToSetAll} adds keys and {@link #setAll} sets them. */
    public void beginSetAll() {
        batch.clear();
    }

    /**
     * Adds a key to the batch of {@link #setAll}.
     *
     * @param flags KEEP_DEADLINE, or 0
     * @param deadline the expiry time on the node's clock; 0 for none
     */
    public void addToSetAll(NativeRange key, NativeRange value, int flags, long deadline) {
        batch.add(
                OperationType.SET,
                flags | deadlineFlag(deadline),
                key.address(),
                key.length(),
                value.address(),
                value.length(),
                deadline,
                0);
    }

    /**
     * Sets all keys of the batch in one step. Returns false, and sets none, if the condition fails for one.
     *
     * @param condition IF_ABSENT, IF_PRESENT or 0
     */
    public boolean setAll(int condition) {
        try {
            return accessor.batches().writeAll(batch, condition);
        } finally {
            batch.clear();
        }
    }

    /** RENAME, COPY and MOVE. */
    public KeyMoveService moves() {
        return moves;
    }

    /** Deletes all keys and returns their number. */
    public long flushAll() {
        long operation = accessor.scratch(EncodedOperation.PREFIX_BYTES_MAX);
        EncodedOperation.putPrefix(
                operation,
                OperationType.FLUSH,
                /* flags= */ 0,
                /* keyLength= */ 0,
                /* valueLength= */ 0,
                /* deadline= */ 0,
                /* argument= */ 0);
        return accessor.batches().flushAll(operation);
    }

    /**
     * Encodes and applies one operation. Parameters that its type does not use are 0.
     *
     * @param value the native address of the value
     * @param argument the expected version, increment or offset
     * @param sink receives the old value, or the result of INCRBYFLOAT
     */
    private OperationOutcome write(
            byte type,
            int flags,
            NativeRange key,
            long value,
            int valueLength,
            long deadline,
            long argument,
            OperationResultSink sink) {
        int keyLength = key.length();
        long operation = accessor.scratch(EncodedOperation.prefixLength(flags) + keyLength + (long) valueLength);
        long at = EncodedOperation.putPrefix(operation, type, flags, keyLength, valueLength, deadline, argument);
        RawMemory.copy(key.address(), at, keyLength);
        RawMemory.copy(value, at + keyLength, valueLength);
        return accessor.write(operation, sink);
    }
}
