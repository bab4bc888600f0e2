package io.synap.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class CliCommandTest {
    private static final CliParameter<String> NAME = CliParameter.text("NAME", "name", "");
    private static final CliParameter<List<String>> KEYS = CliParameter.texts("[KEY...]", "keys", "");
    private static final CliParameter<Long> LIMIT =
            CliParameter.number("-n, --limit N", "limit", "").withDefault(10L);
    private static final CliParameter<Boolean> RAW = CliParameter.flag("--raw", "raw", "");
    private static final CliParameter<Long> COUNT = CliParameter.number("--count N", "count", "");
    private static final CliParameter<Long> BYTES = CliParameter.size("--bytes N", "inner.bytes", "");
    private static final CliParameter<String> ORDER =
            CliParameter.choice("--order WHAT", "order", "", "oldest_first", "any");

    private final List<String> runs = new ArrayList<>();

    private CommandLine line(CliCommand command) {
        CliContext context = new CliContext(
                InputStream.nullInputStream(),
                OutputStream.nullOutputStream(),
                OutputStream.nullOutputStream(),
                TerminalInfo.NONE,
                Map.of(),
                new CliClientCache());
        return new CommandLine(command.toSpec(context, List.of()));
    }

    @Test
    void argumentsDoNotCarryOverBetweenExecutions() {
        CommandLine line = line(new CliCommand("test", "", NAME, KEYS, LIMIT, RAW).runs(run -> {
            runs.add(
                    run.get(NAME) + " " + run.find(KEYS).orElse(List.of()) + " " + run.get(LIMIT) + " " + run.has(RAW));
            return ExitCodes.OK;
        }));
        assertThat(line.execute("a", "b", "c", "-n", "5", "--raw")).isZero();
        assertThat(line.execute("d")).isZero();
        assertThat(runs).containsExactly("a [b, c] 5 true", "d [] 10 false");
    }

    @Test
    void exactlyOneMutuallyExclusiveOptionIsRequired() {
        CommandLine line = line(new CliCommand("test", "").oneOf(COUNT, BYTES).runs(run -> {
            runs.add(run.find(COUNT) + " " + run.find(BYTES));
            return ExitCodes.OK;
        }));
        assertThat(line.execute("--count", "5")).isZero();
        assertThat(line.execute("--bytes", "1KB")).isZero();
        assertThat(runs).containsExactly("Optional[5] Optional.empty", "Optional.empty Optional[1024]");
        line.setErr(new PrintWriter(Writer.nullWriter()));
        assertThat(line.execute("--count", "5", "--bytes", "1KB")).isEqualTo(ExitCodes.USAGE);
        assertThat(line.execute()).isEqualTo(ExitCodes.USAGE);
    }

    @Test
    void requestContainsArgumentValuesAndDefaults() {
        CommandLine line = line(new CliCommand("test", "", NAME, KEYS, LIMIT, RAW, BYTES, ORDER).runs(run -> {
            CliRequestBuilder expected =
                    new CliRequestBuilder().text("name", "a").number("limit", 10);
            expected.object("inner").number("bytes", 2);
            expected.text("order", "oldest_first");
            assertThat(run.request().build().array()).isEqualTo(expected.build().array());
            assertThat(run.argumentFields().build().size())
                    .isEqualTo(new CliRequestBuilder().text("name", "a").build().size());
            runs.add("checked");
            return ExitCodes.OK;
        }));
        assertThat(line.execute("a", "--bytes", "2", "--order", "Oldest-First")).isZero();
        assertThat(runs).containsExactly("checked");
    }
}
