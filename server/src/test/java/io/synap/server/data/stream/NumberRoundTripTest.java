package io.synap.server.data.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.SynapClient;
import io.synap.client.live.Live;
import io.synap.client.live.LiveItems;
import io.synap.client.pubsub.PubSubItem;
import io.synap.server.Eventually;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A published number stays a number. Data without a type is a number only if a double holds it. */
class NumberRoundTripTest {
    private static TestServer server;

    @BeforeAll
    static void start() throws IOException {
        server = TestServer.inMemory();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @ParameterizedTest
    @CsvSource({
        "21.5, true",
        "0.30000000000000004, true",
        "0.10000000000000001, true",
        "-1700000000000000, true",
        "9007199254740992, true",
        "5E-324, true",
        "1.7976931348623157E+308, true",
        "9007199254740993, false",
        "1152921504606846976, false",
        "0.12345678901234567890123, false",
        "1.2E+4567, false"
    })
    void publishedNumberIsANumberAndRedisDataOnlyIfADoubleHoldsIt(String number, boolean fitsDouble) throws Exception {
        String room = "room" + number.replaceAll("\\W", "");
        String untyped = fitsDouble ? number : '"' + number + '"';

        var _ = server.redis("XADD", room, "*", "data", number);
        var _ = server.redis("SET", "key", number);
        String events;
        String values;
        try (TestHttpClient http = new TestHttpClient()) {
            String command = "{\"command\":\"%s\",\"request_id\":\"a\",\"payload\":%s}";
            var _ = http.send(server.request("/api/v1/command")
                    .method(
                            "POST",
                            command.formatted(
                                    "stream.publish", "{\"room\":\"" + room + "\",\"data\":" + number + "}")));
            events = http.send(server.request("/api/v1/streams/" + room + "/events"))
                    .body();
            values = http.send(server.request("/api/v1/command")
                            .method("POST", command.formatted("kv.mget", "{\"keys\":[\"key\"]}")))
                    .body();
        }

        assertThat(events).containsSubsequence("\"data\":" + untyped, "\"data\":" + number);
        assertThat(values).contains("[" + untyped + "]");
        assertThat(String.valueOf(server.redis("XRANGE", room, "-", "+"))).containsSubsequence(number, number);
    }

    @ParameterizedTest
    @CsvSource({"1234567890123456789, '\"1234567890123456789\"'", "1700000000000000, 1700000000000000"})
    void bytesInARoomAreANumberOnlyIfADoubleHoldsIt(String digits, String json) throws Exception {
        String room = "bytes" + digits;
        try (SynapClient client = server.client();
                TestHttpClient http = new TestHttpClient();
                JsonWebSocketClient socket = connect(http)) {
            var _ = server.redis("SCREATE", room);
            var _ = client.rooms().blocking().publish(room, digits);
            var _ = socket.ask("stream.publish", "{'room':'%s','data_base64':'%s'}".formatted(room, base64(digits)));

            assertThat(http.send(server.request("/api/v1/streams/" + room + "/events"))
                            .body())
                    .containsSubsequence("\"data\":" + json, "\"data\":" + json);
            assertThat(List.of(0, 1))
                    .map(offset -> client.rooms().blocking().get(room, offset).value())
                    .containsExactly(digits, digits);
        }
    }

    @ParameterizedTest
    @CsvSource({"1234567890123456789, '\"1234567890123456789\"'", "1700000000000000, 1700000000000000"})
    void bytesOnAChannelAreANumberOnlyIfADoubleHoldsIt(String digits, String json) throws Exception {
        String channel = "bytes" + digits;
        try (SynapClient client = server.client();
                TestHttpClient http = new TestHttpClient();
                JsonWebSocketClient publisher = connect(http);
                JsonWebSocketClient subscriber = connect(http);
                LiveItems<PubSubItem<String>> items = Live.items(client.pubsub().subscribe(channel))) {
            var _ = subscriber.ask("pubsub.subscribe", "{'topics':['" + channel + "']}");
            Eventually.until(() -> client.pubsub().blocking().subscribers(channel) == 2);

            var _ = client.pubsub().blocking().publish(channel, digits);
            var _ = publisher.ask(
                    "pubsub.publish", "{'topic':'%s','payload_base64':'%s'}".formatted(channel, base64(digits)));

            for (int i = 0; i < 2; i++) {
                assertThat(subscriber.next().toString()).contains("\"payload\":" + json);
                assertThat(((PubSubItem.Message<String>) items.next()).payload())
                        .isEqualTo(digits);
            }
        }
    }

    /** The data of these two commands is JSON text, in which a string has quotes. */
    @Test
    void longNumberOfSpublishComesBackUnchangedFromSread() {
        var _ = server.redis("SCREATE", "compat");
        var _ = server.redis("SPUBLISH", "compat", "placed", "1234567890123456789");

        assertThat(String.valueOf(server.redis("SREAD", "compat", "reader", "0")))
                .contains("1234567890123456789")
                .doesNotContain("\"1234567890123456789\"");
    }

    private static JsonWebSocketClient connect(TestHttpClient http) {
        return new JsonWebSocketClient(http, server.httpPort(), "/api/v1/ws", null);
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
    }
}
