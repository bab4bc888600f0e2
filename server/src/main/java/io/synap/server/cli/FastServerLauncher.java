package io.synap.server.cli;

import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/** Runs {@code synap server} without the command-line parser, which loads more slowly than the settings. */
public final class FastServerLauncher {
    private FastServerLauncher() {}

    /**
     * Runs the server and returns its exit code ({@link ServerExitCodes}).
     *
     * @return empty, without side effects, unless the arguments are {@code server} followed by plain options; the
     *     caller then falls back to {@link RootCliCommand}
     */
    public static OptionalInt run(String... arguments) {
        List<String> argumentList = List.of(arguments);
        if (argumentList.isEmpty() || !argumentList.getFirst().equals("server")) {
            return OptionalInt.empty();
        }
        Optional<ConfigCliOptions> options = ConfigCliOptions.tryParse(argumentList.subList(1, argumentList.size()));
        return options.isPresent() ? OptionalInt.of(run(new RunServerCommand(options.get()))) : OptionalInt.empty();
    }

    /**
     * Makes an uncaught error on the calling (main) thread halt the JVM. Otherwise the threads of a partly started
     * server would keep the process alive and its data folder locked.
     */
    public static void haltOnUncaughtError() {
        Thread.currentThread().setUncaughtExceptionHandler((_, error) -> {
            try {
                error.printStackTrace(System.err);
            } finally {
                Runtime.getRuntime().halt(ServerExitCodes.FAULT);
            }
        });
    }

    static int run(RunServerCommand command) {
        try {
            return command.call();
        } catch (Exception e) {
            return FatalErrorReporter.report(e, new PrintWriter(System.err, true, StandardCharsets.UTF_8));
        }
    }
}
