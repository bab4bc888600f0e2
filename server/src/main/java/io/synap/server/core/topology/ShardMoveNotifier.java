package io.synap.server.core.topology;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.IntConsumer;

/** Notifies subscriptions when a shard stops being served here. Thread-safe. */
public final class ShardMoveNotifier {

    private final Set<Watch> watches = ConcurrentHashMap.newKeySet();

    ShardMoveNotifier() {}

    /** One subscription's interest in some shards. */
    public final class Watch {
        private final long shards;
        private final Executor loop;
        private final IntConsumer listener;

        private Watch(long shards, Executor loop, IntConsumer listener) {
            this.shards = shards;
            this.loop = loop;
            this.listener = listener;
        }

        /** Stops watching. A notification that is already scheduled is still delivered. */
        public void cancel() {
            watches.remove(this);
        }
    }

    /**
     * Starts to watch a set of shards. The caller must check afterwards that they are still served.
     *
     * @param shards bit i is shard i
     * @param listener called once on the loop, with the first shard that stops being served
     */
    public Watch add(long shards, Executor loop, IntConsumer listener) {
        Watch watch = new Watch(shards, loop, listener);
        watches.add(watch);
        return watch;
    }

    void notifyShardLeft(int shard) {
        watches.forEach(watch -> {
            if ((watch.shards & 1L << shard) != 0 && watches.remove(watch)) {
                watch.loop.execute(() -> watch.listener.accept(shard));
            }
        });
    }
}
