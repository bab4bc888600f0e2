package io.synap.server.core.node;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.log.WriteAheadLog;
import io.synap.server.core.limit.TransactionSizeLimit;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The shard transactions of an {@link ShardAccessor}: isolated reads and writes, without rollback. Confined to the thread that
 * uses it.
 */
public abstract sealed class TransactionalShardAccessor extends ShardReader permits ShardAccessor {
    final @Nullable WriteAheadLog log;
    final LogSpaceGuard space;
    private @Nullable ShardTransaction spare;

    TransactionalShardAccessor(DataNode node) {
        super(node);
        this.log = node.log();
        this.space = new LogSpaceGuard(log);
    }

    /**
     * Begins a transaction: locks a set of shards, in which bit i is shard i. {@link #commit} must follow in a finally
     * block. Until then all reads and writes work as usual, the time stands still, and what is applied is collected for
     * one record of the log. Nothing is ever undone, so a command must check everything before its first write.
     * Transactions nest.
     *
     * <p>A transaction takes other shards when it uses them, but that can fail with {@link ShardBusyException}. Only
     * the first write is refused for lack of memory, and keys are evicted after the transaction.
     *
     * @throws SynapException as {@link #ensureServed}, or {@link ShardBusyException}; then no transaction has started
     */
    public void begin(long shards) {
        begin(shards, false);
    }

    /**
     * @param expands whether it can take any further shard; one such transaction runs at a time, and none begins while
     *     one is paused
     */
    public void begin(long shards, boolean expands) {
        ensureServed(shards);
        enter(shards, expands);
        try {
            ensureServed(shards);
            if (expands) {
                node.longScriptLocks().ensureNonePaused();
            }
        } catch (SynapException refused) {
            commit();
            throw refused;
        }
    }

    private void enter(long shards, boolean expands) {
        if (transaction.depth == 0) {
            transaction.locks.take(shards, expands, mayBlock);
            transaction.record.begin(now);
        } else {
            transaction.locks.takeMore(shards);
        }
        transaction.depth++;
    }

    /** Ends a transaction. The outermost one appends its record and releases the locks. */
    public void commit() {
        if (--transaction.depth > 0) {
            return;
        }
        long safe;
        try {
            if (log != null && transaction.written != 0) {
                long position = log.append(transaction.record);
                space.appended(transaction.record.bytes());
                progress.wroteAll(transaction.written, position);
            }
            safe = progress.observeAll(transaction.locks.held());
            notifications.commit(safe);
        } catch (Throwable fault) {
            throw node.fault(fault);
        } finally {
            transaction.end();
        }
        List<LongConsumer> actions = transaction.actions;
        if (!actions.isEmpty()) {
            transaction.actions = new ArrayList<>();
            actions.forEach(action -> action.accept(safe));
        }
    }

    /**
     * Runs an action after the transaction, with the log position that must be synced before a client may learn of the
     * transaction; 0 for none.
     */
    public void afterCommit(LongConsumer action) {
        transaction.actions.add(action);
    }

    /** The number of operations that the transaction has applied. */
    public int transactionOperations() {
        return transaction.record.count();
    }

    /** Whether the transaction has changed something. */
    public boolean hasTransactionWritten() {
        return transaction.written != 0;
    }

    /** @throws SynapException LIMIT_REACHED if the transaction has written so much that no further command may write */
    public void ensureTransactionCapacity() {
        transaction.ensureCapacity(transactionLimit());
    }

    public TransactionSizeLimit transactionLimit() {
        return node.transactionLimit;
    }

    /**
     * Takes an expanding transaction from this accessor, between two of its commands. Its shards are held for long from
     * then on: commands that need them get {@link ShardBusyException}. The accessor of any thread can {@link #resume}
     * it, and one has to commit it.
     */
    public ShardTransaction pause() {
        ShardTransaction paused = transaction;
        paused.locks.pause();
        use(spare == null ? new ShardTransaction(node) : spare);
        spare = null;
        readClock();
        return paused;
    }

    /**
     * Continues a paused transaction, at the time at which it has started. This accessor must not be in a transaction.
     */
    public void resume(ShardTransaction paused) {
        spare = transaction;
        use(paused);
        paused.locks.resume();
        now = paused.record.time();
    }

    private void use(ShardTransaction next) {
        notifications.endBatch();
        transaction = next;
        notifications = next.notifications;
    }

    /** As {@link #begin}; {@link #unlock} must follow. */
    public void lock(long shards) {
        begin(shards);
    }

    /**
     * As {@link #lock}, for all shards of this group; returns them.
     *
     * @throws SynapException SHARD_MOVING if one of them is leaving
     */
    public long lockServed() {
        long shards = node.groups().served();
        lockAny(shards);
        if (shards == node.groups().served() && !node.groups().isAnyLeaving()) {
            return shards;
        }
        unlock(shards);
        throw new SynapException(ErrorCode.SHARD_MOVING);
    }

    /** As {@link #lock}, wherever the shards are served. */
    public void lockAny(long shards) {
        enter(shards, false);
    }

    public void unlock(long shards) {
        commit();
    }
}
