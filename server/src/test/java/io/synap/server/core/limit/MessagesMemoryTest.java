package io.synap.server.core.limit;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.config.SynapConfig;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.RespClient.ErrorReply;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the limit on the share of memory that messages and events may use. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
final class MessagesMemoryTest {
    private static final String DATA = "x".repeat(10_000);
    private static final int KEYS = 500;

    private static long memoryMetric(RespClient client, String name) throws IOException {
        Matcher line =
                Pattern.compile("(?m)^" + name + ":(\\d+)\r?$").matcher(String.valueOf(client.call("INFO", "memory")));
        assertThat(line.find()).as(name).isTrue();
        return Long.parseLong(line.group(1));
    }

    /** Repeats the command until it is rejected, up to a maximum number of times. */
    private static int fill(RespClient client, String... command) throws IOException {
        int added = 0;
        while (added < 10_000 && !(client.call(command) instanceof ErrorReply)) {
            added++;
        }
        return added;
    }

    @Test
    void copyOfAStreamIsRejectedIfItWouldExceedTheConsumerGroupLimit() throws IOException {
        TestServer server = TestServer.start("persistence.enabled=false", "limits.groups_max=2");
        try (RespClient client = new RespClient(server.respPort())) {
            client.call("XGROUP", "CREATE", "room", "group", "0", "MKSTREAM");

            assertThat(client.call("COPY", "room", "second")).isEqualTo(1L);
            assertThat(client.call("COPY", "room", "third")).asString().contains("limits.groups_max");
        } finally {
            server.close();
        }
    }

    @Test
    void queuesAndStreamsAtTheirMemoryLimitRejectWritesInsteadOfEvictingKeys() throws IOException {
        SynapConfig config = SynapConfig.load(
                null,
                Map.of(),
                List.of(
                        "http.port=0",
                        "resp.port=0",
                        "persistence.enabled=false",
                        "memory.max=20000000",
                        "memory.policy=allkeys-lru",
                        "memory.messages_percent_max=60"));
        TestServer server = TestServer.start(config);
        try (RespClient client = new RespClient(server.respPort())) {
            for (int i = 0; i < KEYS; i++) {
                client.call("SET", "key" + i, DATA);
            }
            client.call("QCREATE", "jobs");
            assertThat(fill(client, "QPUBLISH", "jobs", DATA)).isBetween(1_000, 1_200);
            assertThat(fill(client, "XADD", "room", "*", "data", DATA)).isLessThan(10);
            assertThat(client.call("DBSIZE")).isEqualTo((long) KEYS);
            assertThat(client.call("SET", "more", DATA)).isEqualTo("OK");
            assertThat(memoryMetric(client, "maxmemory_messages")).isEqualTo(12_000_000);
            assertThat(memoryMetric(client, "used_memory_messages")).isBetween(11_900_000L, 12_000_000L);
        } finally {
            server.close();
        }
    }
}
