package io.synap.server.data.queue;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Queues and shared groups drop dead letters only if a user has set a limit, or has chosen to drop messages. */
@Timeout(120)
@Tag("ci")
final class DeadLetterLimitTest {
    private static final int BATCH = 1_000;
    private static final int BATCHES = 101;

    private static TestServer server;

    @BeforeAll
    static void start() throws IOException {
        server = TestServer.start("persistence.enabled=false", "http.port=0", "resp.port=0");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static JsonNode ask(String method, String path, String body) {
        JsonNode reply = server.ask(method + " /api/v1" + path + " " + body.replace('\'', '"'));
        assertThat(reply.isMissingNode() || reply.has("http_status"))
                .as("%s %s: %s", method, path, reply)
                .isFalse();
        return reply;
    }

    private static int number(String path, String field) {
        return ask("GET", path, "").findPath(field).asInt(-1);
    }

    @Test
    void queueKeepsAllDeadLettersByDefault() {
        ask("PUT", "/queues/all", "{}");
        ask("PUT", "/queues/all", "{'max_depth':" + BATCH + ",'overflow':'drop_oldest'}");

        publishAllBatches("all");

        assertThat(number("/queues/all", "dead_letters")).isEqualTo(BATCHES * BATCH);
    }

    @Test
    void queueThatIsCreatedToDropMessagesBoundsItsDeadLetters() {
        server.redis("QCREATE", "dropping", "MAXLEN", "" + BATCH, "OVERFLOW", "drop-oldest");

        publishAllBatches("dropping");

        assertThat(number("/queues/dropping", "dead_letters")).isEqualTo(100_000);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        expiring | {'message_ttl_ms':1000}                           | 100000
        lasting  | {'message_ttl_ms':0}                              | 2147483647
        explicit | {'message_ttl_ms':1000,'dead_letters_max':200000} | 200000
        """)
    void messageTtlLimitsDeadLettersByDefault(String queue, String settings, int limit) {
        ask("PUT", "/queues/" + queue, settings);

        assertThat(number("/queues/" + queue, "dead_letters_max")).isEqualTo(limit);
    }

    private static void publishAllBatches(String queue) {
        List<String> publish = new ArrayList<>(List.of("QMPUBLISH", queue, "COUNT", "" + BATCH));
        publish.addAll(Collections.nCopies(BATCH, "m"));

        for (int i = 0; i <= BATCHES; i++) {
            server.redis(publish.toArray(String[]::new));
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        put    | PUT  | /queues/put | {}
        either | POST | /command    | {'command':'queue.create','payload':{'queue':'either'}}
        only   | POST | /command    | {'command':'queue.create','payload':{'queue':'only','nx':true}}
        """)
    void queueIsCreatedWithoutALimit(String queue, String method, String path, String body) {
        ask(method, path, body);

        assertThat(number("/queues/" + queue, "dead_letters_max")).isEqualTo(Integer.MAX_VALUE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/queues/limited", "/streams/limited/groups/g"})
    void limitSurvivesADeclarationThatOmitsIt(String path) {
        ask("PUT", "/streams/limited", "{}");
        ask("PUT", path, "{'dead_letters_max':0}");

        ask("PUT", path, "{'lease_ms':5000}");

        assertThat(number(path, "dead_letters_max")).isZero();
    }

    @Test
    void sharedGroupKeepsAllDeadLettersByDefault() {
        ask("PUT", "/streams/all", "{}");
        ask("PUT", "/streams/all/groups/g", "{}");
        String events = "{'events':[" + String.join(",", Collections.nCopies(BATCH, "{'data':1}")) + "]}";

        for (int i = 0; i < BATCHES; i++) {
            ask("POST", "/streams/all/events", events);
            receiveAndReject("/streams/all/groups/g");
        }

        assertThat(number("/streams/all/groups/g", "dead_letters")).isEqualTo(BATCHES * BATCH);
    }

    @ParameterizedTest
    @ValueSource(strings = {"lease_ms", "max_deliveries"})
    void redisGroupKeepsDeadLettersOnceItsDeliveriesCanFail(String setting) {
        String group = "/streams/" + setting + "/groups/g";
        server.redis("XADD", setting, "*", "data", "1");
        server.redis("XGROUP", "CREATE", setting, "g", "0");

        ask("PUT", group, "{'" + setting + "':60000}");
        receiveAndReject(group);

        assertThat(number(group, "dead_letters")).isOne();
    }

    private static void receiveAndReject(String group) {
        List<String> receipts = ask("POST", group + "/receive", "{'consumer':'c','limit':" + BATCH + "}")
                .findValuesAsText("receipt");
        ask("POST", group + "/reject", "{'receipts':['" + String.join("','", receipts) + "']}");
    }
}
