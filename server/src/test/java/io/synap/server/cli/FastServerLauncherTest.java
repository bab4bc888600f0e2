package io.synap.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.text.FilePaths;
import io.synap.server.config.ConfigSource;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** Tests that the fast path parses server options as picocli does. */
final class FastServerLauncherTest {
    @Test
    void lightweightOptionParserGivesTheSameResultAsPicocli() {
        List<String> words = new ArrayList<>();
        for (OptionSpec option :
                new CommandLine(new ConfigCliOptions()).getCommandSpec().options()) {
            words.addAll(List.of(option.longestName(), "~/a=b"));
            if (option.isMultiValue()) {
                words.add(option.longestName() + "=c=d");
            }
        }
        ConfigCliOptions parsed = new ConfigCliOptions();
        new CommandLine(parsed).registerConverter(Path.class, FilePaths::of).parseArgs(words.toArray(String[]::new));
        assertThat(words).contains("--config", "--set");
        assertThat(ConfigCliOptions.tryParse(words))
                .get()
                .usingRecursiveComparison()
                .isEqualTo(parsed);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"--help", "--data", "--data=", "--data --help", "--data a --data b", "--dato a", "a", "--data ö"
            })
    void unsupportedArgumentsFallBackToPicocli(String words) {
        assertThat(ConfigCliOptions.tryParse(List.of(words.split(" ", -1)))).isEmpty();
    }

    @Test
    void warnsAboutAMisnamedConfigFileAndAboutClusterNodesSetWhileClusteringIsOff(@TempDir Path folder)
            throws IOException {
        ConfigSource source = new ConfigSource(null, Map.of(), List.of("cluster.nodes=[n1@127.0.0.1:15700]"));
        Files.createFile(folder.resolve("config.yaml"));

        assertThat(ConfigCliOptions.ignoredSettingWarnings(source, source.load().config(), folder))
                .containsExactly(
                        "config.yaml is not read; rename it to config.yml, or use --config config.yaml",
                        "cluster.nodes has no effect without cluster.enabled: true");
    }

    @Test
    @Tag("ci")
    void serverCommandDoesNotLoadPicocli() throws IOException, InterruptedException {
        Process server = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xlog:class+load",
                        "-cp",
                        System.getProperty("java.class.path"),
                        "io.synap.server.SynapMain",
                        "server",
                        "--set",
                        "http.prot=1")
                .redirectErrorStream(true)
                .start();
        String said = new String(server.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(server.waitFor()).isEqualTo(ServerExitCodes.USAGE);
        assertThat(said).contains("unknown setting 'http.prot'; did you mean 'http.port'?");
        assertThat(said).contains(" io.synap.server.config.ConfigLoader ").doesNotContain(" picocli.");
    }
}
