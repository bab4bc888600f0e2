package io.synap.server.extension;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DisabledExtensionsTest {
    private static final Pattern LOADED =
            Pattern.compile("] io\\.synap\\.(?:logs|jobs|monitoring|alerting|analysis)\\.([\\w.]+)");

    /** The classes that routes, permissions and metrics need even while the extensions are disabled. */
    private static final Pattern DECLARATION = Pattern.compile("descriptor\\..*|.*(Extension|Counters|IngestProblem)");

    @Test
    @Tag("ci")
    void serverLoadsNoImplementationClassesOfDisabledExtensions(@TempDir Path folder)
            throws IOException, InterruptedException {
        Path log = folder.resolve("classes.log");
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xlog:class+load:file=" + log,
                "-cp",
                System.getProperty("java.class.path")));
        command.addAll(List.of("io.synap.server.SynapMain", "server", "--http-port", "0", "--resp-port", "0"));
        command.addAll(List.of("--data", folder.resolve("data").toString()));
        command.addAll(List.of("--set", "replication.port=0", "--set", "logs.enabled=false"));
        command.addAll(List.of("--set", "jobs.enabled=false"));
        Process server = new ProcessBuilder(command).redirectErrorStream(true).start();
        try (BufferedReader output = server.inputReader(StandardCharsets.UTF_8)) {
            assertThat(output.lines().anyMatch(line -> line.startsWith("ready ")))
                    .isTrue();
        } finally {
            server.destroyForcibly().waitFor();
        }

        assertThat(LOADED.matcher(Files.readString(log)).results().map(each -> each.group(1)))
                .contains("LogsExtension")
                .allMatch(DECLARATION.asMatchPredicate());
        // The grid is off too.
        assertThat(Files.readAllLines(log)).noneMatch(line -> line.contains("hazelcast."));
    }
}
