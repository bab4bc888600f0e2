package io.synap.server.data.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.error.SynapException;
import io.synap.server.Eventually;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.testkit.ShardGroupCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PublishGateShutdownTest {
    @Test
    @Tag("nightly")
    void shutdownEndsTheRpcOfAnotherGroupThatWaitsAtTheGate(@TempDir Path folder) throws IOException {
        try (ShardGroupCluster cluster = new ShardGroupCluster(folder, 2, null)) {
            cluster.startFirst(2);
            cluster.add(2);
            cluster.awaitKnown(2);
            // The gate never opens on a member that is elected after its disk has failed.
            DataNode failed = cluster.node(2);
            failed.changeRole(ReplicationRole.LOADING);
            failed.changeRole(ReplicationRole.REPLICA);
            var _ = failed.failStop(new IOException("No space left on device"));
            assertThatThrownBy(() -> failed.changeRole(ReplicationRole.PRIMARY)).isInstanceOf(SynapException.class);
            cluster.call(1, "PUBLISH", "news", "hello");
            Eventually.untilAskingRarely(PublishGateShutdownTest::isRpcWaiting);

            assertThat(cluster.stop("group2")).as("a clean stop").isFalse();

            assertThat(isRpcWaiting()).as("the RPC still waits").isFalse();
        }
    }

    private static boolean isRpcWaiting() {
        return Thread.getAllStackTraces().values().stream()
                .flatMap(Arrays::stream)
                .anyMatch(frame -> frame.getClassName().equals(PubSubShardGroupBridge.class.getName())
                        && frame.getMethodName().equals("awaitSubscribers"));
    }
}
