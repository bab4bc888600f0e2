package io.synap.server.data.audit;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.wire.Arguments;
import io.synap.server.Eventually;
import io.synap.server.cli.CommandLineDriver;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the audit events of a server without accounts, in each transport. */
@Tag("ci")
final class AuditedCommandsTest {
    private static TestServer server;
    private int earlierEvents;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        server = TestServer.start("persistence.dir=" + folder, "server.event_loops=4");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @BeforeEach
    void skipEarlierEvents() {
        earlierEvents = 0;
        earlierEvents = events().size();
    }

    private static JsonNode ask(String request) {
        return server.ask(request.replace('\'', '"'));
    }

    private static JsonNode command(String name, String payload) {
        return ask("POST /api/v1/command {'command':'" + name + "','payload':" + payload + "}");
    }

    private static JsonNode latest() {
        return ask("GET /api/v1/audit?limit=1").at("/data/0");
    }

    private List<String> events() {
        List<String> all = AuditEvents.lines(ask("GET /api/v1/audit?limit=1000"));
        return all.subList(earlierEvents, all.size());
    }

    /** Sends commands over one connection. Arguments are separated by spaces. */
    private static void redis(String... commands) throws IOException {
        try (RespClient client = new RespClient(server.respPort())) {
            for (String command : commands) {
                var _ = client.call(command.split(" ", -1));
            }
        }
    }

    @Test
    void flushHasItsAddressAndARestoreTimeJustBeforeItsLogRecord() throws IOException {
        String cursor =
                command("changes.read", "{}").at("/payload/metadata/cursor").asText();
        redis("SET a 1", "FLUSHALL");
        JsonNode event = latest();
        // The feed has read the audit event when it returns a later change.
        redis("SET last 1");
        Eventually.until(() -> command("changes.read", "{'cursor':'" + cursor + "'}")
                .toString()
                .contains("\"last\""));
        JsonNode changes =
                command("changes.read", "{'cursor':'" + cursor + "'}").at("/payload/data");

        assertThat(events()).containsExactly("kv.flushall {}");
        assertThat(event.path("address").asText()).isEqualTo("127.0.0.1");
        assertThat(event.path("destructive").asBoolean()).isTrue();
        assertThat(changes).as("the change feed omits the audit room").hasSize(3);
        assertThat(event.path("restore_until_ms").asLong())
                .isEqualTo(changes.get(1).required("timestamp").asLong() - 1);
    }

    @Test
    void flushedServerIsEmptyForItsClients() throws IOException {
        redis("CONFIG SET notify-keyspace-events KEAn", "SET a 1");
        try (RespClient subscriber = new RespClient(server.respPort());
                RespClient tracker = new RespClient(server.respPort());
                RespClient cache = new RespClient(server.respPort())) {
            var _ = subscriber.call("PSUBSCRIBE", "__keyspace@0__:*");
            String id = String.valueOf(cache.call("CLIENT", "ID"));
            var _ = cache.call("SUBSCRIBE", "__redis__:invalidate");
            assertThat(tracker.call("CLIENT", "TRACKING", "ON", "BCAST", "REDIRECT", id))
                    .isEqualTo("OK");
            redis("XADD sentinel * a 1", "DEL sentinel");
            assertThat(events()).endsWith("stream.delete {'room':'sentinel'}");
            redis("SET stop 1");
            for (RespClient client : List.of(subscriber, cache)) {
                for (String message = ""; !message.contains("stop"); message = String.valueOf(client.receive())) {
                    assertThat(message).doesNotContain("audit");
                }
            }
        }
        redis("CONFIG SET notify-keyspace-events K", "FLUSHALL");

        assertThat(events()).endsWith("kv.flushall {}");
        assertThat(server.redis("DBSIZE")).isEqualTo(0L);
        assertThat(server.redis("KEYS", "*")).isEqualTo(List.of());
        assertThat(server.redis("SCAN", "0")).isEqualTo(List.of("0", List.of()));
        assertThat(server.redis("RANDOMKEY")).isNull();
        assertThat(server.redis("INFO", "keyspace")).asString().doesNotContain("db0");
        assertThat(ask("GET /stream/list").toString()).contains("rooms").doesNotContain("audit");
        assertThat(ask("GET /api/v1/streams").toString()).contains("data").doesNotContain("audit");
        assertThat(ask("GET /api/v1/streams?prefix=synap-audit").path("data")).hasSize(1);
    }

