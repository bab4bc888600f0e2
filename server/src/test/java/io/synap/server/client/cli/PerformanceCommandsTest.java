package io.synap.server.client.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PerformanceCommandsTest {
    @Test
    void metricsSlowerThanAManuallySetBaselineAreReportedAsRegression(@TempDir Path folder) throws IOException {
        try (TestServer server = TestServer.persistent(folder);
                CliTranscriptRunner shell = new CliTranscriptRunner(server.httpPort())) {
            shell.run("performance baselines set custom.job_seconds 187.5", "");
            shell.run("performance metrics record gauge temperature -3.5 --label room=a", "");
            for (int i = 0; i < 30; i++) {
                shell.run("performance metrics record histogram job_seconds 0.3 --buckets [0.1,1]", "");
            }

            assertThat(shell.run("performance metrics list", "")).contains("-3.5");
            assertThat(shell.run("performance report --html", ""))
                    .contains("custom.job_seconds takes 300 ms, 60 % more than its baseline of 187.5 ms");
            shell.run("logs projects create ops", "");
            String rule = "logs alerts rules try ops --type performance --metric regression"
                    + " --filter operation=custom.job_seconds --threshold ";
            assertThat(shell.run(rule + 59, "")).contains("(gt 59 %)");
            assertThat(shell.run(rule + 60, "")).doesNotContain("job_seconds");
        }
    }
}
