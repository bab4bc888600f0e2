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
        private final IntConsumer left;

        private Watch(long shards, Executor loop, IntConsumer left) {
            this.shards = shards;
            this.loop = loop;
            this.left = left;
        }

        /** A call that is already scheduled still happens. */
        public void cancel() {
            watches.remove(this);
        }
    }

    /**
     * Starts to watch. The caller must check afterwards that the shards are still served.
     *
     * @param shards bit i is shard i
     * @param left is called once on the loop, with the first of them that leaves
     */
    public Watch add(long shards, Executor loop, IntConsumer left) {
        Watch watch = new Watch(shards, loop, left);
        watches.add(watch);
        return watch;
    }

    void left(int shard) {
        watches.forEach(each -> {
            if ((each.shards & 1L << shard) != 0 && watches.remove(each)) {
                each.loop.execute(() -> each.left.accept(shard));
            }
        });
    }
}
