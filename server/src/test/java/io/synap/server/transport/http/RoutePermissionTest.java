package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.dispatch.SubscriptionRoute;
import java.io.IOException;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Every route, path and command over HTTP and WebSockets checks permissions before it has any effect. */
class RoutePermissionTest {
    /** Entry points that only dispatch to other commands, which are authorized individually. */
    private static final Set<String> WAYS = Set.of("server.call", "server.connect");

    private static HttpServerFixture server;

    @BeforeAll
    static void start() {
        server = new HttpServerFixture(new AccessControl(List.of((command, client) ->
                WAYS.contains(command.name()) ? null : new SynapException(ErrorCode.NO_PERMISSION))));
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Test
    void denyAllRuleRejectsEveryRoute() {
        List<String> passed = new ArrayList<>();
        List<HttpRoute> routes = TestRoutes.all();
        for (HttpRoute route : routes) {
            String line = route.method() + " " + concrete(route.template());
            HttpResponse<byte[]> response =
                    route.body() == CommandRoute.Body.NONE ? server.send(line, "") : json(line, "{}");
            if (!isRefusal(response) && !WAYS.contains(route.command())) {
                passed.add(line + " -> " + response.statusCode() + " " + HttpServerFixture.text(response));
            }
        }
        assertThat(passed).isEmpty();
        assertThat(routes).hasSizeGreaterThan(150);
    }

    private static HttpResponse<byte[]> json(String line, String body) {
        return server.send(line, body, "content-type", "application/json");
    }

    private static String concrete(String template) {
        return template.replaceAll("\\{\\w+}", "1");
    }

    private static boolean isRefusal(HttpResponse<byte[]> response) {
        return response.statusCode() == 403 && HttpServerFixture.text(response).contains("NO_PERMISSION");
    }

    @Test
    void denyAllRuleRejectsEverySubscriptionPath() throws IOException {
        List<SubscriptionRoute> paths = TestRoutes.livePaths();
        for (SubscriptionRoute subscriptionRoute : paths) {
            String head = "GET " + concrete(subscriptionRoute.template())
                    + " HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n";
            String upgrade = subscriptionRoute.transport() == SubscriptionRoute.Transport.WEB_SOCKET
                    ? "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
                            + "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
                    : "Connection: close\r\n";
            try (Socket socket = server.connect()) {
                socket.getOutputStream().write((head + upgrade + "\r\n").getBytes(StandardCharsets.US_ASCII));
                String first = new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII);
                assertThat(first).as(subscriptionRoute.template()).isEqualTo("HTTP/1.1 403");
            }
        }
        assertThat(paths).hasSizeGreaterThan(10);
    }

    @Test
    void denyAllRuleRejectsEveryCommandOverHttpAndWebSocket() throws IOException {
        Set<String> names = TestRoutes.commands().names();
        try (RawWebSocketClient socket = RawWebSocketClient.open(server, "/ws")) {
            for (String name : names) {
                String request = "{\"command\":\"" + name + "\",\"payload\":{}}";
                assertThat(HttpServerFixture.text(json("POST /api/v1/command", request)))
                        .as(name)
                        .contains("\"code\":\"NO_PERMISSION\"");
                socket.text(request);
                assertThat(socket.read().payload())
                        .asString(StandardCharsets.UTF_8)
                        .as(name)
                        .contains("NO_PERMISSION");
            }
        }
        assertThat(names).hasSizeGreaterThan(100);
    }
}
