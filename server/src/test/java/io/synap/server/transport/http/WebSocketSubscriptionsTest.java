package io.synap.server.transport.http;

import static io.synap.server.transport.http.RawWebSocketClient.CLOSE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.synap.server.Eventually;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import io.synap.server.transport.websocket.WebSocketSettings;
import io.synap.testoutput.TestEffort;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests live subscriptions over a WebSocket: names, credit, paths that subscribe on connect, and slow consumers. */
final class WebSocketSubscriptionsTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String EVENT = "{'room':'r','event':'e','data':{'n':%d}}";

    private static JsonNode json(RawWebSocketClient client) throws IOException {
        return JSON.readTree(client.read().payload());
    }

    @Test
    void sentBytesMetricCountsEachMessageOfABatchOnce() throws Exception {
        try (TestServer server = TestServer.inMemory();
                RawWebSocketClient client = RawWebSocketClient.open(server.httpPort(), "/ws")) {
            client.command("stream.subscribe", "{'room':'r','create':true}");
            long received = client.read().payload().length;
            client.command("stream.publish", EVENT.formatted(1));
            received += client.read().payload().length;
            received += client.read().payload().length;
            assertThat(TestHttpClient.sendOnce(server.request("/metrics"))
                            .body()
                            .lines()
                            .filter(line -> line.startsWith("synap_websocket_bytes")))
                    .contains("synap_websocket_bytes_total{direction=\"sent\"} " + received + ".0");
        }
    }

    @Test
    void multipleSubscriptionsOnOneConnectionCanBeListedAndClosedIndividually() throws IOException {
        try (HttpServerFixture server = new HttpServerFixture(WebSocketSettings.DEFAULTS);
                RawWebSocketClient client = RawWebSocketClient.open(server, "/ws")) {
            assertThat(client.ask("stream.subscribe", "{'room':'r','create':true}"))
                    .contains("'subscription':'s1'");
            assertThat(client.ask("stream.subscribe", "{'room':'r','subscription':'mine'}"))
                    .contains("'subscription':'mine'");
            assertThat(client.ask("stream.subscribe", "{'room':'r','subscription':'mine'}"))
                    .contains("ALREADY_SUBSCRIBED");
            assertThat(client.ask("stream.subscribe", "{'room':'none'}")).contains("ROOM_NOT_FOUND");
            client.command("stream.publish", EVENT.formatted(1));
            List<String> told = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                JsonNode message = json(client);
                told.add(message.path("subscription")
                        .asText(message.path("request_id").asText()));
            }
            assertThat(told).containsExactlyInAnyOrder("s1", "mine", "stream.publish");
            assertThat(client.ask("subscription.list", "{}")).contains("'mine'", "'s1'", "'kind':'stream'");
            assertThat(client.ask("subscription.close", "{'subscription':'mine'}"))
                    .contains("'closed':true");
            assertThat(client.ask("subscription.close", "{'subscription':'mine'}"))
                    .contains("SUBSCRIPTION_NOT_FOUND");
        }
    }

    @Test
    void subscriberReceivesNoMoreEventsThanItsFlowControlCreditAllows() throws IOException {
        try (HttpServerFixture server = new HttpServerFixture(WebSocketSettings.DEFAULTS);
                RawWebSocketClient client = RawWebSocketClient.open(server, "/ws");
                RawWebSocketClient publisher = RawWebSocketClient.open(server, "/ws")) {
            client.ask("stream.subscribe", "{'room':'r','create':true,'credit':2}");
            for (int i = 0; i < 5; i++) {
                publisher.ask("stream.publish", EVENT.formatted(i));
            }
            assertThat(json(client).path("offset").asInt()).isZero();
            assertThat(json(client).path("offset").asInt()).isEqualTo(1);
            assertThat(client.ask("kv.get", "{'key':'x'}")).contains("kv.get");
            client.command("subscription.credit", "{'subscription':'s1','credit':2}");
            assertThat(client.readText()).contains("'credit':2");
            assertThat(json(client).path("offset").asInt()).isEqualTo(2);
            assertThat(json(client).path("offset").asInt()).isEqualTo(3);
            assertThat(client.ask("kv.get", "{'key':'x'}")).contains("kv.get");
        }
    }

    @Test
    void settingFlowControlCreditToZeroPausesAPreviouslyUnthrottledSubscription() throws IOException {
        try (HttpServerFixture server = new HttpServerFixture(WebSocketSettings.DEFAULTS);
                RawWebSocketClient client = RawWebSocketClient.open(server, "/ws");
                RawWebSocketClient publisher = RawWebSocketClient.open(server, "/ws")) {
            client.ask("stream.subscribe", "{'room':'r','create':true}");
            assertThat(client.ask("subscription.credit", "{'subscription':'s1','credit':0,'replace':true}"))
                    .contains("'credit':0");
            publisher.ask("stream.publish", EVENT.formatted(0));
            assertThat(client.ask("kv.get", "{'key':'x'}")).contains("kv.get");
            assertThat(client.ask("subscription.credit", "{'subscription':'s1','credit':1}"))
                    .contains("'credit':1");
            assertThat(json(client).path("offset").asInt()).isZero();
        }
    }

    @Test
    void subscriptionsWorkUpToThePerConnectionLimit() throws IOException {
        WebSocketSettings settings =
                new WebSocketSettings(true, 1 << 20, 32L << 20, 64L << 20, 3_000, 64, 30_000, 90_000, 120_000, false);
        try (HttpServerFixture server = new HttpServerFixture(settings);
                RawWebSocketClient client = RawWebSocketClient.open(server, "/ws")) {
            client.ask("stream.subscribe", "{'room':'r','create':true}");
            for (int i = 1; i < 3_000; i++) {
                assertThat(client.ask("stream.subscribe", "{'room':'r'}")).contains("'success':true");
            }
            assertThat(client.ask("stream.subscribe", "{'room':'r'}")).contains("TOO_MANY_SUBSCRIPTIONS");
            client.command("stream.publish", EVENT.formatted(1));
            int events = 0;
            for (int i = 0; i < 3_001; i++) {
                events += json(client).has("subscription") ? 1 : 0;
            }
            assertThat(events).isEqualTo(3_000);
        }
    }

    @Test
    void connectingToAStreamPathSubscribesAutomatically() throws IOException {
        try (HttpServerFixture server = new HttpServerFixture(WebSocketSettings.DEFAULTS)) {
            server.ask("POST /api/v1/command", "{'command':'stream.create','payload':{'room':'r'}}");
            try (RawWebSocketClient client = RawWebSocketClient.open(server, "/ws/streams/r?from=first&credit=5")) {
                assertThat(client.readText()).startsWith("{'type':'connected','room':'r'");
                client.command("stream.publish", EVENT.formatted(1));
                List<String> kinds = List.of(
                        json(client).path("type").asText("answer"),
                        json(client).path("type").asText("answer"));
                assertThat(kinds).containsExactlyInAnyOrder("answer", "event");
            }
            try (RawWebSocketClient client = RawWebSocketClient.open(server, "/stream/r/ws/reader?from_offset=0")) {
                assertThat(client.readText()).startsWith("{'type':'connected'").contains("'subscriber_id':'reader'");
                assertThat(json(client).path("data").isArray()).isTrue();
            }
        }
    }

    @Test
    void invalidSubscriptionUrlClosesTheSocketWithCode4000PlusTheHttpStatus() throws IOException {
        try (HttpServerFixture server = new HttpServerFixture(WebSocketSettings.DEFAULTS)) {
            try (RawWebSocketClient client = RawWebSocketClient.open(server, "/ws/streams/none")) {
                assertThat(client.status()).isEqualTo("101");
                RawWebSocketClient.Frame frame = client.read();
                assertThat(frame.opcode()).isEqualTo(CLOSE);
                assertThat(frame.closeCode()).isEqualTo(4404);
                assertThat(frame.text()).endsWith("no such room 'none'");
            }
            try (RawWebSocketClient client = RawWebSocketClient.open(server, "/ws/streams/none?form=first")) {
                assertThat(client.readClose()).isEqualTo(4400);
            }
        }
    }

    @Test
    void slowReaderReceivesAllEventsWithBoundedBuffering() throws Exception {
        int events = 2_000;
        WebSocketSettings settings =
                new WebSocketSettings(true, 1 << 20, 256L << 10, 64L << 20, 100, 64, 30_000, 90_000, 120_000, false);
        try (HttpServerFixture server = new HttpServerFixture(settings);
                RawWebSocketClient slow = RawWebSocketClient.openNarrow(server.port(), "/ws");
                RawWebSocketClient publisher = RawWebSocketClient.open(server, "/ws")) {
            slow.ask("stream.subscribe", "{'room':'r','create':true}");
            String data = "x".repeat(4_000);
            long most = 0;
            for (int i = 0; i < events; i++) {
                publisher.ask("stream.publish", "{'room':'r','event':'e','data':'" + data + "'}");
                if (i % 200 == 0) {
                    publisher.command("client.list", "{}");
                    for (JsonNode each : json(publisher).path("payload").path("clients")) {
                        most = Math.max(most, each.path("unsent").asLong());
                    }
                }
            }
            assertThat(most).isBetween(1L, 400L << 10);
            for (int i = 0; i < events; i++) {
                assertThat(json(slow).path("offset").asInt(-1)).isEqualTo(i);
            }
        }
    }

    @Test
    void stalledSubscribersDoNotBlockOtherSubscribers() throws Exception {
        WebSocketSettings settings =
                new WebSocketSettings(true, 1 << 20, 1 << 20, 1 << 20, 100, 64, 30_000, 90_000, 120_000, false);
        try (HttpServerFixture server = new HttpServerFixture(settings);
                RawWebSocketClient one = RawWebSocketClient.openNarrow(server.port(), "/ws");
                RawWebSocketClient other = RawWebSocketClient.openNarrow(server.port(), "/ws");
                RawWebSocketClient reader = RawWebSocketClient.open(server, "/ws");
                RawWebSocketClient publisher = RawWebSocketClient.open(server, "/ws")) {
            one.ask("stream.subscribe", "{'room':'r','create':true}");
            other.ask("stream.subscribe", "{'room':'r'}");
            int events = 2_000;
            String event = "{'room':'r','event':'e','data':'" + "x".repeat(4_000) + "'}";
            for (int i = 0; i < events; i++) {
                publisher.ask("stream.publish", event);
            }
            publisher.command("client.list", "{}");
            long unsent = 0;
            for (JsonNode each : json(publisher).path("payload").path("clients")) {
                unsent += each.path("unsent").asLong();
            }
            // They are from half of the bound on; the sockets may have taken a little since.
            assertThat(unsent).as("buffers are short").isGreaterThan(500 << 10);
            // A bound far above what it takes, and far below what it would with a wait after each few events.
            assertTimeout(Duration.ofSeconds(30), () -> {
                reader.ask("stream.subscribe", "{'room':'r','from':'first'}");
                for (int i = 0; i < events; i++) {
                    assertThat(json(reader).path("offset").asInt(-1)).isEqualTo(i);
                }
            });
            for (int i = 0; i < events; i++) {
                assertThat(json(one).path("offset").asInt(-1)).isEqualTo(i);
            }
        }
    }

    @Test
    void unsubscribeWithUnknownIdReturnsSubscriptionNotFound() throws IOException {
        try (HttpServerFixture server = new HttpServerFixture(WebSocketSettings.DEFAULTS);
                RawWebSocketClient client = RawWebSocketClient.open(server, "/ws")) {
            for (String command : List.of(
                    "subscription.close",
                    "stream.unsubscribe",
                    "queue.unsubscribe",
                    "pubsub.unsubscribe",
                    "kv.unwatch",
                    "changes.unsubscribe")) {
                assertThat(client.ask(command, "{'subscription':'none'}"))
                        .as(command)
                        .contains("SUBSCRIPTION_NOT_FOUND");
            }
        }
    }

    @Test
    void reconnectStormLeaksNoConnections() throws Exception {
        try (HttpServerFixture server = new HttpServerFixture(WebSocketSettings.DEFAULTS);
                RawWebSocketClient steady = RawWebSocketClient.open(server, "/ws")) {
            steady.ask("stream.subscribe", "{'room':'r','create':true}");
            assertThat(steady.ask("stream.create", "{'room':'unread'}")).contains("'success':true");
            int rounds = TestEffort.of(5, 20);
            for (int round = 0; round < rounds; round++) {
                List<RawWebSocketClient> all = new ArrayList<>();
                for (int i = 0; i < 40; i++) {
                    RawWebSocketClient client = RawWebSocketClient.open(server, "/ws/streams/r");
                    all.add(client);
                    if (i % 2 == 0) {
                        client.command("stream.publish", EVENT.formatted(i));
                    }
                }
                for (int i = 0; i < 20; i++) {
                    assertThat(json(steady).path("offset").asInt(-1)).isEqualTo(round * 20 + i);
                }
                for (RawWebSocketClient each : all) {
                    // The reset can discard this request, so it goes to a room whose events are not counted.
                    each.command("stream.publish", "{'room':'unread','event':'e','data':{}}");
                    each.drop();
                }
            }
            Eventually.holds(() -> steady.ask("client.list", "{}").contains("'count':2"));
        }
    }
}
