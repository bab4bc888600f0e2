package io.synap.server.cli;

import io.synap.cli.CliCommandRegistry;
import io.synap.cli.command.CliContext;
import io.synap.cli.command.HelpCommand;
import io.synap.server.lifecycle.ServerVersion;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;

/** The program {@code synap}: its commands and its error messages. */
@Command(
        name = "synap",
        description =
                "A distributed in-memory data server: keys, queues, event streams, pub/sub and log " + "analysis.",
        mixinStandardHelpOptions = true,
        versionProvider = RootCliCommand.Versions.class,
        subcommands = {
            RunServerCommand.class,
            DemoCommand.class,
            DoctorCommand.class,
            BackupCommand.class,
            RestoreCommand.class,
            LogAnalysisCliCommand.class,
            HelpCommand.class
        })
public final class RootCliCommand {
    static final class Versions implements IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {"synap " + ServerVersion.current()};
        }
    }

    /** Runs the program and returns its exit code ({@link ServerExitCodes}). */
    public static int run(String... arguments) {
        try (CliContext here = CliContext.ofProcess()) {
            CommandLine line = new CommandLine(new RootCliCommand());
            line.setExecutionExceptionHandler(
                    (failure, command, parsed) -> FatalErrorReporter.explain(failure, command.getErr()));
            Objects.requireNonNull(line.getSubcommands().get("logs"))
                    .addSubcommand("worker", LogWorkerCommand.command().toSpec(here, List.of()));
            CliCommandRegistry.addTo(line, here, arguments);
            CliCommandRegistry.addToGroup(line, "config", ConfigCheckCommand::new);
            CliCommandRegistry.addToGroup(line, "cluster", LocalClusterCommand::new);
            CliCommandRegistry.addToGroup(line, "cluster", ClusterRecoverCommand::new);
            Optional<String> misread = ArgumentEncodingCheck.misread(arguments);
            if (misread.isPresent()) {
                return FatalErrorReporter.print(
                        line.getErr(),
                        "error: USAGE '" + misread.get()
                                + "' is not UTF-8\nhint: write it in UTF-8, under a locale such as"
                                + " LC_ALL=C.UTF-8; a value can also be @FILE",
                        ServerExitCodes.USAGE);
            }
            return arguments.length == 0 ? line.execute("--help") : line.execute(arguments);
        }
    }
}