    @Test
    void noCommandRemovesTheAuditRoom() throws IOException {
        redis("SET a 1", "FLUSHDB");
        assertThat(events()).containsExactly("kv.flushdb {}");

        redis("DEL synap-audit", "XTRIM synap-audit MAXLEN 0", "EXPIRE synap-audit 0", "RENAME synap-audit b");
        assertThat(ask("DELETE /api/v1/streams/synap-audit?force=true").has("http_status"))
                .isTrue();

        assertThat(events())
                .filteredOn(event -> !event.startsWith("permission.refused"))
                .containsExactly("kv.flushdb {}");
    }

    @Test
    void redisCommandsAreEventsOnlyIfTheyTakeEffect() throws IOException {
        redis("QCREATE mail", "QPUBLISH mail m", "QPURGE mail all", "QDELETE mail", "QDELETE mail", "QPURGE none");
        redis("XGROUP CREATE r g $ MKSTREAM", "XGROUP DESTROY r g", "XGROUP DESTROY r g", "UNLINK r");
        redis("SET a 1", "DEL a", "SELECT 3", "SET a 1", "SWAPDB 3 4", "SELECT 4", "FLUSHDB", "FLUSHDB", "FLUSHDB NOW");
        var _ = server.redis("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() end)");
        redis("FUNCTION DELETE missing", "FUNCTION LIST", "FUNCTION FLUSH");

        assertThat(events())
                .containsExactly(
                        "queue.purge {'queue':'mail','scope':'all'}",
                        "queue.delete {'queue':'mail'}",
                        "stream.group_delete {'group':'g','room':'r'}",
                        "stream.delete {'room':'r'}",
                        "kv.swapdb {'database':'3','first':'3','second':'4'}",
                        "kv.flushdb {'database':'4'}",
                        "function.load {}",
                        "function.flush {}");
    }

    @Test
    void changeOfSettingsShowsNamesAndNeverValues() throws IOException {
        redis("CONFIG SET slowlog-max-len 711 timeout 712", "CONFIG SET requirepass hunter2", "CONFIG GET timeout");
        var _ = ask("PUT /api/v1/config/resp.slowlog_entries_max {'value':'713'}");

        assertThat(events())
                .containsExactly(
                        "config.set {'name':'slowlog-max-len, timeout'}",
                        "config.set {'name':'resp.slowlog_entries_max'}");
        assertThat(latest().path("destructive").asBoolean(true)).isFalse();
    }

    @Test
    void transactionsAndScriptsAreEventsOnlyIfTheyCommit() throws IOException {
        redis("QCREATE t1", "QCREATE t2", "QCREATE t3", "QCREATE t4", "QCREATE t5");
        redis("MULTI", "QDELETE t1", "DISCARD", "MULTI", "QDELETE t1", "EXEC");
        var _ = server.redis("EVAL", "return redis.call('QDELETE', KEYS[1])", "1", "t2");
        String steps = "{'command':'queue.delete','payload':{'queue':'t3'}},"
                + "{'command':'redis.call','payload':{'args':['QDELETE','t4']}}";
        String failing = "{'command':'queue.purge','payload':{'queue':'missing'}}";
        var _ = command("transaction.run", "{'commands':[" + steps + "," + failing + "]}");
        assertThat(events()).containsExactly("queue.delete {'queue':'t1'}", "queue.delete {'queue':'t2'}");

        var _ = command("transaction.run", "{'commands':[" + steps + "]}");
        var _ = command("transaction.multi", "{'client_id':'c'}");
        var _ = command("queue.delete", "{'queue':'t5','client_id':'c'}");
        assertThat(events()).hasSize(4).endsWith("queue.delete {'queue':'t3'}", "queue.delete {'queue':'t4'}");
        var _ = command("transaction.exec", "{'client_id':'c'}");
        assertThat(events()).hasSize(5).endsWith("queue.delete {'queue':'t5'}");
    }

