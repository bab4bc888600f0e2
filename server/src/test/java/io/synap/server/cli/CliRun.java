package io.synap.server.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.cli.command.CliClientCache;
import io.synap.cli.command.CliContext;
import io.synap.cli.command.TerminalInfo;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.util.List;
import java.util.Map;

/** One run of the program in the test's JVM, with what it has printed on both streams. */
public record CliRun(int exitCode, String printed) {
    public static CliRun of(Map<String, String> environment, List<String> arguments) {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        try (CliContext context = new CliContext(
                InputStream.nullInputStream(),
                printed,
                printed,
                TerminalInfo.NONE,
                environment,
                new CliClientCache())) {
            int exitCode = RootCliCommand.run(context, arguments.toArray(String[]::new));
            return new CliRun(exitCode, printed.toString(UTF_8));
        }
    }

    /** The exit code, a space and the output. */
    @Override
    public String toString() {
        return exitCode + " " + printed;
    }
}
