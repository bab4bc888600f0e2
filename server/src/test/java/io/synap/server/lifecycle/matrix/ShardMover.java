package io.synap.server.lifecycle.matrix;

import io.synap.server.Eventually;
import io.synap.server.testkit.TestCluster;
import io.synap.server.testkit.TestSeed;
import io.synap.server.testkit.TwoGroupCluster;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Migrates shards between two groups, so that requests meet all phases of a migration. One thread at a time. */
final class ShardMover implements AutoCloseable {
    private static final long DELAY_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

    private final TwoGroupCluster groups;
    private final Random random = new Random(TestSeed.get());

    /** The last migration, with its duration in nanoseconds. */
    private CompletableFuture<Long> migration = CompletableFuture.completedFuture(1L);

    ShardMover(TwoGroupCluster groups) {
        this.groups = groups;
    }

    /** Starts to migrate the shard of one of these names to the other group, and returns at a random point of that. */
    void start(List<String> names) {
        long lastNanos = migration.join();
        String name = names.get(random.nextInt(names.size()));
        int target = groups.node(1).engine().shard(TestCluster.shardOf(name)).isServed() ? 2 : 1;
        migration = CompletableFuture.supplyAsync(
                () -> {
                    long began = System.nanoTime();
                    // A migration gives up if the machine stalls.
                    Eventually.until(() -> groups.tryMove(name, target).startsWith("200 "));
                    return System.nanoTime() - began;
                },
                Thread::startVirtualThread);
        LockSupport.parkNanos((long) (random.nextDouble() * Math.min(lastNanos, DELAY_NANOS_MAX)));
    }

    /** Waits for the last migration, and throws its failure. */
    void awaitEnd() {
        migration.join();
    }

    @Override
    public void close() {
        awaitEnd();
    }
}
