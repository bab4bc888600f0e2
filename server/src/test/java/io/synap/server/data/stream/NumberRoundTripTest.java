package io.synap.server.data.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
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
}
