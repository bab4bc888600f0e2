package io.synap.server.core.hook;

import static io.synap.server.core.hook.HookServerFixture.code;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.TwoGroupCluster;
import java.net.Socket;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Each hook is called once, wherever a client connects. */
@Timeout(120)
@Tag("nightly")
class ClusterHooksTest {
    private static final String ADMIN = "Bearer " + FakeHookBackend.ADMIN_KEY;

    @Test
    void eachWebhookIsCalledOnceClusterWideForClientsConnectedToAFollower(@TempDir Path folder) throws Exception {
        try (FakeHookBackend backend = new FakeHookBackend()) {
            List<LogServerFixture> members = LogServerFixture.cluster(folder, 3, backend.settings(folder));
            try {
                Eventually.until(() -> members.stream().anyMatch(ClusterHooksTest::leads));
                LogServerFixture follower = members.stream()
                        .filter(each -> !leads(each))
                        .findFirst()
                        .orElseThrow();
                var _ = follower.send("PUT", "/stream/chat.a", "{}", "Authorization", ADMIN)
                        .ok();

                String grant = "{'resource':'stream:chat.*','actions':['read','write']}";
                // Too large for a header.
                backend.on(
                        "connect", "ann", 200, "{'user':'ann','permissions':" + Collections.nCopies(250, grant) + "}");
                Eventually.until(() -> LeaderForwardingPolicy.servesOwnClients(follower.node()));
                chat(backend, follower.port());
            } finally {
                members.forEach(LogServerFixture::close);
            }
        }
    }

    private static boolean leads(LogServerFixture member) {
        return member.node().role() == ReplicationRole.PRIMARY;
    }

    @Test
    void userAuthenticatedByWebhookKeepsThatIdentityInAnotherShardGroup(@TempDir Path folder) throws Exception {
        try (FakeHookBackend backend = new FakeHookBackend();
                TwoGroupCluster groups = new TwoGroupCluster(folder, backend.settings(folder))) {
            groups.authorize(ADMIN);
            groups.join().move("chat.a", 2);
            assertThat(groups.request(1, "PUT", "/stream/chat.a", "{}")).startsWith("20");

            chat(backend, groups.httpPort(1));
        }
    }

    @Test
    void forwardedPublishIsDroppedIfItsConnectionClosesBeforeTheWebhookApprovesIt(@TempDir Path folder)
            throws Exception {
        try (FakeHookBackend backend = new FakeHookBackend();
                TwoGroupCluster groups = new TwoGroupCluster(folder, backend.settings(folder))) {
            groups.authorize(ADMIN);
            groups.join().move("chat.a", 2);
            assertThat(groups.request(1, "PUT", "/stream/chat.a", "{}")).startsWith("20");
            var hook = backend.hold("publish", "ann");
            try (JsonWebSocketClient events = HookServerFixture.socket(groups.httpPort(2), "/ws/streams/chat.a", "cy");
                    JsonWebSocketClient ann = HookServerFixture.socket(groups.httpPort(1), "/ws", "ann");
                    JsonWebSocketClient bob = HookServerFixture.socket(groups.httpPort(1), "/ws", "bob")) {
                assertThat(events.next().path("type").asText()).isEqualTo("connected");
                ann.send("stream.publish", "{'room':'chat.a','data':'given up'}");
                var _ = backend.awaitCall("publish", "ann");
                var _ = groups.node(1)
                        .clients()
                        .disconnect(candidate -> candidate.user().get().endsWith("ann"));
                assertThat(ann.next().has("closed")).isTrue();
                assertThat(code(bob.ask("stream.publish", "{'room':'chat.a','data':'first'}")))
                        .isEqualTo("ok");

                hook.complete(new FakeHookBackend.Reply(200, "{}"));

                assertThat(code(bob.ask("stream.publish", "{'room':'chat.a','data':'second'}")))
                        .isEqualTo("ok");
                assertThat(events.next().path("data").asText()).isEqualTo("first");
                assertThat(events.next().path("data").asText()).isEqualTo("second");
            }
        }
    }

    private static void chat(FakeHookBackend backend, int port) throws Exception {
        backend.on("publish", "ann", 200, "{'data':'changed'}");
        try (Socket events = HookServerFixture.open(port, "/api/v1/streams/chat.a/events/live", "bob", false);
                JsonWebSocketClient path = HookServerFixture.socket(port, "/ws/streams/chat.a", "cy");
                JsonWebSocketClient socket = HookServerFixture.socket(port, "/ws", "ann")) {
            var _ = HookServerFixture.readUntil(events, "event: connected");
            assertThat(path.next().path("type").asText()).isEqualTo("connected");
            assertThat(code(socket.ask("stream.subscribe", "{'room':'chat.a','credit':0}")))
                    .isEqualTo("ok");
            assertThat(code(socket.ask("stream.publish", "{'room':'chat.a','data':1}")))
                    .isEqualTo("ok");

            assertThat(path.next().path("data").asText()).isEqualTo("changed");
            var _ = HookServerFixture.readUntil(events, "changed");
        }
        for (String user : List.of("ann", "bob", "cy")) {
            var _ = backend.awaitCall("disconnect", user);
        }
        for (String user : List.of("ann", "bob", "cy")) {
            for (String type : List.of("connect", "subscribe", "disconnect")) {
                assertThat(backend.callsOf(backend.awaitCall("connect", user), type))
                        .as(type + " of " + user)
                        .hasSize(1);
            }
        }
        assertThat(backend.calls("publish", "ann")).hasSize(1);
        assertThat(backend.calls).hasSize(10);
    }
}
