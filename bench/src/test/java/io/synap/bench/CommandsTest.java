package io.synap.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class CommandsTest {
    @Test
    void invalidCommandLineOptionsAreRejectedBeforeAnyBenchmarkRuns(@TempDir Path folder) {
        assertThat(refusal("--suite", "kv,quue")).contains("unknown suite quue; the suites are [kv, size,");
        assertThat(refusal("--suite", "kv", "--rows", "p3")).contains("unknown row p3");
        assertThat(refusal("kv", "--peers", "reddis")).contains("unknown peer reddis");
        assertThat(refusal("kv", "--rounds", "0")).contains("--rounds must be at least 1");
        assertThat(refusal("--quick", "kv")).contains("options must follow the command");
        assertThat(refusal("cluster", "--port", "1")).contains("--port works only with");
        assertThat(refusal("kv", "--html", folder.toString())).contains("cannot write the file");
        assertThat(refusal("report", folder.toString())).contains("has no results");
        assertThat(refusal("report", "absent.json")).contains("absent.json does not exist");
    }

    private static String refusal(String... arguments) {
        StringWriter errors = new StringWriter();
        assertThat(BenchMain.commandLine().setErr(new PrintWriter(errors)).execute(arguments))
                .isEqualTo(CommandLine.ExitCode.USAGE);
        return errors.toString();
    }

    @Test
    void unknownScenarioErrorOfKvCommandListsAllKeyValueScenarios() {
        assertThat(refusal("kv", "--alone", "--rows", "p3"))
                .contains("latency, one-client, growing, http, bare, first-seconds, monitor, growth,"
                        + " restart, snapshot, stalls, collections]");
    }

    @Test
    void unknownBenchmarkScenarioNameIsAUsageError() {
        StringWriter errors = new StringWriter();
        CommandLine commands = BenchMain.commandLine().setErr(new PrintWriter(errors));

        assertThat(commands.execute("queue", "--alone", "--rows", "everyday")).isEqualTo(CommandLine.ExitCode.USAGE);
        assertThat(errors.toString())
                .contains("unknown row everyday; the rows are [durable, everysec, always, memory, depth, ");
    }
}
