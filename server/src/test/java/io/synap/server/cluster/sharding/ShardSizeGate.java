package io.synap.server.cluster.sharding;

import io.synap.server.core.node.DataNode;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Lets a group report the sizes of its shards only once, until {@link #open}. A rebalance can start then, but cannot end. Thread-safe.
 */
public final class ShardSizeGate {
    public static final String REASON = "the test holds the sizes back";

    private final AtomicInteger permits = new AtomicInteger(1);

    public ShardSizeGate(DataNode leader) {
        ShardMigrationCommitter committer = new ShardMigrationCommitter(leader);
        ((ShardGroupRpcClient) leader.groups().scatterGather()).registerHandler(TopologyRpcs.SHARD_SIZES, _ -> {
            if (permits.getAndDecrement() <= 0) {
                throw new IOException(REASON);
            }
            return ShardSizeReport.measure(leader, committer);
        });
    }

    public void open() {
        permits.set(Integer.MAX_VALUE);
    }
}
