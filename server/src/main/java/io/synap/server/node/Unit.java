package io.synap.server.node;

import io.synap.engine.Shard;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.Memory;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.NativeHeap;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.replication.log.RecordBuilder;
import io.synap.server.limit.TransactionLimit;
import io.synap.server.notify.NotificationRecorder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * The locks and the log record of the operations between {@link ShardHolder#begin} and {@link ShardHolder#commit}.
 * Confined to one thread at a time; reused.
 */
public final class Unit {
    /** The overhead of an operation in the {@link TransactionLimit}, in addition to its size in the log. */
    private static final int OPERATION_BYTES = 64;

    /** A command that has started can go on until these limits. They leave space below the largest record of the log. */
    private static final long RECORD_BYTES_MAX = 1000L << 20;

    private static final int RECORD_OPERATIONS_MAX = 16_000_000;
    private static final int PART_BYTES = 8;
    private static final int KEPT_BYTES = 16 * 1024;

    private static final int CHUNK_BYTES = 256 * 1024;

    final UnitLocks locks;
    final NotificationRecorder notices;
    final RecordBuilder record = new RecordBuilder();

    /** The number of calls of {@link ShardHolder#begin} without a commit. */
    int depth;

    /** The shards that were changed. */
    long written;

    /** The memory that was admitted although it was not free. */
    long overdraft;

    /** See {@link ShardHolder#afterCommit}. */
    List<LongConsumer> actions = new ArrayList<>();

    private final NativeBuffer kept = new NativeBuffer(KEPT_BYTES);
    private final List<Long> chunks = new ArrayList<>();
    private long next = kept.address();
    private long end = next + KEPT_BYTES;

    Unit(Node node) {
        locks = new UnitLocks(node);
        notices = new NotificationRecorder(node.notices());
    }

    /** @throws SynapException LIMIT_REACHED if no further command may write */
    void ensureRoom(TransactionLimit limit) {
        limit.check(
                record.bytes() + (long) OPERATION_BYTES * record.count(), "the writes of the transaction or script");
    }

    /** @throws SynapException LIMIT_REACHED if the record cannot take these operations */
    void ensureRoom(int operations, long bytes) {
        if (record.bytes() + bytes + (long) PART_BYTES * operations > RECORD_BYTES_MAX
                || record.count() + operations > RECORD_OPERATIONS_MAX) {
            throw new SynapException(ErrorCode.LIMIT_REACHED, "the writes exceed the largest record of the log");
        }
    }

    /**
     * Adds an operation that the shard has just applied.
     *
     * @param stays whether its memory stays unchanged until the record is appended
     */
    void add(Shard shard, long operation, boolean stays) {
        int length = EncodedOperation.length(operation);
        record.add(shard.index(), shard.sequence(), stays ? operation : copy(operation, length), length);
        written |= 1L << shard.index();
    }

    private long copy(long operation, int length) {
        if (length > end - next) {
            long bytes = Math.max(CHUNK_BYTES, length);
            next = NativeHeap.allocate(bytes);
            end = next + bytes;
            chunks.add(next);
        }
        Memory.copy(operation, next, length);
        next += length;
        return next - length;
    }

    /** Releases the locks and the memory. */
    void end() {
        locks.release();
        written = 0;
        overdraft = 0;
        next = kept.address();
        end = next + KEPT_BYTES;
        if (!chunks.isEmpty()) {
            chunks.forEach(NativeHeap::free);
            chunks.clear();
        }
        record.begin(0);
    }
}
