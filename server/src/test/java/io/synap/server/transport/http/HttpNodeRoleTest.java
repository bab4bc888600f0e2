package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.StorageEngine;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.command.NodeRoleCheck;
import io.synap.server.core.dispatch.SubscriptionRoute;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.transport.mcp.McpClient;
import java.io.IOException;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests which routes, paths and commands a node rejects in each replication role, over HTTP and WebSockets. */
final class HttpNodeRoleTest {
    private static final String READ_ONLY = "You can't write against a read only replica; the primary is 10.0.0.1:6379";
    private static final String STARTING = "Synap is loading the dataset in memory";

    /** The write commands that the samples cannot exercise, because they need a server-generated id or token. */
    private static final Set<String> UNSEEN = Set.of("apikey.remove", "auth.logout");

    private static long operations(HttpServerFixture server) {
        return IntStream.range(0, HashSlots.SHARDS)
                .mapToLong(server.node().engine()::sequence)
                .sum();
    }

    private static HttpResponse<byte[]> call(HttpServerFixture server, String line, String body) {
        return server.send(line, body, "content-type", "application/json");
    }

    private static String envelope(String command, Object payload) {
        return "{\"command\":\"" + command + "\",\"payload\":" + payload + "}";
    }

    /** The command catalogue marks the commands that write. */
    @Test
    void commandIsDeclaredAsAWriteIfAndOnlyIfItModifiesData() {
        Set<String> wrote = new TreeSet<>();
        Set<String> asked = new TreeSet<>();
        try (HttpServerFixture server = new HttpServerFixture()) {
            for (String line : CommandSamples.lines()) {
                CommandSamples.Call call = CommandSamples.Call.of(line);
                long before = operations(server);
                call(server, "POST /api/v1/command", envelope(call.command(), call.payload()));
                asked.add(call.command());
                if (operations(server) != before) {
                    wrote.add(call.command());
                }
            }
        }
        assertThat(asked).allSatisfy(name -> {
            CommandSpec spec = CommandCatalogue.find(name);
            if (spec != null && !UNSEEN.contains(name)) {
                assertThat(spec.writes()).as(name).isEqualTo(wrote.contains(name));
            }
        });
    }

    @Test
    void replicaOffersOnlyReadOnlyMcpTools() {
        try (HttpServerFixture replica =
                new HttpServerFixture(HttpServerFixture.LIMITS, HttpServerFixture.newEngine(), null, false)) {
            replica.node().changeRole(ReplicationRole.REPLICA);
            McpClient mcp = McpClient.at(replica.port());

            assertThat(mcp.toolNames()).contains("key_list").doesNotContain("key_set", "queue_receive");
            assertThat(mcp.error("key_delete", "key", "k")).contains("READ_ONLY", "write to the primary");
            assertThat(mcp.call("key_list").at("/data/keys")).hasToString("[]");
        }
    }

    /** The primary and the replica share one storage engine, which simulates replication without lag. */
    @Test
    void readCommandsSucceedOrFailWithTheSameErrorCodeOnReplicaAndPrimary() {
        List<String> wrong = new ArrayList<>();
        StorageEngine engine = HttpServerFixture.newEngine();
        try (HttpServerFixture replica = new HttpServerFixture(HttpServerFixture.LIMITS, engine, null, false);
                HttpServerFixture primary = new HttpServerFixture(HttpServerFixture.LIMITS, engine, null, false)) {
            replica.node().changeRole(ReplicationRole.REPLICA);
            for (String line : CommandSamples.lines()) {
                CommandSamples.Call call = CommandSamples.Call.of(line);
                String request = envelope(call.command(), call.payload());
                CommandSpec spec = CommandCatalogue.find(call.command());
                String expected = code(primary, request);
                // Without the sender of the log, the replica does not learn that accounts have changed.
                if (spec != null && !spec.writes() && !spec.name().matches("(auth|user)\\..*")) {
                    String got = code(replica, request);
                    if (!got.equals(expected)) {
                        wrong.add(line + " -> " + got + ", not " + expected);
                    }
                }
            }
        }
        assertThat(wrong).isEmpty();
    }

    private static String code(HttpServerFixture server, String request) {
        return BoundedJsonParser.read(
                        call(server, "POST /api/v1/command", request).body())
                .path("code")
                .asText();
    }

    /** A server whose node refuses what its role does not allow. */
    private static final class Cluster implements AutoCloseable {
        private @Nullable NodeRoleCheck rule;
        final HttpServerFixture server;
        private ReplicationRole role = ReplicationRole.PRIMARY;

