package io.synap.server.core.node;

import io.synap.engine.ShardLock;
import io.synap.protocol.error.ErrorCode;

/**
 * The shard locks that a transaction holds. Confined to one thread at a time. In a set of shards, bit i is shard i.
 *
 * <p>Locks are held in one of three modes, which together prevent deadlock:
 *
 * <ul>
 *   <li>BRIEF: the transaction waits for locks only in ascending shard order. If it meets a stronger holder while
 *       acquiring its initial locks, it releases them all and starts again as EXPANDING.
 *   <li>EXPANDING: the transaction holds the node's single expansion token, and is the only one that waits for locks
 *       out of order.
 *   <li>LONG: the transaction of a paused script. No transaction waits for it while holding a lock.
 * </ul>
 */
final class ShardTransactionLocks {
    private final DataNode node;
    private final ShardLock expansionToken;
    /** The shards that the transaction may use, see {@link ShardTransaction#restrictTo}. */
    long allowedShards = ShardTransaction.ALL_SHARDS;

    private long held;
    private int mode = ShardLock.BRIEF;

    ShardTransactionLocks(DataNode node) {
        this.node = node;
        this.expansionToken = node.longScriptLocks().token;
    }

    long held() {
        return held;
    }

    /**
     * Acquires the initial locks.
     *
     * @param mayExpand whether to take the expansion token, so that {@link #acquireMore} can wait for all but LONG
     *     holders
     * @param mayBlock whether to wait for LONG holders
     * @throws ShardBusyException if a shard has a LONG holder and blocking is not allowed; no lock is then held
     */
    void acquire(long shards, boolean mayExpand, boolean mayBlock) {
        if (!mayExpand && acquireInOrder(shards, ShardLock.EXPANDING) < 0) {
            return;
        }
        release();
        while (true) {
            expansionToken.lock();
            mode = ShardLock.EXPANDING;
            int busyShard = acquireInOrder(shards, ShardLock.LONG);
            if (busyShard < 0) {
                return;
            }
            release();
            if (!mayBlock) {
                throw node.longScriptLocks().busy();
            }
            // Wait, without holding any other lock, until the script releases this shard. Then start over.
            shardLock(busyShard).lock();
            shardLock(busyShard).unlock();
        }
    }

    /**
     * Acquires further locks.
     *
     * @throws ShardBusyException if waiting for a lock could take long or deadlock
     * @throws RestrictionException if a shard is not in {@link #allowedShards}, even if it is already held
     */
    void acquireMore(long shards) {
        if ((shards & ~allowedShards) != 0) {
            throw new RestrictionException(
                    ErrorCode.INVALID_ARGUMENT,
                    "Script attempted to access a key that it has not declared (scripts.undeclared_keys)");
        }
        if ((shards & ~held) == 0) {
            return;
        }
        if (mode == ShardLock.BRIEF && expansionToken.tryLock()) {
            mode = ShardLock.EXPANDING;
            for (long remaining = held; remaining != 0; remaining &= remaining - 1) {
                shardLock(Long.numberOfTrailingZeros(remaining)).hold(mode);
            }
        }
        // Without the expansion token, waiting out of order could deadlock, so give up at any transaction's lock. With
        // the token, give up only at a paused script.
        int busyShard = acquireInOrder(shards & ~held, mode == ShardLock.BRIEF ? ShardLock.BRIEF : ShardLock.LONG);
        if (busyShard >= 0) {
            throw node.longScriptLocks().busy();
        }
    }

    /**
     * Locks shards in ascending order. Stops at the first shard that is held in this mode or a stronger one, and
     * returns its index; returns -1 if all were locked.
     */
    private int acquireInOrder(long shards, int giveUpAtMode) {
        for (long remaining = shards; remaining != 0; remaining &= remaining - 1) {
            int index = Long.numberOfTrailingZeros(remaining);
            ShardLock shardLock = shardLock(index);
            if (!shardLock.lockUnless(giveUpAtMode)) {
                return index;
            }
            shardLock.hold(mode);
            held |= 1L << index;
        }
        return -1;
    }

    void pause() {
        int previousMode = mode;
        mode = ShardLock.LONG;

        for (long remaining = held; remaining != 0; remaining &= remaining - 1) {
            shardLock(Long.numberOfTrailingZeros(remaining)).pause();
        }
        node.longScriptLocks().hold(held, previousMode != ShardLock.LONG);
        if (previousMode == ShardLock.EXPANDING) {
            expansionToken.unlock();
        }
    }

    void resume() {
        for (long remaining = held; remaining != 0; remaining &= remaining - 1) {
            shardLock(Long.numberOfTrailingZeros(remaining)).resume();
        }
    }

    void release() {
        if (mode == ShardLock.LONG) {
            node.longScriptLocks().release(held, this::unlock);
        } else {
            unlock();
        }
    }

    private void unlock() {
        for (long remaining = held; remaining != 0; remaining &= remaining - 1) {
            shardLock(Long.numberOfTrailingZeros(remaining)).release();
        }
        if (mode == ShardLock.EXPANDING) {
            expansionToken.unlock();
        }
        held = 0;
        allowedShards = ShardTransaction.ALL_SHARDS;
        mode = ShardLock.BRIEF;
    }

    private ShardLock shardLock(int index) {
        return node.shard(index).shardLock();
    }
}
