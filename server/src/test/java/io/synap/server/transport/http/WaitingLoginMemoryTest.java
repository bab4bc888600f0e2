package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.control.account.TestAccounts;
import io.synap.server.core.limit.RequestHeapBudget;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A login keeps its request until its password is verified, so the request counts as memory after its client has left. */
final class WaitingLoginMemoryTest {
    private static final int BYTES = 100_000;
    private static final String LOGIN = "{\"username\":\"ann\",\"password\":\"" + "x".repeat(BYTES) + "\"}";

    private final HttpServerFixture server = new HttpServerFixture();
    private final CompletableFuture<Boolean> verifies = new CompletableFuture<>();
    private final long before = RequestHeapBudget.GLOBAL.reservedBytes();

    @BeforeEach
    void holdLogins() {
        TestAccounts.holdLogins(server.handlerDependencies.accounts(), verifies);
    }

    @AfterEach
    void stop() {
        verifies.complete(true);
        server.close();
    }

    private long counted() {
        return RequestHeapBudget.GLOBAL.reservedBytes() - before;
    }

    private void assertCountedUntilItIsVerified() {
        Eventually.until(() -> server.node().clients().disconnect(_ -> true) == 0);
        assertThat(counted()).isGreaterThan(BYTES / 2);
        verifies.complete(true);
        Eventually.until(() -> counted() <= 0);
    }

    @Test
    void loginOfADisconnectedWebSocketClientCountsAsUsedMemoryUntilThePasswordCheckEnds() throws IOException {
        try (RawWebSocketClient client = RawWebSocketClient.open(server, "/ws")) {
            client.command("auth.login", LOGIN);
            assertThat(client.ask("kv.exists", "{'key':'k'}")).contains("'exists':false");
        }
        assertCountedUntilItIsVerified();
    }

    @Test
    void loginOfADisconnectedHttpClientCountsAsUsedMemoryUntilThePasswordCheckEnds() throws IOException {
        try (Socket socket = server.connect()) {
            String head = "POST /auth/login HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + LOGIN.length();
            socket.getOutputStream().write((head + "\r\n\r\n" + LOGIN).getBytes(StandardCharsets.UTF_8));
            // The memory for the parsed body is taken when all of it has arrived.
            Eventually.until(() -> counted() > 3 * BYTES / 2);
            socket.setSoLinger(true, 0);
        }
        assertCountedUntilItIsVerified();
    }
}
