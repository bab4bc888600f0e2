package io.synap.server.cluster.rebalance;

import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.cluster.sharding.GlobalStateSync;
import io.synap.server.core.node.SystemRecordService;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.UnaryOperator;

/** The last {@link Rebalance}, in a system record. Thread-safe; changes are serialized, and only the leader can make them. */
public final class RebalanceStore {
    public static final String RECORD = "rebalance";

    private final SystemRecordService records;
    private final ReentrantLock updateLock = new ReentrantLock();
    private volatile Rebalance cached = Rebalance.NONE;

    /**
     * Loads the stored rebalance and follows its changes.
     *
     * @param listener called after each change; must not block
     */
    RebalanceStore(SystemRecordService records, Runnable listener) {
        this.records = records;
        records.onChange(name -> {
            if (name.equals(RECORD)) {
                refresh();
                listener.run();
            }
        });
        refresh();
    }

    private synchronized void refresh() {
        cached = get();
    }

    /** Like {@link #get}, but lock-free and possibly slightly stale. */
    Rebalance cached() {
        return cached;
    }

    Rebalance get() {
        SystemRecordState record = records.get(RECORD);
        if (record == null) {
            return Rebalance.NONE;
        }
        try {
            return RebalanceCodec.REBALANCE.decode(record.value().toArray());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Applies a change, waits for its commit, and returns the result. */
    Rebalance change(UnaryOperator<Rebalance> change) throws IOException, InterruptedException {
        updateLock.lockInterruptibly();
        try {
            Rebalance current = get();
            Rebalance next = change.apply(current);
            if (!next.equals(current)) {
                Bytes encoded = Bytes.of(RebalanceCodec.REBALANCE.encode(next));
                GlobalStateSync.await(records.put(RECORD, encoded, SystemRecordService.ANY_VERSION));
            }
            return next;
        } finally {
            updateLock.unlock();
        }
    }
}
