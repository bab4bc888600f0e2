package io.synap.server.transport.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.queue.BlockingQueues;
import io.synap.client.queue.Delivery;
import io.synap.client.queue.Nack;
import io.synap.client.room.BlockingSharedGroup;
import io.synap.client.room.GroupDelivery;
import io.synap.client.room.NewEvent;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.RespClient;
import io.synap.server.transport.mcp.McpClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A repeated delivery has the {@code redelivered} flag, even if the earlier delivery was not counted. */
final class RedeliveryTest {
    private static final String FIRST = "\"delivery_count\":1,\"redelivered\":false";
    private static final String AGAIN = "\"delivery_count\":1,\"redelivered\":true";

    @Test
    void unackedMessageIsFlaggedAsRedeliveredAfterConsumerDisconnectAndServerRestart(@TempDir Path folder)
            throws IOException {
        String[] settings = {"persistence.enabled=true", "persistence.dir=" + folder, "resp.enabled=true", "resp.port=0"
        };
        try (LogServerFixture server = LogServerFixture.start(settings)) {
            BlockingQueues<String> queues = server.client().queues().blocking();
            queues.create("q");
            queues.publish("q", "old");
            assertThat(receiveAndDisconnect(server)).contains(FIRST);
            assertThat(receiveAndDisconnect(server)).contains(AGAIN);
            Delivery<String> third = queues.receive("q", Duration.ofSeconds(20)).orElseThrow();
            assertThat(third.redelivered()).isTrue();
            queues.nack(third, Nack.released());
            queues.publish("q", "fresh");
        }
        try (LogServerFixture server = LogServerFixture.start(settings);
                RespClient redis = new RespClient(server.server().respPort())) {
            assertThat(server.post("/api/v1/queues/q/receive", "{}").text()).contains(AGAIN);
            redis.call("QNACK", "q", "1", "RELEASE");
            assertThat(McpClient.at(server.port())
                            .call("queue_receive", "queue", "q", "tier", "minimal")
                            .toString())
                    .contains(AGAIN);
            redis.call("QNACK", "q", "1", "RELEASE");
            assertThat(String.valueOf(redis.call("QRECEIVE", "q", "c", "COUNT", "2", "WITHREDELIVERED")))
                    .matches(".*old, 1, .*], 1], .*fresh, 1, .*], 0]]");
        }
    }

    private static String receiveAndDisconnect(LogServerFixture server) throws IOException {
        try (RawWebSocketClient client = RawWebSocketClient.open(server.port(), "/ws")) {
            client.text("{\"command\":\"queue.subscribe\",\"payload\":{\"queue\":\"q\"}}");
            return new String(client.read().payload(), UTF_8)
                    + new String(client.read().payload(), UTF_8);
        }
    }

    @Test
    void eventReleasedByItsConsumerComesBackMarkedAsRedeliveredWithTheSameDeliveryCount() {
        LogServerFixture server = LogServerFixture.shared();
        String room = "/api/v1/streams/" + LogServerFixture.newId();
        server.send("PUT", room, "{}").ok();
        server.send("PUT", room + "/groups/g", "{}").ok();
        server.post(room + "/events", "{\"event\":\"e\",\"data\":1}").ok();

        for (String expected : new String[] {FIRST, AGAIN}) {
            assertThat(server.post(room + "/groups/g/receive", "{\"consumer\":\"c\"}")
                            .text())
                    .contains(expected);
            server.post(room + "/groups/g/nack", "{\"receipts\":[\"0\"],\"release\":true}")
                    .ok();
        }
        assertThat(server.post(room + "/groups/g/receive", "{\"consumer\":\"c\",\"no_ack\":true}")
                        .text())
                .contains(AGAIN);
    }

    @Test
    void javaClientMarksOnlyTheSecondDeliveryOfAnEventAsRedelivered() {
        LogServerFixture server = LogServerFixture.shared();
        String name = LogServerFixture.newId();
        String room = "/api/v1/streams/" + name;
        server.send("PUT", room, "{}").ok();
        server.send("PUT", room + "/groups/g", "{}").ok();
        server.client().rooms().blocking().publish(name, NewEvent.of("x"));
        BlockingSharedGroup<String> group =
                server.client().rooms().group(name, "g").blocking();

        GroupDelivery<String> first = group.receive("c", 1, Duration.ZERO).getFirst();
        server.post(room + "/groups/g/nack", "{\"receipts\":[\"0\"],\"release\":true}")
                .ok();
        GroupDelivery<String> again = group.receive("c", 1, Duration.ZERO).getFirst();

        assertThat(first.redelivered()).isFalse();
        assertThat(again.redelivered()).isTrue();
        assertThat(again.event()).isEqualTo(first.event());
        assertThat(again instanceof GroupDelivery<String>(var _, var _, int count, var _) && count == 1)
                .isTrue();
    }
}
