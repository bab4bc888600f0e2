package io.synap.server.control.account;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.io.EOFException;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The first account ends the permissions of the client that creates it. That client still gets its reply. */
@Timeout(60)
final class FirstAccountTest {
    private final CompletableFuture<Boolean> mayReply = new CompletableFuture<>();
    private TestServer server;

    @BeforeEach
    void start() throws IOException {
        server = TestServer.start("persistence.enabled=false", "server.event_loops=1");
        server.node().records().onChange(_ -> {
            if (server.accounts().hasAccounts()) {
                var _ = mayReply.orTimeout(30, TimeUnit.SECONDS).join();
            }
        });
    }

    @AfterEach
    void stop() {
        mayReply.complete(true);
        assertThat(server.stop()).isTrue();
    }

    @Test
    void webSocketClientCreatingFirstAccountStillGetsReply() throws InterruptedException {
        try (TestHttpClient http = new TestHttpClient();
                JsonWebSocketClient creator = new JsonWebSocketClient(http, server.httpPort(), "/ws", null);
                JsonWebSocketClient other = new JsonWebSocketClient(http, server.httpPort(), "/ws", null)) {
            creator.send("user.create", "{'username':'root','password':'a-long-password','is_admin':true}");

            // The same check of permissions has then seen the creator.
            assertThat(other.next().toString()).contains("4401");
            mayReply.complete(true);

            assertThat(creator.next().toString()).contains("created successfully");
        }
    }

    @Test
    void respClientCreatingFirstAccountStillGetsReply() throws IOException {
        try (RespClient creator = new RespClient(server.respPort(), 30_000);
                RespClient other = new RespClient(server.respPort(), 30_000)) {
            var _ = other.call("SUBSCRIBE", "news");
            creator.send("ACL", "SETUSER", "root", "on", ">a-long-password", "~*", "&*", "+@all");
            creator.flush();

            assertThatThrownBy(other::receive).isInstanceOf(EOFException.class);
            mayReply.complete(true);

            assertThat(creator.receive()).isEqualTo("OK");
        }
    }
}
