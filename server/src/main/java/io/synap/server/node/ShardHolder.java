package io.synap.server.node;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.log.Journal;
import io.synap.server.limit.TransactionLimit;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The shard transactions of an {@link Access}: isolated reads and writes, without rollback. Confined to the thread that
 * uses it.
 */
public abstract sealed class ShardHolder extends ShardReader permits Access {
    final @Nullable Journal log;
    final LogSpace space;
    private @Nullable Unit spare;

    ShardHolder(Node node) {
        super(node);
        this.log = node.log();
        this.space = new LogSpace(log);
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
                node.holds().ensureNonePaused();
            }
        } catch (SynapException refused) {
            commit();
            throw refused;
        }
    }

    private void enter(long shards, boolean expands) {
        if (unit.depth == 0) {
            unit.locks.take(shards, expands, isPatient);
            unit.record.begin(now);
        } else {
            unit.locks.takeMore(shards);
        }
        unit.depth++;
    }

    /** Ends a transaction. The outermost one appends its record and releases the locks. */
    public void commit() {
        if (--unit.depth > 0) {
            return;
        }
        long safe;
        try {
            if (log != null && unit.written != 0) {
                long position = log.append(unit.record);
                space.appended(unit.record.bytes());
                progress.wroteAll(unit.written, position);
            }
            safe = progress.observeAll(unit.locks.held());
            notices.commit(safe);
        } catch (Throwable fault) {
            throw node.fault(fault);
        } finally {
            unit.end();
        }
        List<LongConsumer> actions = unit.actions;
        if (!actions.isEmpty()) {
            unit.actions = new ArrayList<>();
            actions.forEach(action -> action.accept(safe));
        }
    }

    /**
     * Runs an action after the transaction, with the log position that must be synced before a client may learn of the
     * transaction; 0 for none.
     */
    public void afterCommit(LongConsumer action) {
        unit.actions.add(action);
    }

    /** The number of operations that the transaction has applied. */
    public int unitOperations() {
        return unit.record.count();
    }

    /** Whether the transaction has changed something. */
    public boolean hasUnitWritten() {
        return unit.written != 0;
    }

    /** @throws SynapException LIMIT_REACHED if the transaction has written so much that no further command may write */
    public void ensureUnitRoom() {
        unit.ensureRoom(transactionLimit());
    }

    public TransactionLimit transactionLimit() {
        return node.transactionLimit;
    }

    /**
     * Takes an expanding transaction from this accessor, between two of its commands. Its shards are held for long from
     * then on: commands that need them get {@link ShardBusyException}. The accessor of any thread can {@link #resume}
     * it, and one has to commit it.
     */
    public Unit pause() {
        Unit paused = unit;
        paused.locks.pause();
        use(spare == null ? new Unit(node) : spare);
        spare = null;
        readClock();
        return paused;
    }

    /**
     * Continues a paused transaction, at the time at which it has started. This accessor must not be in a transaction.
     */
    public void resume(Unit paused) {
        spare = unit;
        use(paused);
        paused.locks.resume();
        now = paused.record.time();
    }

    private void use(Unit next) {
        notices.endBatch();
        unit = next;
        notices = next.notices;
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
