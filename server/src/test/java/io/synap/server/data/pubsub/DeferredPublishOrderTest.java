package io.synap.server.data.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a message does not overtake one of the same WebSocket that waits for its transaction's fsync. */
@Timeout(60)
final class DeferredPublishOrderTest {
    private static final int MESSAGES = 200;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'command':'pubsub.publish','payload':{'topic':'news','payload':%d}}",
                "{'command':'script.eval','payload':{'script':'return redis.call([[PUBLISH]], [[news]], %d)'}}"
            })
    void pipelinedPublishFollowsTheMessageOfATransaction(String step, @TempDir Path folder) throws IOException {
        String transaction = "{'commands':[{'command':'kv.incr','payload':{'key':'n'}}," + step + "]}";
        try (TestServer server = TestServer.start("persistence.dir=" + folder, "persistence.fsync=always");
                TestHttpClient http = new TestHttpClient();
                JsonWebSocketClient publisher = new JsonWebSocketClient(http, server.httpPort(), "/ws", null);
                RespClient subscriber = new RespClient(server.respPort())) {
            subscriber.send("SUBSCRIBE", "news");
            subscriber.flush();
            assertThat(subscriber.receive()).isEqualTo(List.of("subscribe", "news", 1L));

            for (int i = 0; i < MESSAGES; i += 2) {
                publisher.send("transaction.run", transaction.formatted(i));
                publisher.send("pubsub.publish", "{'topic':'news','payload':" + (i + 1) + "}");
            }

            for (int i = 0; i < MESSAGES; i++) {
                assertThat(subscriber.receive()).isEqualTo(List.of("message", "news", Integer.toString(i)));
            }
        }
    }
}
