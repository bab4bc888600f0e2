package io.synap.server.cluster.backup;

import io.synap.server.Eventually;
import io.synap.server.cli.RootCliCommand;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine;

/** Runs the commands of a restore in the test's JVM. Stateless. */
public final class RestoreCommands {
    /** The clock of a cluster can differ from the wall clock by this much. */
    public static final long CLUSTER_MARGIN_MILLIS = 500;

    /** The clock of a single server differs from the wall clock only by the jitter of reading both. */
    public static final long SERVER_MARGIN_MILLIS = 10;

    private RestoreCommands() {}

    /** Returns a time that is later than all before the call, and earlier than all after it, by the margin. */
    public static long moment(long marginMillis) {
        long moment = System.currentTimeMillis() + marginMillis;
        Eventually.until(() -> System.currentTimeMillis() > moment + marginMillis);
        return moment;
    }

    public static String restore(List<Path> sources, long untilMillis, Path target, String... options) {
        return synap(Stream.of(
                        Stream.of("restore", "--until=" + Instant.ofEpochMilli(untilMillis), "--data=" + target),
                        sources.stream().map(Path::toString),
                        Stream.of(options))
                .flatMap(words -> words)
                .toArray(String[]::new));
    }

    /** Returns the exit code, and the output or the error. */
    public static String synap(String... arguments) {
        StringWriter printed = new StringWriter();
        int exitCode = new CommandLine(new RootCliCommand())
                .setOut(new PrintWriter(printed))
                .setErr(new PrintWriter(printed))
                .setExecutionExceptionHandler((failure, command, _) -> {
                    command.getErr().println(failure);
                    return 1;
                })
                .execute(arguments);
        return exitCode + " " + printed.toString().strip();
    }
}
