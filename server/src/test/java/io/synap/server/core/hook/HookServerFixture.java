package io.synap.server.core.hook;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.TempDirectories;
import io.synap.server.control.account.SteppedClock;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.TestHttpClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

/** A server with its backend, which the tests share. Each test has users and names of its own. */
final class HookServerFixture {
    static final TestHttpClient HTTP = new TestHttpClient();
    static final FakeHookBackend BACKEND = new FakeHookBackend();
    static final SteppedClock CLOCK = new SteppedClock();
    static final LogServerFixture SERVER = start("resp.enabled=true", "resp.port=0");

    private HookServerFixture() {}

    static LogServerFixture start(String... further) {
        try {
            return LogServerFixture.start(CLOCK, BACKEND.settings(TempDirectories.temporary("hooks"), further));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static JsonWebSocketClient socket(String user) {
        return socket(SERVER.port(), "/ws", user);
    }

    static JsonWebSocketClient socket(int port, String path, String user) {
        return new JsonWebSocketClient(
                HTTP, port, path, null, "Cookie", "other=1; session=" + user, "X-Tenant", "acme");
    }

    /** Starts a request for server-sent events, or with {@code upgrades} for a WebSocket. */
    static Socket open(int port, String path, String user, boolean upgrades) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        String upgrade = "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
                + "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";
        socket.getOutputStream()
                .write(("GET " + path + " HTTP/1.1\r\nHost: localhost\r\nCookie: session=" + user + "\r\n"
                                + (upgrades ? upgrade : "") + "\r\n")
                        .getBytes(StandardCharsets.UTF_8));
        return socket;
    }

    /** What arrives up to a text. */
    static String readUntil(Socket socket, String end) throws IOException {
        StringBuilder read = new StringBuilder();
        while (read.indexOf(end) < 0) {
            int next = socket.getInputStream().read();
            if (next < 0) {
                throw new AssertionError("closed after " + read);
            }
            read.append((char) next);
        }
        return read.toString();
    }

    /** @param body JSON with ' for " */
    static LogServerFixture.Answer send(String key, String method, String path, String body) {
        return SERVER.send(method, path, body.replace('\'', '"'), "Authorization", "Bearer " + key);
    }

    static JsonNode admin(String method, String path, String body) {
        return send(FakeHookBackend.ADMIN_KEY, method, path, body).ok();
    }

    /** Creates a room and returns its name. */
    static String room(String name) {
        var _ = admin("PUT", "/stream/" + name, "{}");
        return name;
    }

    static JsonNode events(String room) {
        return admin("GET", "/api/v1/streams/" + room + "/events", "").path("data");
    }

    /** A token that may read, write and configure everything. */
    static String token(String user) {
        String grants = "[{'resource':'*','actions':['read','write','configure']}]";
        return admin("POST", "/auth/tokens", "{'username':'" + user + "','permissions':" + grants + "}")
                .path("token")
                .asText();
    }

    /** The code of an answer on a WebSocket, or ok. */
    static String code(JsonNode answer) {
        return answer.path("success").asBoolean() ? "ok" : answer.path("code").asText(answer.toString());
    }
}
