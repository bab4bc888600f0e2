package io.synap.cli.resp;

import static io.synap.cli.resp.ConfigAndSlowlogCliCommands.derive;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.synap.cli.command.ServerAddress;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests how the RESP address is derived from the HTTP address. No test opens a connection. */
final class ConfigAndSlowlogCliCommandsTest {
    private static final ServerAddress REMOTE = ServerAddress.parse("https://192.0.2.1:8443");
    private static final Map<String, String> PLAIN = Map.of("http.port", "8443", "resp.port", "7000");
    private static final Map<String, String> TLS = Map.of("http.port", "8443", "resp.port", "7000", "tls.resp", "true");

    @Test
    void httpsCredentialsAreNotSentToPlaintextRespPort() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> derive(REMOTE, Map.of(), true))
                .withMessageContaining("--resp");
        assertThatIllegalArgumentException().isThrownBy(() -> derive(REMOTE, PLAIN, true));
        assertThat(derive(REMOTE, TLS, true)).isEqualTo(ServerAddress.parse("rediss://192.0.2.1:7000"));
    }

    @Test
    void respWithoutTlsIsAllowedIfUserIsAnonymousOrHttpIsUnencryptedOrHostIsLocal() {
        assertThat(derive(REMOTE, PLAIN, false).secure()).isFalse();
        assertThat(derive(ServerAddress.parse("192.0.2.1:8443"), PLAIN, true).secure())
                .isFalse();
        assertThat(derive(ServerAddress.parse("https://[::1]:8443"), PLAIN, true)
                        .secure())
                .isFalse();
    }
}
