package io.synap.server.transport.resp;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.core.command.AccessControl;
import io.synap.server.core.security.DelayedAuthenticator;
import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Credentials stay on the heap until they are verified, while their client is still unauthenticated. */
final class LongCredentialsTest {
    @ParameterizedTest
    @ValueSource(strings = {"AUTH # #", "HELLO 3 AUTH # #"})
    void pendingAuthWithHugeCredentialsRetainsBoundedMemory(String command) throws IOException {
        DelayedAuthenticator login = new DelayedAuthenticator();
        try (RespTestServer server = RespTestServer.with(new AccessControl(login, List.of()));
                RespClient client = new RespClient(server.port())) {
            client.send(command.replace("#", "x".repeat(200_000)).split(" ", -1));
            client.flush();

            assertThat(login.waitingCharacters()).isBetween(20_000, 40_000);
        }
    }
}
