package io.synap.server.extension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.queue.BlockingQueues;
import io.synap.client.queue.QueuePage;
import io.synap.client.room.BlockingRooms;
import io.synap.client.room.RoomInfo;
import io.synap.protocol.command.CommandSpec;
import io.synap.server.Eventually;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.extension.LogServerFixture.Answer;
import io.synap.server.testkit.RespClient;
import io.synap.server.transport.mcp.McpClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that internal rooms, queues and commands are protected from users. All tests run after a restart. JSON is
 * written with single quotes.
 */
final class InternalResourcesTest {
    private static final String ADMIN = "the-key-of-the-administrator";
    private static final String CHANNEL = "{logs}:notifications:shop:ops";
    private static final List<CommandSpec> ON_A_QUEUE = CommandCatalogue.ALL.stream()
            .filter(spec -> spec.name().startsWith("queue.") && !spec.name().matches(".*(list|subscribe)"))
            .toList();

    private static LogServerFixture server;
    private static String operator = "";
    private static String inspector = "";
    private static String harmless = "";
    private static JsonNode waitingJob;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        String[] settings = {
            "auth.admin_key_file=" + Files.writeString(folder.resolve("key"), ADMIN),
            "persistence.enabled=true",
            "persistence.dir=" + folder.resolve("data"),
            "resp.enabled=true",
            "resp.port=0",
            "jobs.webhook_hosts=[127.0.0.1]"
        };
        server = LogServerFixture.start(settings);
        operator = key("*", "read", "write", "configure");
        inspector = key("queue", "inspect");
        harmless = key("*", "all", "-@dangerous");
        ask(ADMIN, "POST", "projects", "{'id':'shop'}").ok();
        ask(ADMIN, "POST", "projects/shop/alerts/channels", "{'id':'ops','type':'room','room':'alerts'}")
                .ok();
        ask(operator, "POST", "jobs", "{'type':'hook','handler':'webhook','url':'" + server.url("/") + "'}")
                .ok();
        ask(operator, "POST", "jobs", "{'type':'mail','handler':'worker','description':'\\'handler\\':\\'webhook\\''}")
                .ok();
        ask(operator, "POST", "jobs/hook/run", "{'key':'k','delay_ms':86400000}")
                .ok();
        server.close();
        server = LogServerFixture.start(settings);
        waitingJob = ask(operator, "GET", "jobs/runs/hook:k", "").ok();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static Answer ask(String key, String method, String path, String json) {
        return server.send(
                method,
                "/api/v1/" + path.replace("{logs}", "%7Blogs%7D"),
                json.replace('\'', '"'),
                "authorization",
                "Bearer " + key);
    }

    private static Answer command(String key, String name, String payload) {
        return ask(key, "POST", "command", "{'command':'" + name + "','payload':" + payload + "}");
    }

    private static String key(String resource, String... actions) {
        String grant = "{'resource':'" + resource + "','actions':['" + String.join("','", actions) + "']}";
        return ask(ADMIN, "POST", "auth/keys", "{'name':'k','permissions':[" + grant + "]}")
                .ok()
                .at("/key/key")
                .asText();
    }

    /** All replies as one text. */
    private static String redis(String login, String... lines) throws IOException {
        try (RespClient client = new RespClient(server.server().respPort())) {
            assertThat(client.call(("AUTH " + login).split(" ", -1))).isEqualTo("OK");
            StringBuilder replies = new StringBuilder();
            for (String line : lines) {
                replies.append(client.call(line.split(" ", -1)));
            }
            return replies.toString();
        }
    }

    private static McpClient mcp(String key) {
        return McpClient.at(server.port(), "authorization", "Bearer " + key);
    }

