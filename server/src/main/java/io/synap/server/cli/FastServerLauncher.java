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
     * @return empty if the arguments are anything but options of the server with their values; nothing has happened
     *     then, and {@link RootCliCommand} knows what they mean
     */
    public static OptionalInt run(String... arguments) {
        List<String> words = List.of(arguments);
        if (words.isEmpty() || !words.getFirst().equals("server")) {
            return OptionalInt.empty();
        }
        Optional<ConfigCliOptions> options = ConfigCliOptions.of(words.subList(1, words.size()));
        return options.isPresent() ? OptionalInt.of(run(new RunServerCommand(options.get()))) : OptionalInt.empty();
    }

    /** For the main thread. The threads of a server that has partly started would keep the process alive, and its data folder locked. */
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
        } catch (Exception failure) {
            return FatalErrorReporter.explain(failure, new PrintWriter(System.err, true, StandardCharsets.UTF_8));
        }
    }
}