    @Test
    void eachTransportRecordsOneEvent() throws Exception {
        for (int index = 1; index <= 5; index++) {
            var _ = command("topic.create", "{'topic':'t" + index + "'}");
        }
        var _ = ask("DELETE /api/v1/topics/t1");
        var _ = ask("DELETE /topics/t2");
        var _ = command("topic.delete", "{'topic':'t3'}");
        try (TestHttpClient http = new TestHttpClient();
                JsonWebSocketClient socket = new JsonWebSocketClient(http, server.httpPort(), "/ws", null);
                SynapClient embedded = SynapClient.over(server.transport(), new ClientOptions())) {
            var _ = socket.ask("topic.delete", "{\"topic\":\"t4\"}");
            var _ = embedded.command("topic.delete", new Arguments().json("topic", "\"t5\""))
                    .toCompletableFuture()
                    .join();
        }

        assertThat(events())
                .isEqualTo(IntStream.rangeClosed(1, 5)
                        .mapToObj(index -> "topic.delete {'topic':'t" + index + "'}")
                        .toList());
    }

    @Test
    void deletionOfAJobTypeOrProjectHidesTheStepsOfTheServer() {
        var _ = command("jobs.create_type", "{'type':'mail','handler':'worker'}");
        var _ = command("logs.create_project", "{'id':'shop'}");
        var _ = ask("DELETE /api/v1/jobs/mail");
        var _ = ask("DELETE /api/v1/projects/shop?hard=true");

        assertThat(events())
                .containsExactly(
                        "jobs.delete_type {'type':'mail'}", "logs.delete_project {'hard':'true','project':'shop'}");
    }

    @Test
    void pagesOfADeletionByPatternShareTheRestoreTimeOfTheFirst() throws IOException {
        List<String> keys = IntStream.range(0, 150).mapToObj(i -> "user:" + i).toList();
        redis(keys.stream().map(key -> "SET " + key + " 1").toArray(String[]::new));
        var _ = ask("POST /api/v1/kv/mdel "
                + keys.stream().limit(30).collect(Collectors.joining("','", "{'keys':['", "']}")));
        long afterFirstPage = System.currentTimeMillis();
        assertThat(events()).isEmpty();
        Eventually.until(() -> System.currentTimeMillis() > afterFirstPage + 10);
        redis("DEL " + String.join(" ", keys.subList(30, 70)), "UNLINK " + String.join(" ", keys.subList(70, 130)));
        redis("DEL " + String.join(" ", keys.subList(130, 150)));

        assertThat(events())
                .containsExactly(
                        "kv.mdel {'keys':70,'prefix':'user:'}",
                        "kv.mdel {'keys':60,'prefix':'user:'}",
                        "kv.mdel {'keys':20,'prefix':'user:1'}");
        assertThat(latest().required("restore_until_ms").asLong()).isLessThan(afterFirstPage);
    }

    @Test
    void deletionOfSeveralRoomsRecordsEach() throws IOException {
        redis("SELECT 5", "XADD a * f 1", "XADD b * f 1", "XADD c * f 1", "DEL a b c");

        assertThat(events())
                .containsExactlyInAnyOrder(
                        "stream.delete {'database':'5','room':'a'}",
                        "stream.delete {'database':'5','room':'b'}",
                        "stream.delete {'database':'5','room':'c'}");
    }

