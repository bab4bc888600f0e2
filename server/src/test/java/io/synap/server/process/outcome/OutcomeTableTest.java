package io.synap.server.process.outcome;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.command.CommandSpec;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.process.JavaAgents;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fails the writes and RPCs of every writing command, and compares what the client is told with a committed table. */
@Tag("ci")
final class OutcomeTableTest {
    private static final Path TABLE = Path.of("src/test/resources/outcome-table.txt");

    /** The writing commands that have no row, with the reason. */
    private static final Map<String, String> WITHOUT_ROW = Map.ofEntries(
            Map.entry("script.script", "the script cache is not stored"),
            Map.entry("script.load", "the script cache is not stored"),
            Map.entry("script.exists", "the script cache is not stored"),
            Map.entry("script.flush", "the script cache is not stored"),
            Map.entry("script.kill", "it stops only scripts that have not written"),
            Map.entry("queue.subscribe", "its deliveries follow the reply, and their errors end the subscription"),
            Map.entry("auth.logout", "its only write revokes the client's token, and the test has no token"),
            Map.entry("benchmark.cancel", "it signals the thread of the benchmark, which stores the result"),
            Map.entry("logs.bulk_info", "it stores nothing, and is a write only for its permission"),
            Map.entry("logs.test_ai", "it stores nothing, and is a write only for its permission"),
            Map.entry("logs.open_share", "its only write counts a view, and the test has no token of a link"),
            Map.entry("logs.redrive_notifications", "it writes only if a notification has used up its attempts"),
            Map.entry("replay.send", "it calls another server, and stores nothing"));

    private static String table = "";

    @BeforeAll
    static void runTrials(@TempDir Path folder) throws IOException, InterruptedException {
        Path data = Files.createDirectory(folder.resolve("data"));
        JavaAgents.add(WriteFaultAgent.class, data);
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .filter(option -> !option.startsWith("-javaagent") && !option.startsWith("-agentlib"))
                .forEach(command::add);
        command.addAll(JavaAgents.options(data));
        command.addAll(List.of(
                "-Djava.io.tmpdir=" + folder,
                "-cp",
                System.getProperty("java.class.path"),
                OutcomeTableMain.class.getName(),
                data.toString()));
        Path log = Path.of("target/outcome-trials.log");
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertThat(process.waitFor(5, TimeUnit.MINUTES) && process.exitValue() == 0)
                    .as("the trials have ended normally; see %s", log.toAbsolutePath())
                    .isTrue();
        } finally {
            process.destroyForcibly().waitFor();
        }
        table = Files.readString(data.resolve(OutcomeTableMain.RESULT_FILE));
    }

    @Test
    void repliesMatchTheCommittedTable() throws IOException {
        if (Boolean.getBoolean("synap.regenerate")) {
            Files.writeString(TABLE, table);
        }
        assertThat(TABLE)
                .as("after an intended change, run './synap test OutcomeTableTest -Dsynap.regenerate=true'")
                .hasContent(table);
    }

    @Test
    void noErrorPromisesThatNothingWasExecutedAfterAChange() {
        assertThat(table.split("\n\n", -1))
                .as("target/outcome-trials.log has each trial")
                .filteredOn(block -> block.contains(OutcomeTable.VIOLATION))
                .isEmpty();
    }

    @Test
    void everyWritingCommandHasARowOrAReason() {
        Set<String> rows = table.lines()
                .filter(line -> line.startsWith(OutcomeTable.INDENT))
                .flatMap(line -> Stream.of(line.strip().split(", ", -1)))
                .map(request -> request.split(" ", 2)[0])
                .collect(Collectors.toSet());

        assertThat(CommandCatalogue.ALL.stream()
                        .filter(CommandSpec::mayWrite)
                        .filter(command -> !rows.contains(command.name()) && !rows.contains(command.redisName()))
                        .map(CommandSpec::name))
                .as("the writing commands without a sample that reaches a write")
                .containsExactlyInAnyOrderElementsOf(WITHOUT_ROW.keySet());
    }
}
