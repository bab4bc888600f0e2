package io.synap.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
final class ServerProcessIT {
    private static final String LAUNCHER = "../../synap";

    @Test
    void serverEndsWhenTheTestJvmIsKilled() throws IOException {
        ProcessBuilder builder = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Dsynap.test.launcher=" + LAUNCHER,
                "-cp",
                System.getProperty("java.class.path"),
                KilledTestMain.class.getName());
        builder.environment().put("SYNAP_MEMORY_MAX", "not for the test server");
        Process test = builder.redirectError(ProcessBuilder.Redirect.INHERIT).start();
        try (Socket redis = new Socket(
                InetAddress.getLoopbackAddress(),
                Integer.parseInt(test.inputReader(StandardCharsets.UTF_8).readLine()))) {
            redis.setSoTimeout(60_000);
            redis.getOutputStream().write("DBSIZE\r\n".getBytes(StandardCharsets.UTF_8));
            assertThat(redis.getInputStream().readNBytes(4)).asString().startsWith(":1");
            assertThat(test.children()).hasSize(1);

            test.destroyForcibly();

            assertThat(redis.getInputStream().read()).isEqualTo(-1);
        } finally {
            test.destroyForcibly();
        }
    }

    @Test
    void failedStartReportsTheOutputOfTheServer() {
        assertThatThrownBy(() -> ServerProcess.start(LAUNCHER, List.of("server", "--set", "memory.max=much")))
                .hasMessageContaining("memory.max");
    }

    @Test
    void missingLauncherNamesTheAlternatives() {
        assertThatThrownBy(() -> ServerProcess.start("target/missing", List.of("server")))
                .hasMessageContaining("synap.test.launcher");
    }
}