    @Test
    void listIsFilteredAndPaged() throws IOException {
        redis("QCREATE p", "QPAUSE p", "QRESUME p", "QPAUSE p", "QDELETE p");
        List<String> paged = new ArrayList<>();
        for (String cursor = ""; !cursor.equals("&cursor=null"); ) {
            JsonNode page = ask("GET /api/v1/audit?limit=2" + cursor);
            paged.addAll(0, AuditEvents.lines(page));
            cursor = "&cursor=" + page.at("/metadata/cursor").asText();
        }

        assertThat(paged.subList(earlierEvents, paged.size())).hasSize(4).isEqualTo(events());
        assertThat(Stream.of("type=queue.pause", "destructive=false&limit=1", "destructive=true&limit=1", "user=ann"))
                .map(query -> AuditEvents.lines(ask("GET /api/v1/audit?" + query)))
                .containsExactly(
                        List.of("queue.pause {'queue':'p'}", "queue.pause {'queue':'p'}"),
                        List.of("queue.pause {'queue':'p'}"),
                        List.of("queue.delete {'queue':'p'}"),
                        List.of());
        assertThat(ask("GET /api/v1/audit?cursor=x").path("code").asText()).isEqualTo("INVALID_CURSOR");
    }

    @Test
    void limitOfZeroRecordsNoEvent() throws IOException {
        try (TestServer quiet = TestServer.start("persistence.enabled=false", TestServer.NO_AUDIT_EVENTS);
                RespClient client = new RespClient(quiet.respPort())) {
            var _ = client.call("SET", "a", "1");
            assertThat(client.call("FLUSHALL")).isEqualTo("OK");

            assertThat(new CommandLineDriver(quiet.httpPort(), quiet.respPort()).printed("audit", ""))
                    .doesNotContain("kv.flushall");
        }
    }

    @Test
    void laterBulkDeletionDoesNotHideTheRestoreCommandOfAFlush() throws IOException {
        // On the shared server, this deletion would continue the series of another test.
        try (TestServer own = TestServer.start("persistence.enabled=false");
                RespClient client = new RespClient(own.respPort())) {
            String deletion = IntStream.range(0, 50).mapToObj(i -> " k" + i).collect(Collectors.joining("", "DEL", ""));
            for (String command : List.of("SET a 1", "FLUSHALL", "SET k0 1", deletion)) {
                var _ = client.call(command.split(" ", -1));
            }

            assertThat(new CommandLineDriver(own.httpPort(), own.respPort()).printed("audit", ""))
                    .containsSubsequence("before the latest kv.flushall", "before the latest kv.mdel");
        }
    }

    @Test
    void deletionWhoseKeysExceedTheHeapLimitOfACommandIsExecutedAndAudited() throws IOException {
        try (TestServer own = TestServer.start("persistence.enabled=false");
                RespClient client = new RespClient(own.respPort())) {
            String[] deletion = IntStream.rangeClosed(0, 320_000)
                    .mapToObj(i -> i == 0 ? "DEL" : "session:" + i)
                    .toArray(String[]::new);
            assertThat(client.call("SET", "session:7", "1")).isEqualTo("OK");

            assertThat(client.call(deletion)).isEqualTo(1L);

            assertThat(new CommandLineDriver(own.httpPort(), own.respPort()).printed("audit", ""))
                    .contains("keys=320000", "prefix=session:");
        }
    }

    @Test
    void commandLinePrintsTheRestoreCommandOfTheLatestDestructiveEvent() throws IOException {
        redis("SET a 1", "FLUSHALL");
        long until = latest().required("restore_until_ms").asLong();
        redis("CONFIG SET timeout 0");

        String printed = new CommandLineDriver(server.httpPort(), server.respPort()).printed("audit -n 2", "");

        assertThat(printed).containsSubsequence("config.set", "name=timeout", "kv.flushall", "127.0.0.1");
        assertThat(OffsetDateTime.parse(printed.replaceFirst("(?s).*synap restore .* --until '(.*)' --data.*", "$1"))
                        .toInstant()
                        .toEpochMilli())
                .isEqualTo(until);
    }
}