    private static void assertOnlyInspects(String key, String queue, boolean inspects) throws IOException {
        for (CommandSpec spec : ON_A_QUEUE) {
            boolean refused = spec.writes() || !inspects;
            Answer answer = command(key, spec.name(), "{'queue':'" + queue + "'}");
            assertThat(answer.code().equals("NO_PERMISSION"))
                    .as("%s: %s", spec, answer)
                    .isEqualTo(refused);
            if (!spec.redisName().isEmpty()) {
                String line = spec.redisName() + " " + queue + " 1".repeat(Math.abs(spec.arity()) - 2);
                assertThat(redis(key, line).contains("NOPERM")).as(line).isEqualTo(refused);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {CHANNEL, "{logs}:benchmark:1", "{logs}:jobs:hook", "{logs}:jobs:HEALTH_CHECK"})
    void wildcardGrantCannotModifyQueuesThatTheServerConsumes(String queue) throws IOException {
        assertOnlyInspects(operator, queue, queue.contains(":jobs:"));

        String missing = "write on queue:" + queue;
        assertThat(redis(operator, "MULTI", "QPUBLISH " + queue + " x", "EXEC")).contains(missing);
        assertThat(redis(operator, "EVAL return(redis.call('QPUBLISH',ARGV[1],'x')) 0 " + queue))
                .contains(missing);
        assertThat(command(
                                operator,
                                "transaction.run",
                                "{'commands':[{'command':'queue.publish','payload':{'queue':'" + queue
                                        + "','payload':'x'}}]}")
                        .text())
                .contains(missing);
        assertThat(ask(operator, "POST", "queue/" + queue + "/publish", "{'payload':[1]}")
                        .text())
                .contains(missing);
        assertThat(ask(operator, "GET", "queue/" + queue + "/consume/c", "").status())
                .isEqualTo(403);
        assertThat(mcp(operator).error("queue_publish", "queue", queue, "payload", "x"))
                .contains(missing);
        try (SynapClient client =
                SynapClient.connect(new ClientOptions().endpoint(server.url("")).key(operator))) {
            assertThatThrownBy(() -> client.queues().blocking().publish(queue, "x"))
                    .hasMessageContaining(missing);
        }
        assertThat(redis(key("queue:{logs}:*", "configure"), "QRESUME " + queue))
                .doesNotContain("NOPERM");
    }

    @Test
    void wildcardPermissionAllowsUsingJobQueuesOfExternalWorkers() throws IOException {
        assertThat(redis(operator, "MULTI", "QPUBLISH {logs}:jobs:mail letter", "EXEC", "QRECEIVE {logs}:jobs:mail w"))
                .contains("letter");
        assertThat(redis(operator, "QLIST")).contains("{logs}:jobs:mail").doesNotContain(CHANNEL);
    }

    @Test
    void changingAJobWebhookUrlRequiresReadPermissionOnItsQueue() {
        String blind = key("queue:{logs}:jobs:moved", "write", "configure");
        String first = "'url':'" + server.url("/") + "'}";
        String other = "{'url':'" + server.url("/other") + "'}";
        String type = "{'type':'moved','handler':'webhook'," + first;
        ask(operator, "POST", "jobs", type).ok();

        ask(blind, "PUT", "jobs/moved", "{" + first).ok();
        assertThat(ask(blind, "PUT", "jobs/moved", other).text()).contains("read on queue:{logs}:jobs:moved");
        ask(operator, "PUT", "jobs/moved", other).ok();
        ask(blind, "DELETE", "jobs/moved", "").ok();
        assertThat(ask(blind, "POST", "jobs", type).text()).contains("read on queue:{logs}:jobs:moved");
    }

    @Test
    void waitingJobKeepsItsMessageIdAfterARestart() {
        assertThat(waitingJob.path("message_id").asText()).isEqualTo("1");
    }

    @Test
    void inspectPermissionAllowsPeekingButNotConsuming() throws IOException {
        redis(operator, "QCREATE orders", "QPUBLISH orders book");

        assertOnlyInspects(inspector, "orders", true);
        assertThat(ask(inspector, "GET", "queues/orders/messages/1", "").text()).contains("book");
        assertThat(mcp(inspector).toolNames())
                .contains("queue_list", "queue_messages")
                .doesNotContain("queue_receive");
        assertThatThrownBy(() -> key("kv", "inspect")).hasMessageContaining("only for the resources queue");
    }

    @Test
    void internalQueuesAndStreamsAreMarkedAsInternalInListResponses() throws IOException {
        for (String list : List.of("queues", "streams")) {
            assertThat(ask(ADMIN, "GET", list, "").ok().path("data"))
                    .isNotEmpty()
                    .allMatch(row ->
                            row.path("internal").asBoolean() == row.toString().matches(".*(\\{logs}|synap-audit).*"));
        }
        assertThat(command(ADMIN, "stream.list", "{}")
                        .ok()
                        .at("/payload/internal")
                        .toString())
                .contains("{logs}:catalogue")
                .doesNotContain("\"alerts\"");
        QueuePage page = server.client().queues().blocking().list();
        assertThat(page.internal()).contains(CHANNEL);
        // Record patterns of applications list all components.
        assertThat(QueuePage.class.getRecordComponents()).hasSize(2);
        assertThat(RoomInfo.class.getRecordComponents()).hasSize(11);
        assertThat(server.client().rooms().blocking().list("{logs}:"))
                .isNotEmpty()
                .allMatch(RoomInfo::internal);
        assertThat(redis(key("queue:" + CHANNEL, "inspect"), "QLIST WITHINTERNAL COUNT 9"))
                .isEqualTo("[0, [%s], [%s]]", CHANNEL, CHANNEL);
        assertThat(mcp(ADMIN).call("queue_list").toString()).contains("\"internal\":true", CHANNEL);
        assertThat(mcp(ADMIN).call("room_list", "prefix", "{logs}:").toString()).contains("\"internal\":true");
    }

    @Test
    void deletingAnInternalQueueOrRoomRequiresForce() throws IOException {
        String name = "{logs}:spare";
        BlockingQueues<String> queues = server.client().queues().blocking();
        BlockingRooms<String> rooms = server.client().rooms().blocking();
        for (String path : List.of("queues/" + name, "streams/" + name)) {
            ask(ADMIN, "PUT", path, "{}").ok();
            assertThat(ask(ADMIN, "DELETE", path, "").toString())
                    .startsWith("400")
                    .contains("needs force");
            assertThat(ask(operator, "DELETE", path + "?force=true", "").status())
                    .isEqualTo(403);
            assertThat(ask(ADMIN, "DELETE", path + "?force=true", "").status()).isEqualTo(204);
            ask(ADMIN, "PUT", path, "{}").ok();
        }
        assertThat(redis(ADMIN, "DEL " + name, "QDELETE " + name)).contains("needs force");
        assertThatThrownBy(() -> queues.delete(name)).hasMessageContaining("needs force");
        assertThatThrownBy(() -> rooms.delete(name)).hasMessageContaining("needs force");
        assertThatThrownBy(() -> rooms.forceDelete("synap-audit")).hasMessageContaining("only the server");
        assertThat(queues.forceDelete(name)).isZero();
        rooms.forceDelete(name);
    }

    @Test
    void alertsAreStillDeliveredAfterTheInternalDeliveryQueueWasDeleted() throws IOException {
        server.client().queues().blocking().forceDelete(CHANNEL);

        ask(ADMIN, "GET", "projects/shop/alerts/channels", "").ok();
        redis(ADMIN, "QPUBLISH " + CHANNEL + " {\"id\":\"a\\r\\nBcc:b\",\"type\":\"alert.firing\"}");
        ask(ADMIN, "POST", "projects/shop/alerts/channels/ops/test", "").ok();

        Eventually.untilAskingRarely(
                () -> ask(ADMIN, "GET", "streams/alerts/events", "").text().contains("alert.test"));
        assertThat(redis(ADMIN, "QDEAD " + CHANNEL)).contains("the id of a notification");
    }

    @Test
    void aclThatDeniesDangerousCommandsIsEnforcedOverBothRespAndHttp() throws IOException {
        assertThat(redis(ADMIN, "ACL SETUSER app on +@all -@dangerous >app-password ~*", "ACL LIST"))
                .contains("user app on ~* resetchannels -@all +@read +@write -@dangerous");
        assertThat(redis(ADMIN, "ACL CAT dangerous")).contains("flushall", "config");
        String token = ask(
                        harmless,
                        "POST",
                        "auth/tokens",
                        "{'username':'v','permissions':[{'resource':'*','action':'all'}]}")
                .ok()
                .path("token")
                .asText();

        for (String login : List.of("app app-password", harmless, token)) {
            for (String line : List.of(
                    "FLUSHALL",
                    "FLUSHDB",
                    "SWAPDB 0 1",
                    "KEYS *",
                    "SORT k",
                    "RESTORE k 0 x",
                    "CONFIG GET *",
                    "ACL LIST",
                    "CLIENT LIST",
                    "EVAL return(redis.call('KEYS','*')) 0",
                    "QPURGE " + CHANNEL)) {
                assertThat(redis(login, line)).as(line).contains("missing permission");
            }
            assertThat(redis(login, "SET k v", "GET k", "SCAN 0", "INFO server"))
                    .startsWith("OKv")
                    .doesNotContain("NOPERM");
        }
        assertThat(command(token, "kv.flushall", "{}").text()).contains("-@dangerous denies kv.flushall");
        assertThat(command(token, "redis.call", "{'args':['FLUSHALL']}").code()).isEqualTo("NO_PERMISSION");
    }

    @Test
    void functionDumpAndFunctionListWithcodeRequireAdminPermission() throws IOException {
        for (String line : List.of("FUNCTION LIST WITHCODE", "FUNCTION DUMP")) {
            assertThat(redis(operator, line)).contains("admin on admin");
            assertThat(redis(ADMIN, line)).doesNotContain("NOPERM");
        }
        assertThat(redis(operator, "FUNCTION LIST")).isEqualTo("[]");
    }
}
