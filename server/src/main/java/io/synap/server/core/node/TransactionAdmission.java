package io.synap.server.core.node;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.error.SynapException;

/**
 * Admission control for all commands of an EXEC or {@code transaction.run} together. As in Redis, memory is checked
 * before the first command, and keys can still be evicted for it then. Confined to one thread.
 */
public final class TransactionAdmission {
    /** The overhead that each key, queue or room adds to the size of a transaction, in addition to the arguments. */
    private static final int OPERATION_BYTES = 96;

    private boolean hasWrites;
    private boolean hasScript;
    private boolean needsDisk;
    private long keyBytes;
    private long messageBytes;

    /**
     * The estimated size of all writes but the last. The size limit is checked before each command, so the last write's
     * own size never causes a refusal.
     */
    private long earlierWriteBytes;

    private long lastWriteBytes;

    /**
     * Adds a command to the estimate.
     *
     * @param bytes the approximate size of its arguments
     * @param nameCount the number of its keys, queues or rooms
     */
    public void add(CommandSpec command, long bytes, long nameCount) {
        if (command.writes()) {
            earlierWriteBytes += lastWriteBytes;
            lastWriteBytes = bytes + OPERATION_BYTES * nameCount;
        }
        hasWrites |= command.writes();
        hasScript |= command.isScriptThatMayWrite();
        needsDisk |= command.has(CommandTrait.NEEDS_DISK);
        long growth = command.has(RedisCommandFlag.DENYOOM) ? bytes : 0;
        if (command.domain() == PermissionDomain.KV) {
            keyBytes += growth;
        } else {
            messageBytes += growth;
        }
    }

    /**
     * Checks that the node is serving and has enough memory and disk space. Outside a shard transaction, it may evict
     * keys and seal events to free memory.
     *
     * @throws SynapException OUT_OF_MEMORY, DISK_FULL, LIMIT_REACHED, or as {@link ShardAccessor#requireCanLogWrite}
     */
    public void check(ShardAccessor access) {
        if (!hasWrites) {
            return;
        }
        access.requireCanLogWrite();
        access.transactionLimit().check(earlierWriteBytes, "the writes of the transaction");
        if (needsDisk) {
            access.requireDiskSpace();
        }
        if (messageBytes > 0) {
            access.admitMessagingGrowth(messageBytes);
        }
        if (keyBytes > 0) {
            access.admitEntry(keyBytes + messageBytes, 0, 0);
        }
    }

    /**
     * Prepares the shard transaction of the accessor, after {@link #check} and before the first command.
     *
     * @throws ShardBusyException as {@link RoomKeyspaceAdapter#lockExclusiveGroupShards}
     */
    public void prepare(ShardAccessor access) {
        if (!hasWrites) {
            return;
        }
        access.rooms().lockExclusiveGroupShards();
        if (hasScript || keyBytes + messageBytes > 0) {
            access.transaction().markAdmitted();
        }
    }
}
