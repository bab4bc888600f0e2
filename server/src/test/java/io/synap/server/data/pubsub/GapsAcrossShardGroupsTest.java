package io.synap.server.data.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.Eventually;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.lifecycle.SynapServer;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TwoGroupCluster;
import java.io.EOFException;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Group 1 publishes, and group 2 has the subscribers. */
@Tag("ci")
@Timeout(120)
final class GapsAcrossShardGroupsTest {
    private static TwoGroupCluster groups;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        groups = new TwoGroupCluster(folder).join();
    }

    @AfterAll
    static void stop() {
        groups.close();
    }

    @Test
    void failedBatchGivesAGapOnlyToTheSubscribersOfItsChannels() throws Exception {
        try (JsonWebSocketClient orders = subscribe("orders.>");
                JsonWebSocketClient sport = subscribe("sport");
                RespClient redis = groups.connect(2)) {
            redis.call("SUBSCRIBE", "orders.eu");
            groups.call(1, "PUBLISH", "orders.eu", "before");
            assertThat(orders.next().path("payload").asText()).isEqualTo("before");
            assertThat(redis.receive()).isEqualTo(List.of("message", "orders.eu", "before"));

            publishWhileGroupTwoRefuses("orders.eu");

            assertIsGap(orders.next());
            assertThatThrownBy(redis::receive).isInstanceOf(EOFException.class);
            groups.call(1, "PUBLISH", "orders.eu", "after");
            groups.call(1, "PUBLISH", "sport", "after");
            assertThat(orders.next().path("payload").asText()).isEqualTo("after");
            assertThat(sport.next().path("payload").asText()).isEqualTo("after");
        }
    }

    @Test
    void restartOfThePublishersLeaderGivesAGapAndKeepsRedisSubscribers() throws Exception {
        try (JsonWebSocketClient news = subscribe("news");
                RespClient redis = groups.connect(2)) {
            redis.call("SUBSCRIBE", "news");

            groups.stop(1);
            groups.start(1);
            groups.awaitLeader(1);
            groups.awaitKnown();

            assertIsGap(news.next());
            groups.call(1, "PUBLISH", "news", "after");
            assertThat(redis.receive()).isEqualTo(List.of("message", "news", "after"));
        }
    }

    private static JsonWebSocketClient subscribe(String pattern) throws InterruptedException {
        JsonWebSocketClient socket = groups.socket(2, null);
        JsonNode reply = socket.ask("pubsub.subscribe", "{'channels':['" + pattern + "']}");
        assertThat(reply.path("success").asBoolean()).isTrue();
        return socket;
    }

    /** Group 2 refuses the message, and also the first report of its loss. */
    private static void publishWhileGroupTwoRefuses(String channel) throws ReflectiveOperationException {
        var rpcClient = (ShardGroupRpcClient) groups.node(2).groups().scatterGather();
        AtomicInteger refused = new AtomicInteger();
        rpcClient.registerHandler(PubSubRpcs.MESSAGES, _ -> {
            refused.incrementAndGet();
            throw new SynapException(ErrorCode.LIMIT_REACHED);
        });
        try {
            groups.call(1, "PUBLISH", channel, "lost");
            Eventually.until(() -> refused.get() >= 2);
        } finally {
            Field pubSub = SynapServer.class.getDeclaredField("pubSub");
            pubSub.setAccessible(true);
            PubSubShardGroupBridge.connect(
                    (PubSubService) pubSub.get(groups.member(2).instance()), rpcClient);
        }
    }

    private static void assertIsGap(JsonNode event) {
        assertThat(event.toString()).contains("\"type\":\"gap\"", "\"unknown\":true");
    }
}