        Cluster() {
            server = new HttpServerFixture(new AccessControl(
                    List.of((command, client) -> Objects.requireNonNull(rule).refusal(command, client))));
            rule = new NodeRoleCheck(server.node());
            server.node().setPrimaryAddress("10.0.0.1:6379");
        }

        void become(ReplicationRole next) {
            server.node().changeRole(next);
            role = next;
        }

        /** The error that the command must have because of the role; empty if it must have none. */
        String expected(CommandSpec command) {
            return switch (role) {
                case PRIMARY -> "";
                case REPLICA -> command.writes() ? READ_ONLY : "";
                case LOADING -> command.needsData() ? STARTING : "";
            };
        }

        boolean isRight(CommandSpec command, String answer) {
            String expected = expected(command);
            return expected.isEmpty()
                    ? !answer.contains("\"code\":\"READ_ONLY\"") && !answer.contains("\"code\":\"STARTING\"")
                    : answer.contains(expected);
        }

        @Override
        public void close() {
            server.close();
        }
    }

    @Test
    void routesAndCommandsNotAllowedInTheCurrentRoleAreRejected() throws IOException {
        List<String> wrong = new ArrayList<>();
        try (Cluster cluster = new Cluster()) {
            for (ReplicationRole role :
                    List.of(ReplicationRole.LOADING, ReplicationRole.REPLICA, ReplicationRole.PRIMARY)) {
                cluster.become(role);
                askRoutes(cluster, role + " ", wrong);
                askPaths(cluster, role + " ", wrong);
                askCommands(cluster, role + " ", wrong);
                assertThat(operations(cluster.server) == 0).isEqualTo(role != ReplicationRole.PRIMARY);
            }
        }
        assertThat(wrong).isEmpty();
    }

    /** With valid arguments, a benchmark would load the machine for the rest of the test. */
    private static String arguments(String command) {
        return command.equals("benchmark.start") ? "{\"duration_ms\":0}" : "{}";
    }

    private static void askRoutes(Cluster cluster, String role, List<String> wrong) {
        for (HttpRoute route : TestRoutes.all()) {
            String line = route.method() + " " + route.template().replaceAll("\\{\\w+}", "999");
            // Without this wrong argument, a profile would be recorded for a long time.
            line += route.template().endsWith("/profile") ? "?duration_ms=0" : "";
            HttpResponse<byte[]> response = route.body() == CommandRoute.Body.NONE
                    ? cluster.server.send(line, "")
                    : call(cluster.server, line, arguments(route.command()));
            CommandSpec spec = CommandCatalogue.get(route.command());
            boolean unavailable = response.statusCode() == 503;
            String answer = HttpServerFixture.text(response);
            if (!cluster.isRight(spec, answer)
                    || unavailable == cluster.expected(spec).isEmpty()) {
                wrong.add(role + line + " -> " + response.statusCode() + " "
                        + answer.lines().findFirst());
            }
        }
    }

    private static void askPaths(Cluster cluster, String role, List<String> wrong) throws IOException {
        for (SubscriptionRoute subscriptionRoute : TestRoutes.livePaths()) {
            String head = "GET " + subscriptionRoute.template().replaceAll("\\{\\w+}", "999")
                    + " HTTP/1.1\r\nHost: localhost\r\n";
            String upgrade = subscriptionRoute.transport() == SubscriptionRoute.Transport.WEB_SOCKET
                    ? "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
                            + "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
                    : "Accept: text/event-stream\r\nConnection: close\r\n";
            try (Socket socket = cluster.server.connect()) {
                socket.getOutputStream().write((head + upgrade + "\r\n").getBytes(StandardCharsets.US_ASCII));
                String first = new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII);
                boolean refused = !cluster.expected(CommandCatalogue.get(subscriptionRoute.command()))
                        .isEmpty();
                if (first.endsWith("503") != refused) {
                    wrong.add(role + subscriptionRoute.template() + " -> " + first);
                }
            }
        }
    }

    private static void askCommands(Cluster cluster, String role, List<String> wrong) throws IOException {
        try (RawWebSocketClient socket = RawWebSocketClient.open(cluster.server, "/ws")) {
            for (String name : TestRoutes.commands().names()) {
                CommandSpec spec = CommandCatalogue.get(name);
                String request = envelope(name, arguments(name));
                socket.text(request);
                List<String> answers = new ArrayList<>(List.of(
                        HttpServerFixture.text(call(cluster.server, "POST /api/v1/command", request)),
                        socket.read().text()));
                answers.removeIf(answer -> cluster.isRight(spec, answer));
                answers.forEach(answer -> wrong.add(role + name + " -> " + answer));
            }
        }
    }
}
