package io.synap.server.core.node;

import io.synap.engine.ShardLock;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;

/**
 * The locks that a transaction holds. Confined to one thread at a time. In a set of shards, bit i is shard i.
 *
 * <p>There is no deadlock, because only the one holder of the node's token waits for locks out of order. All others release what they
 * have when they meet that holder, and nobody waits for a long holder while holding anything.
 */
final class ShardTransactionLocks {
    private final DataNode node;
    private final ShardLock token;
    /** See {@link ShardTransaction#restrictTo}. */
    long allowed = ShardTransaction.ANY_SHARD;

    private long held;
    private int kind = ShardLock.BRIEF;

    ShardTransactionLocks(DataNode node) {
        this.node = node;
        this.token = node.longScriptLocks().token;
    }

    long held() {
        return held;
    }

    /**
     * Takes the first locks.
     *
     * @param expands whether to take the token, so that {@link #takeMore} waits for all but long holders
     * @param waits whether to wait for long holders
     * @throws ShardBusyException if it does not; then nothing is held
     */
    void take(long shards, boolean expands, boolean waits) {
        if (!expands && takeEach(shards, ShardLock.EXPANDING) < 0) {
            return;
        }
        release();
        while (true) {
            token.lock();
            kind = ShardLock.EXPANDING;
            int busy = takeEach(shards, ShardLock.LONG);
            if (busy < 0) {
                return;
            }
            release();
            if (!waits) {
                throw node.longScriptLocks().busy();
            }
            lock(busy).lock();
            lock(busy).unlock();
        }
    }

    /**
     * Takes further locks.
     *
     * @throws ShardBusyException if waiting for one could take long or never end
     * @throws SynapException if one is not {@link #allowed}, even if it is held
     */
    void takeMore(long shards) {
        if ((shards & ~allowed) != 0) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT,
                    "Script attempted to access a key that it has not declared (scripts.undeclared_keys)");
        }
        if ((shards & ~held) == 0) {
            return;
        }
        if (kind == ShardLock.BRIEF && token.tryLock()) {
            kind = ShardLock.EXPANDING;
            for (long rest = held; rest != 0; rest &= rest - 1) {
                lock(Long.numberOfTrailingZeros(rest)).hold(kind);
            }
        }
        int busy = takeEach(shards & ~held, kind == ShardLock.BRIEF ? ShardLock.BRIEF : ShardLock.LONG);
        if (busy >= 0) {
            throw node.longScriptLocks().busy();
        }
    }

    /** Returns the first shard whose holder is of this kind or a later one; -1 if all are taken. */
    private int takeEach(long shards, int unless) {
        for (long rest = shards; rest != 0; rest &= rest - 1) {
            int index = Long.numberOfTrailingZeros(rest);
            ShardLock lock = lock(index);
            if (!lock.lockUnless(unless)) {
                return index;
            }
            lock.hold(kind);
            held |= 1L << index;
        }
        return -1;
    }

    void pause() {
        int before = kind;
        kind = ShardLock.LONG;

        for (long rest = held; rest != 0; rest &= rest - 1) {
            lock(Long.numberOfTrailingZeros(rest)).pause();
        }
        node.longScriptLocks().hold(held, before != ShardLock.LONG);
        if (before == ShardLock.EXPANDING) {
            token.unlock();
        }
    }

    void resume() {
        for (long rest = held; rest != 0; rest &= rest - 1) {
            lock(Long.numberOfTrailingZeros(rest)).resume();
        }
    }

    void release() {
        if (kind == ShardLock.LONG) {
            node.longScriptLocks().release(held, this::unlock);
        } else {
            unlock();
        }
    }

    private void unlock() {
        for (long rest = held; rest != 0; rest &= rest - 1) {
            lock(Long.numberOfTrailingZeros(rest)).release();
        }
        if (kind == ShardLock.EXPANDING) {
            token.unlock();
        }
        held = 0;
        allowed = ShardTransaction.ANY_SHARD;
        kind = ShardLock.BRIEF;
    }

    private ShardLock lock(int index) {
        return node.shard(index).locking();
    }
}
