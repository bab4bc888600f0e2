package io.synap.server.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Types every command of the README and docs/tutorial.md from top to bottom, and compares what is printed. */
final class TutorialTest {
    private static final Path TUTORIAL = Path.of("..", "docs", "tutorial.md");
    private static final String RESTART = "start it again";
    private static final Pattern TYPED = Pattern.compile("(?m)^\\$ (.+)\\n((?:(?!\\$ |```).*\\n)*)");

    @TempDir
    private Path folder;

    private Path installed = Path.of("");

    @Test
    void everyCommandAnswersAsPrinted() throws Exception {
        assumeThat(run("command -v curl redis-cli", folder, Map.of()).lines()).hasSize(2);
        installed = Installation.in(folder.resolve("synap"));
        // A reader comes from the README, with the same data.
        String[] parts = (Files.readString(Path.of("..", "README.md")) + Files.readString(TUTORIAL)).split(RESTART, -1);
        assertThat(parts).hasSize(2);
        List<String> typed = new ArrayList<>();
        for (String part : parts) {
            try (ServerProcess server = ServerProcess.start(folder.resolve("data"))) {
                TYPED.matcher(part).results().forEach(each -> {
                    typed.add(each.group(1));
                    assertThat(withSingleSpaces(answer(server, each.group(1))))
                            .as(each.group(1))
                            .matches(pattern(each.group(2)));
                });
                assertThat(server.stop()).isZero();
            }
        }
        assertThat(typed).hasSizeGreaterThan(20);
    }

    private String answer(ServerProcess server, String command) {
        String http = Integer.toString(server.httpPort());
        String here = command.replace("15500", http).replace("6380", Integer.toString(server.respPort()));
        try {
            return run(
                    // What a terminal shows.
                    "redis-cli() { command redis-cli --no-raw \"$@\"; }; " + here,
                    installed,
                    Map.of("SYNAP_SERVER", "127.0.0.1:" + http, "SYNAP_HTTP_PORT", http));
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    private static String run(String command, Path folder, Map<String, String> environment) throws IOException {
        ProcessBuilder builder = new ProcessBuilder("bash", "-c", command)
                .directory(folder.toFile())
                .redirectErrorStream(true);
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().put("SYNAP_AOT", "off");
        builder.environment().putAll(environment);
        Process process = builder.start();
        process.getOutputStream().close();
        return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    /** In the tutorial … stands for anything in a line. Columns are as wide as what is in them. */
    private static Pattern pattern(String printed) {
        return Pattern.compile(Stream.of(withSingleSpaces(printed).split("…", -1))
                .map(Pattern::quote)
                .collect(Collectors.joining(".*")));
    }

    private static String withSingleSpaces(String text) {
        return text.strip().replaceAll(" +", " ");
    }
}
