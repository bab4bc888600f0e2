package io.synap.server.transport.resp;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.security.DelayedAuthenticator;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests clients that half-close, close or reset their connection. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
class ClientDisconnectTest {
    private static final int VALUE_BYTES = 60_000;

    private final RespTestServer server = RespTestServer.start();

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void halfClosedClientReceivesAllPipelinedReplies() throws IOException {
        try (RawRespConnection client = new RawRespConnection(server.port())) {
            String value = "x".repeat(VALUE_BYTES);
            client.send(RawRespConnection.encode(List.of("SET", "large", value))
                    + "GET large\r\n".repeat(5)
                    + "KEYS *\r\n"
                    + "PING\r\n".repeat(1_000));
            client.endOutput();
            String expected = "+OK\r\n"
                    + ("$" + VALUE_BYTES + "\r\n" + value + "\r\n").repeat(5)
                    + "*1\r\n$5\r\nlarge\r\n"
                    + "+PONG\r\n".repeat(1_000);
            assertThat(client.untilClosed()).isEqualTo(expected);
        }
    }

    @Test
    void blockingCommandFromAHalfClosedClientClosesTheConnectionInsteadOfWaiting() throws IOException {
        try (RawRespConnection client = new RawRespConnection(server.port())) {
            client.send("PING\r\nXREAD BLOCK 0 STREAMS room 0\r\nPING\r\n");
            client.endOutput();
            assertThat(client.untilClosed()).isEqualTo("+PONG\r\n");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "QRECEIVE jobs gone WAIT 100000",
                "XREAD BLOCK 0 STREAMS room $",
                "WAIT 1 0",
                "WAITAOF 0 1 0",
                "SUBSCRIBE news"
            })
    void clientDisconnectedWhileBlockedConsumesNothing(String waiting) throws IOException {
        try (RawRespConnection other = new RawRespConnection(server.port())) {
            assertThat(other.call("QCREATE", "jobs")).isEqualTo("+OK\r\n");
            for (boolean reset : new boolean[] {false, true}) {
                RawRespConnection client = new RawRespConnection(server.port());
                client.send("PING\r\n" + waiting + "\r\n" + "PING\r\n".repeat(10));
                assertThat(client.reply()).isEqualTo("+PONG\r\n");
                if (reset) {
                    client.reset();
                } else {
                    client.close();
                }
                Eventually.until(() -> server.server().connectionCount() == 1);
            }
            other.call("QPUBLISH", "jobs", "job");
            assertThat(other.call("QRECEIVE", "jobs", "other", "WAIT", "10000")).contains("\r\njob\r\n");
            assertThat(other.call("PUBLISH", "news", "m")).isEqualTo(":0\r\n");
        }
        assertThat(server.bufferLimitsExceeded()).isZero();
    }

    @Test
    void changingAnApiKeyDoesNotAbortAPasswordLoginOnAConnectionThatUsedTheKeyBefore() throws IOException {
        DelayedAuthenticator login = new DelayedAuthenticator();
        try (RespTestServer slow = RespTestServer.with(new AccessControl(login, List.of()));
                RawRespConnection client = new RawRespConnection(slow.port())) {
            assertThat(client.call("AUTH", "key")).isEqualTo("+OK\r\n");
            client.send("AUTH ann secret\r\n");
            login.acceptAfterTheKeyHasChanged();
            assertThat(client.reply()).isEqualTo("+OK\r\n");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"AUTH ann secret", "HELLO 2 AUTH ann secret"})
    void slowLoginDoesNotAuthenticateOtherConnectionsOpenedWhileItIsPending(String command) throws Exception {
        DelayedAuthenticator login = new DelayedAuthenticator();
        List<RawRespConnection> others = new ArrayList<>();
        try (RespTestServer slow = RespTestServer.with(new AccessControl(login, List.of()));
                RawRespConnection client = new RawRespConnection(slow.port())) {
            client.send(command + "\r\n");
            login.acceptAfter(() -> {
                // Connections are assigned in turn, so some share the event loop of the client.
                for (int i = 0; i < 8; i++) {
                    others.add(new RawRespConnection(slow.port()));
                    assertThat(others.getLast().call("GET", "k")).startsWith("-NOAUTH");
                }
                return null;
            });
            assertThat(client.reply()).doesNotStartWith("-");

            for (RawRespConnection other : others) {
                assertThat(other.call("GET", "k")).startsWith("-NOAUTH");
            }
            assertThat(client.call("GET", "k")).isEqualTo("$-1\r\n");
        } finally {
            for (RawRespConnection other : others) {
                other.close();
            }
        }
    }
}
