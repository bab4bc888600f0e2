package io.synap.server.hook;

import static io.synap.server.hook.HookedServer.code;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.lifecycle.TestServer;
import io.synap.server.logs.LogServer;
import io.synap.server.node.Role;
import io.synap.server.shards.JsonSocket;
import io.synap.server.shards.TwoGroups;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Each hook is called once, wherever a client connects. */
@Timeout(120)
@Tag("nightly")
class ClusterHooksTest {
    private static final String ADMIN = "Bearer " + TestBackend.ADMIN_KEY;

    @Test
    void memberThatPassesOnCallsNoHook(@TempDir Path folder) throws Exception {
        try (TestBackend backend = new TestBackend()) {
            List<LogServer> members = LogServer.cluster(folder, 3, backend.settings(folder));
            try {
                Eventually.until(() -> members.stream().anyMatch(ClusterHooksTest::leads));
                LogServer follower = members.stream()
                        .filter(each -> !leads(each))
                        .findFirst()
                        .orElseThrow();
                var _ = follower.send("PUT", "/stream/chat.a", "{}", "Authorization", ADMIN)
                        .ok();

                chat(backend, follower.port());
            } finally {
                members.forEach(LogServer::close);
            }
        }
    }

    private static boolean leads(LogServer member) {
        return TestServer.node(member.server()).role() == Role.PRIMARY;
    }

    @Test
    void groupThatServesTheRoomKnowsTheUserOfTheConnectHook(@TempDir Path folder) throws Exception {
        try (TestBackend backend = new TestBackend();
                TwoGroups groups = new TwoGroups(folder, backend.settings(folder))) {
            groups.authorize(ADMIN);
            groups.join().move("chat.a", 2);
            assertThat(groups.request(1, "PUT", "/stream/chat.a", "{}")).startsWith("20");

            chat(backend, groups.httpPort(1));
        }
    }

    private static void chat(TestBackend backend, int port) throws Exception {
        backend.on("publish", "ann", 200, "{'data':'changed'}");
        try (Socket events = HookedServer.open(port, "/api/v1/streams/chat.a/events/live", "bob", false);
                JsonSocket path = HookedServer.socket(port, "/ws/streams/chat.a", "cy");
                JsonSocket socket = HookedServer.socket(port, "/ws", "ann")) {
            var _ = HookedServer.readUntil(events, "event: connected");
            assertThat(path.next().path("type").asText()).isEqualTo("connected");
            assertThat(code(socket.ask("stream.subscribe", "{'room':'chat.a','credit':0}")))
                    .isEqualTo("ok");
            assertThat(code(socket.ask("stream.publish", "{'room':'chat.a','data':1}")))
                    .isEqualTo("ok");

            assertThat(path.next().path("data").asText()).isEqualTo("changed");
            var _ = HookedServer.readUntil(events, "changed");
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
