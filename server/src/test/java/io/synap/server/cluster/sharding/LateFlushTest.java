package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.SoftAssertions.assertSoftly;

import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.data.kv.KeyspaceScatterGather;
import io.synap.server.testkit.ShardGroupCluster;
import io.synap.server.testkit.TwoGroupCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Group 2 gets a flush only after the client has got its error. */
@Timeout(120)
@Tag("nightly")
class LateFlushTest {
    private static final ShardGroupRpc<Bytes, Bytes> FLUSH = RawRpc.named("flush keys");

    @Test
    void flushallDeliveredAfterItsTimeoutDoesNotDeleteLaterWrites(@TempDir Path folder) throws IOException {
        try (TwoGroupCluster groups = new TwoGroupCluster(folder).join()) {
            groups.move("{far}", 2);
            assertLateFlushIsRefused(groups);
        }
    }

    @Test
    void delayedFlushallDoesNotDeleteLaterWritesToAShardThatMigratedMeanwhile(@TempDir Path folder) throws IOException {
        try (ShardGroupCluster groups = new ShardGroupCluster(folder, 3, null)) {
            groups.startFirst(3);
            groups.add(2);
            groups.add(3);
            groups.awaitKnown(3);
            // A group with all shards would flush without an RPC.
            groups.move("{other}", 3);
            var rpc = (ShardGroupRpcClient) groups.node(1).groups().scatterGather();
            rpc.registerHandler(FLUSH, _ -> {
                groups.move("{far}", 2);
                KeyspaceScatterGather.registerRpcHandlers(rpc);
                throw new IOException("the shard moves before the next attempt");
            });
            assertLateFlushIsRefused(groups);
        }
    }

    private static void assertLateFlushIsRefused(ShardGroupCluster groups) {
        var rpc = (ShardGroupRpcClient) groups.node(2).groups().scatterGather();
        List<Bytes> delayed = new CopyOnWriteArrayList<>();
        rpc.registerHandler(FLUSH, request -> {
            delayed.add(request);
            throw new IOException("the test delays this attempt");
        });
        String reply = groups.post(1, "/command", "{\"command\":\"kv.flushall\",\"payload\":{}}");
        KeyspaceScatterGather.registerRpcHandlers(rpc);
        assertThat(groups.call(2, "SET", "{far}later", "v")).isEqualTo("OK");

        Throwable refusal = catchThrowable(() -> rpc.call(2, FLUSH, delayed.getLast()));

        assertSoftly(softly -> {
            softly.assertThat(groups.call(2, "GET", "{far}later")).isEqualTo("v");
            softly.assertThat(reply).contains("LEADER_LOST", "may still take effect");
            softly.assertThat(refusal).hasMessageContaining("too late");
        });
    }
}
