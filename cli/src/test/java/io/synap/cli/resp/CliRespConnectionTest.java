package io.synap.cli.resp;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.cli.command.ServerAddress;
import io.synap.client.tls.TlsFiles;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CliRespConnectionTest {
    @Test
    void socketIsClosedWhenTheTlsHandshakeTimesOut() throws IOException {
        assertFailsAndClosesSocket(TlsFiles.NONE, "timed out");
    }

    @Test
    void socketIsClosedWhenACertificateFileIsMissing(@TempDir Path folder) throws IOException {
        assertFailsAndClosesSocket(
                new TlsFiles(Optional.of(folder.resolve("ca.pem")), Optional.empty()), "no such file");
    }

    private static void assertFailsAndClosesSocket(TlsFiles tls, String reason) throws IOException {
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
            ServerAddress address = new ServerAddress(true, "127.0.0.1", listener.getLocalPort());
            assertThatThrownBy(() ->
                            new CliRespConnection(address, tls, Duration.ofMillis(300), StandardCharsets.UTF_8, ""))
                    .hasMessageContaining(reason);
            listener.setSoTimeout(3_000);
            try (Socket accepted = listener.accept()) {
                accepted.setSoTimeout(3_000);
                assertThatCode(accepted.getInputStream()::readAllBytes).doesNotThrowAnyException();
            }
        }
    }
}
