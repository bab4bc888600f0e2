package io.synap.server.core.hook;

import static io.synap.server.core.hook.HookServerFixture.BACKEND;
import static io.synap.server.core.hook.HookServerFixture.SERVER;
import static io.synap.server.core.hook.HookServerFixture.admin;
import static io.synap.server.core.hook.HookServerFixture.code;
import static io.synap.server.core.hook.HookServerFixture.events;
import static io.synap.server.core.hook.HookServerFixture.room;
import static io.synap.server.core.hook.HookServerFixture.send;
import static io.synap.server.core.hook.HookServerFixture.socket;
import static io.synap.server.core.hook.HookServerFixture.token;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.core.hook.FakeHookBackend.Reply;
import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The subscribe and publish hooks, and the other rules of the namespaces in {@link FakeHookBackend#settings}. */
@Timeout(60)
class NamespaceRulesTest {
    private static final AtomicInteger USERS = new AtomicInteger();

    private final String user = "member" + USERS.incrementAndGet();
    private final String chat = room("chat." + user);
    private final String inChat = "{'room':'" + chat + "'}";

    @Test
    void userRejectedBySubscribeHookCannotReadTheRoomWithAnyCommand() throws Exception {
        BACKEND.on("subscribe", user, 403, "{'reason':'not a member'}");
        var _ = admin("POST", "/stream/" + chat + "/publish", "{'data':'secret','correlation_id':'" + user + "'}");
        try (JsonWebSocketClient socket = socket(user)) {
            for (String command : List.of(
                    "stream.subscribe",
                    "stream.read",
                    "stream.get",
                    "stream.consume",
                    "presence.list",
                    "presence.join")) {
                JsonNode answer = socket.ask(command, inChat);
                assertThat(code(answer) + " " + answer.path("error").asText()).isEqualTo("HOOK_REFUSED not a member");
            }
            assertThat(code(socket.ask("pubsub.subscribe", "{'channels':['a','" + chat + "']}")))
                    .isEqualTo("HOOK_REFUSED");
            assertThat(code(socket.ask("stream.receive", "{'room':'" + chat + "','group':'g','consumer':'c'}")))
                    .isEqualTo("NO_PERMISSION");
            assertThat(socket.ask("stream.correlated", "{'correlation_id':'" + user + "'}")
                            .at("/payload/data"))
                    .hasToString("[]");
        }
        assertThat(send(token(user), "GET", "/stream/" + chat + "/consume/me", "")
                        .status())
                .isEqualTo(403);
    }

    @Test
    void wildcardSubscriptionIsRejectedIfItCouldMatchChannelsGuardedByAWebhook() throws Exception {
        try (JsonWebSocketClient socket = socket(user)) {
            for (String pattern : List.of("#", ">", "*.a", "chat.*", "chat.a.>", "chat.open.#")) {
                assertThat(code(socket.ask("pubsub.subscribe", "{'channels':'" + pattern + "'}")))
                        .as(pattern)
                        .isEqualTo("NO_PERMISSION");
            }
            assertThat(code(socket.ask("pubsub.subscribe", "{'channels':['chat.open.>','other.*']}")))
                    .isEqualTo("ok");
        }
        assertThat(BACKEND.calls("subscribe", user)).isEmpty();
    }

    @Test
    void respCommandsCannotBypassNamespaceRules() throws Exception {
        String news = room("news." + user);
        try (RespClient redis = new RespClient(SERVER.server().respPort())) {
            assertThat(redis.call("AUTH", token(user))).isEqualTo("OK");
            assertThat(redis.call("XADD", "plain." + user, "*", "a", "b")).isNotInstanceOf(RespClient.ErrorReply.class);
            for (String command : List.of(
                    "XADD " + chat + " * a b",
                    "XADD " + news + " * a b",
                    "XADD club.new * a b",
                    "SPUBLISH " + chat + " event data",
                    "PUBLISH chat.a b",
                    "SPUBLISH news.a b",
                    "RENAME plain." + user + " news.renamed",
                    "COPY " + chat + " plain.copy",
                    "XRANGE " + chat + " - +",
                    "XREAD STREAMS " + chat + " 0",
                    "SUBSCRIBE chat.a",
                    "SSUBSCRIBE chat.a",
                    "PSUBSCRIBE c?at*",
                    "PSUBSCRIBE \\chat.a",
                    "EVAL return(redis.call('XADD','" + news + "','*','a','b')) 0",
                    "EVAL return(redis.call('PUBLISH','chat.a','b')) 0")) {
                assertThat(String.valueOf(redis.call(command.split(" ", -1))))
                        .as(command)
                        .contains("a namespace guards");
            }
            var _ = redis.call("MULTI");
            var _ = redis.call("XADD", news, "*", "a", "b");
            assertThat(String.valueOf(redis.call("EXEC"))).contains("EXECABORT");
        }
        assertThat(send(
                                token(user),
                                "POST",
                                "/api/v1/command",
                                "{'command':'redis.call','payload':{'args':['XADD','" + news + "','*','a','b']}}")
                        .text())
                .contains("a namespace guards");
        assertThat(events(news)).isEmpty();
    }

    @Test
    void subscribeHookSetsStartOffsetAndPresenceInfo() throws Exception {
        var _ = admin("POST", "/api/v1/streams/" + chat + "/events", "{'events':[{'data':0},{'data':1}]}");
        BACKEND.on("subscribe", user, 200, "{'from':1,'info':{'role':'guest'}}");
        try (JsonWebSocketClient socket = socket(user)) {
            assertThat(code(socket.ask("stream.read", inChat))).isEqualTo("HOOK_REFUSED");
            assertThat(code(socket.ask("stream.subscribe", "{'room':'" + chat + "','from':'first'}")))
                    .isEqualTo("ok");

            assertThat(socket.next().path("data")).hasToString("1");
            JsonNode member = admin("GET", "/api/v1/presence/" + chat, "").at("/data/0");
            assertThat(member.path("member").asText()).isEqualTo(user);
            assertThat(member.path("info")).hasToString("{\"role\":\"guest\"}");
        }
        assertThat(BACKEND.calls("subscribe", user).getLast().path("start")).hasToString("{\"from\":\"first\"}");
    }

    @Test
    void namespaceWithPresenceDisabledRejectsJoins() throws Exception {
        String news = room("news." + user);
        try (JsonWebSocketClient socket = socket(user)) {
            assertThat(code(socket.ask("presence.join", "{'room':'" + news + "','member':'" + user + "'}")))
                    .isEqualTo("NO_PERMISSION");
            assertThat(code(socket.ask("stream.subscribe", "{'room':'" + news + "','presence':true}")))
                    .isEqualTo("NO_PERMISSION");
            assertThat(code(socket.ask("stream.subscribe", "{'room':'" + news + "'}")))
                    .isEqualTo("ok");
        }
    }

    @Test
    void publishWebhookCanRewriteThePayloadOverBothHttpAndWebSocket() throws Exception {
        BACKEND.on(
                "publish",
                user,
                call -> CompletableFuture.completedFuture(new Reply(
                        200, "{'data':" + 10 * call.at("/message/data").asInt() + "}")));
        String key = token(user);
        try (JsonWebSocketClient socket = socket(user)) {
            var _ = socket.ask("stream.publish", "{'room':'" + chat + "','data':1}");
            var _ = socket.ask("stream.mpublish", "{'room':'" + chat + "','events':[{'data':2},{'data':3}]}");
            var _ = send(key, "POST", "/api/v1/streams/" + chat + "/events", "{'events':[{'data':4}]}")
                    .ok();
            var _ = send(key, "POST", "/stream/" + chat + "/publish", "{'data':5}")
                    .ok();
            var _ = send(
                            key,
                            "POST",
                            "/api/v1/command",
                            "{'command':'stream.publish','payload':{'room':'" + chat + "','data':6}}")
                    .ok();
            assertThat(code(socket.ask("stream.publish", "{'room':'" + chat + "','fields':{'data':7}}")))
                    .isEqualTo("INVALID_ARGUMENT");
            assertThat(send(key, "POST", "/api/v1/streams/" + chat + "/events", "{'key':'k','events':[{'data':8}]}")
                            .code())
                    .isEqualTo("INVALID_ARGUMENT");
            assertThat(code(socket.ask("pubsub.publish", "{'topic':'" + chat + "','payload':8,'data':9}")))
                    .isEqualTo("INVALID_ARGUMENT");
            assertThat(events(chat).findValuesAsText("data")).containsExactly("10", "20", "30", "40", "50", "60");

            var _ = socket.ask("pubsub.subscribe", "{'channels':'" + chat + "'}");
            var _ = send(key, "POST", "/pubsub/" + chat + "/publish", "{'payload':7}")
                    .ok();
            assertThat(socket.next().path("payload")).hasToString("70");
        }
    }

    @Test
    void hookRejectionOfOneEventRejectsWholeBatch() throws Exception {
        BACKEND.on(
                "publish",
                user,
                call -> CompletableFuture.completedFuture(
                        new Reply(call.at("/message/data").asInt() == 2 ? 403 : 204, "")));
        try (JsonWebSocketClient socket = socket(user)) {
            assertThat(code(socket.ask("stream.mpublish", "{'room':'" + chat + "','events':[{'data':1},{'data':2}]}")))
                    .isEqualTo("HOOK_REFUSED");
        }
        assertThat(events(chat)).isEmpty();
    }

    @Test
    void slowPublishHookPreservesPublishOrderAndDoesNotBlockOtherClients() throws Exception {
        CompletableFuture<Reply> held = BACKEND.hold("publish", user);
        String plain = room("plain." + user);
        try (JsonWebSocketClient socket = socket(user)) {
            for (int i = 0; i < 20; i++) {
                socket.send("stream.publish", "{'room':'" + chat + "','data':" + i + "}");
            }
            socket.send("stream.publish", "{'room':'" + plain + "','data':0}");
            var _ = BACKEND.awaitCall("publish", user);
            assertThat(events(plain)).isEmpty();
            assertThat(BACKEND.calls("publish", user)).hasSize(1);
            int connections = BACKEND.clientPorts.size();

            held.complete(new Reply(204, ""));

            Eventually.until(() -> events(plain).size() == 1);
            assertThat(BACKEND.clientPorts.size() - connections).isLessThan(10);
        }
        assertThat(events(chat).findValuesAsText("data"))
                .isEqualTo(IntStream.range(0, 20).mapToObj(Integer::toString).toList());
        assertThat(BACKEND.calls("publish", user)).hasSize(20);
    }

    @Test
    void eventApprovedByPublishHookIsStoredEvenIfPublisherHasDisconnected() {
        CompletableFuture<Reply> held = BACKEND.hold("publish", user);
        try (JsonWebSocketClient socket = socket(user)) {
            socket.send("stream.publish", "{'room':'" + chat + "','data':1}");
            var _ = BACKEND.awaitCall("publish", user);
        }
        held.complete(new Reply(204, ""));

        Eventually.until(() -> events(chat).size() == 1);
    }

    @Test
    void messageAwaitingAWebhookCountsAsUsedMemoryEvenAfterItsPublisherDisconnects() {
        CompletableFuture<Reply> held = BACKEND.hold("publish", user);
        try (JsonWebSocketClient socket = socket(user)) {
            socket.send("stream.publish", "{'room':'" + chat + "','data':[" + "{},".repeat(50_000) + "0]}");
            var _ = BACKEND.awaitCall("publish", user);
        }
        var _ = BACKEND.awaitCall("disconnect", user);
        long taken = RequestHeapBudget.GLOBAL.reservedBytes();
        assertThat(taken).isGreaterThan(1 << 20);

        held.complete(new Reply(403, ""));

        Eventually.until(() -> RequestHeapBudget.GLOBAL.reservedBytes() < taken - (1 << 20));
    }

    @Test
    void apiKeyWithAdminPermissionOnAStreamBypassesThePublishWebhook() {
        String grants = "[{'resource':'stream:" + chat
                + "','actions':['admin']},{'resource':'stream:news.*','actions':['write']}]";
        String key = admin("POST", "/auth/keys", "{'name':'" + user + "','permissions':" + grants + "}")
                .at("/key/key")
                .asText();
        int before = BACKEND.calls.size();

        var _ = send(key, "POST", "/stream/" + chat + "/publish", "{'data':1}").ok();

        assertThat(BACKEND.calls.stream().skip(before))
                .noneMatch(each -> each.body().has("message"));
        assertThat(send(key, "POST", "/stream/" + room("news." + user) + "/publish", "{'data':1}")
                        .text())
                .contains("only backends publish");
    }

    @Test
    void subscribersOnlyNamespaceRejectsPublishFromNonSubscribers() throws Exception {
        String club = room("club." + user);
        String event = "{'room':'" + club + "','data':1}";
        String message = "{'topic':'" + club + "','payload':1}";
        try (JsonWebSocketClient socket = socket(user)) {
            assertThat(code(socket.ask("stream.publish", event))).isEqualTo("NO_PERMISSION");
            var _ = socket.ask("stream.subscribe", "{'room':'" + club + "','credit':0}");
            assertThat(code(socket.ask("stream.publish", event))).isEqualTo("ok");
            assertThat(code(socket.ask("pubsub.publish", message))).isEqualTo("NO_PERMISSION");
            var _ = socket.ask("pubsub.subscribe", "{'channels':'" + club + "','credit':0}");
            assertThat(code(socket.ask("pubsub.publish", message))).isEqualTo("ok");
            assertThat(send(token(user), "POST", "/stream/" + club + "/publish", "{'data':1}")
                            .status())
                    .isEqualTo(403);
            var _ = socket.ask("subscription.close", "{'subscription':'s1'}");
            assertThat(code(socket.ask("stream.publish", event))).isEqualTo("NO_PERMISSION");
        }
    }

    @Test
    void missingPermissionIsRejectedBeforeHookIsCalled() throws Exception {
        BACKEND.on(
                "connect",
                user,
                200,
                "{'user':'" + user + "','permissions':[{'resource':'stream:chat.x','actions':['read','write']}]}");
        try (JsonWebSocketClient socket = socket(user)) {
            assertThat(code(socket.ask("stream.subscribe", inChat))).isEqualTo("NO_PERMISSION");
            assertThat(code(socket.ask("stream.publish", "{'room':'" + chat + "','data':1}")))
                    .isEqualTo("NO_PERMISSION");
        }
        assertThat(BACKEND.calls("subscribe", user)).isEmpty();
    }

    @Test
    void oversizedHookResponseFailsPublish() throws Exception {
        BACKEND.on("publish", user, 200, "{'data':'" + "x".repeat(300_000) + "'}");
        try (JsonWebSocketClient socket = socket(user)) {
            assertThat(socket.ask("stream.publish", "{'room':'" + chat + "','data':1}")
                            .toString())
                    .contains("HOOK_FAILED", "realtime.answer_bytes_max");
        }
        assertThat(events(chat)).isEmpty();
    }

    @Test
    @Tag("ci")
    void slowHookTimesOutAndCallsAboveConcurrencyLimitAreRejected() throws Exception {
        var _ = BACKEND.hold("publish", user);
        String message = "{'topic':'chat.a','payload':1}";
        try (LogServerFixture own = HookServerFixture.start("realtime.calls_max=1", "realtime.timeout_millis=4000");
                JsonWebSocketClient first = socket(own.port(), "/ws", user)) {
            var _ = first.ask("auth.me", "{}");
            first.send("pubsub.publish", message);
            var _ = BACKEND.awaitCall("publish", user);

            try (JsonWebSocketClient second = socket(own.port(), "/ws", user)) {
                assertThat(second.next().path("closed").asInt()).isEqualTo(4503);
            }
            assertThat(first.next().toString()).contains("HOOK_FAILED", "realtime.timeout_millis");
            assertThat(own.get("/metrics", "Authorization", "Bearer " + FakeHookBackend.ADMIN_KEY)
                            .text())
                    .contains(
                            "synap_hook_calls_total{hook=\"publish\",result=\"failed\"} 1",
                            "synap_hook_calls_total{hook=\"connect\",result=\"overloaded\"} 1",
                            "synap_hook_calls_waiting 0");
        }
    }
}
