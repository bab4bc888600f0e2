package io.synap.server.cluster.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.ThreeVoterCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A follower reads its leader's replies at once, so only its own budget can limit those that its clients leave unread. */
@Tag("nightly")
@Timeout(120)
class FollowerReplyMemoryTest {
    private static final String READ = "{'key':'large','start':0,'stop':-1}";

    @Test
    void followerRejectsWritesWhileASlowClientsUnreadRepliesFillItsBuffers(@TempDir Path folder) throws Exception {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder, "websocket.buffers_bytes_max=1mb");
                RespClient redis =
                        new RespClient(cluster.member(cluster.leader()).respPort(), 30_000)) {
            String follower = cluster.followers().getFirst();
            redis.call("AUTH", ThreeVoterCluster.KEY);
            for (int i = 0; i < 12; i++) {
                redis.call("RPUSH", "large", "x".repeat(1 << 20));
            }
            redis.call("RPUSH", "small", "item");
            JsonWebSocketClient slow = cluster.socket(follower, "/ws");
            JsonWebSocketClient other = cluster.socket(follower, "/ws");

            slow.send("list.range", READ);
            Eventually.until(() -> cluster.request(follower, "GET", "/clients", "")
                    .join()
                    .body()
                    .matches("(?s).*\"unsent\":[0-9]{7}.*"));

            assertThat(other.ask("list.range", READ).path("code").asText()).isEqualTo("OVERLOADED");
            assertThat(other.ask("list.lpop", "{'key':'small'}").path("code").asText())
                    .isEqualTo("OVERLOADED");
            assertThat(other.ask("list.range", READ.replace("large", "small")).toString())
                    .contains("item");
            ThreeVoterCluster.succeeded(slow.next());
            assertThat(other.ask("list.lpop", "{'key':'small'}").toString()).contains("item");
            cluster.closeClients();
        }
    }
}
