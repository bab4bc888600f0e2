package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.SynapMain;
import io.synap.server.extension.LogServerFixture;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@code synap logs worker} as a process of its own. */
@Tag("nightly")
@Timeout(120)
class LogWorkerCommandTest {
    @Test
    void externalWorkerProcessesTheBacklogAndExitsCleanly() throws Exception {
        try (LogServerFixture server = LogServerFixture.start("logs.worker_threads=0")) {
            String project = "/api/v1/projects/" + server.newProject();
            server.post(project + "/logs", "one\ntwo").ok();
            Process worker = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-XX:TieredStopAtLevel=1",
                            "-cp",
                            System.getProperty("java.class.path"),
                            SynapMain.class.getName(),
                            "logs",
                            "worker",
                            "--server=127.0.0.1:" + server.port(),
                            "--metrics=127.0.0.1:0")
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            try {
                String ready = worker.inputReader(StandardCharsets.UTF_8).readLine();
                assertThat(ready).startsWith("ready ");

                Eventually.until(() -> server.get(project + "/streaming/stats")
                                .ok()
                                .path("lines")
                                .asInt()
                        == 2);
                URI metrics = URI.create(ready.replaceFirst(".*metrics=", "http://") + "/metrics");
                try (InputStream page = metrics.toURL().openStream()) {
                    assertThat(page).asString(StandardCharsets.UTF_8).contains("synap_logs_processed_lines_total 2");
                }
                worker.destroy();
                assertThat(worker.waitFor()).isZero();
            } finally {
                worker.destroyForcibly();
            }
        }
    }
}
