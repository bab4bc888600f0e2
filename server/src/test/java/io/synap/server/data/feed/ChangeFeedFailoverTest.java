package io.synap.server.data.feed;

import static io.synap.server.testkit.ThreeVoterCluster.KEY;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.TestCluster;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The change feed on a follower, a spare and another group, while shards migrate and the leader stops. */
@Timeout(240)
@Tag("nightly")
final class ChangeFeedFailoverTest {
    @Test
    void everyAddressDeliversEachChangeOnceAndInOrder(@TempDir Path folder) throws Exception {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder);
                TestServer other = cluster.addGroupWith("key");
                TestHttpClient http = new TestHttpClient()) {
            cluster.addAddress("n4");
            cluster.start("n4");
            Eventually.until(() -> cluster.tracker("n4").hasLeaderContact());
            String follower = cluster.followers().getFirst();
            List<Iterator<String>> streams = List.of(
                    cluster.events(follower, "/changes/live?family=kv", KEY),
                    cluster.events("n4", "/kv/live?keys=k*", KEY));
            try (JsonWebSocketClient socket =
                    new JsonWebSocketClient(http, other.httpPort(), "/ws/changes?family=kv", KEY)) {
                ThreeVoterCluster.assertNext(socket, "connected");
                for (int i = 0; i < 4; i++) {
                    cluster.call(follower, "kv.set", "{'key':'key','value':'value" + i + "'}");
                    if (i == 1) {
                        cluster.stop(cluster.leader());
                    }
                    cluster.administer(
                            "move", "{'shard':" + TestCluster.shardOf("key") + ",'group':" + (1 + i % 2) + "}");
                    ThreeVoterCluster.assertNext(socket, "value" + i);
                    for (Iterator<String> stream : streams) {
                        assertThat(stream.next()).contains("value" + i);
                    }
                }
            } finally {
                cluster.closeClients();
            }
        }
    }
}
