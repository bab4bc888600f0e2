package io.synap.server.cli;

import io.synap.cli.CliCommandRegistry;
import io.synap.cli.command.CliContext;
import io.synap.cli.command.HelpCommand;
import io.synap.server.cli.folder.FolderImportCommand;
import io.synap.server.lifecycle.ServerVersion;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;

/** The program {@code synap}: its commands and its error messages. */
@Command(
        name = "synap",
        description =
                "A distributed in-memory data server: keys, queues, event streams, pub/sub and log " + "analysis.",
        mixinStandardHelpOptions = true,
        versionProvider = RootCliCommand.VersionProvider.class,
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
    static final class VersionProvider implements IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {"synap " + ServerVersion.current()};
        }
    }

    /** Runs the program and returns its exit code ({@link ServerExitCodes}). */
    public static int run(String... arguments) {
        try (CliContext context = CliContext.ofProcess()) {
            return run(context, arguments);
        }
    }

    static int run(CliContext context, String... arguments) {
        CommandLine commandLine = ownCommands(context, List.of(arguments));
        commandLine.setExecutionExceptionHandler(
                (failure, command, parsed) -> FatalErrorReporter.report(failure, command.getErr()));
        CliCommandRegistry.addTo(commandLine, context, arguments);
        CliCommandRegistry.addToGroup(commandLine, "config", ConfigCheckCommand::new);
        CliCommandRegistry.addToGroup(commandLine, "cluster", LocalClusterCommand::new);
        CliCommandRegistry.addToGroup(commandLine, "cluster", ClusterRecoverCommand::new);
        CliCommandRegistry.addToGroup(
                commandLine,
                "cluster",
                () -> new CommandLine(ClusterPromoteCommand.command().toSpec(context, List.of()))
                        .setOut(commandLine.getOut())
                        .setErr(commandLine.getErr()));
        CliCommandRegistry.addToGroup(
                commandLine,
                "import",
                () -> new CommandLine(FolderImportCommand.command().toSpec(context, List.of()))
                        .setOut(commandLine.getOut())
                        .setErr(commandLine.getErr()));
        Optional<String> undecodable = ArgumentEncodingCheck.findUndecodable(arguments);
        if (undecodable.isPresent()) {
            return FatalErrorReporter.print(
                    commandLine.getErr(),
                    "error: USAGE '" + undecodable.get()
                            + "' is not UTF-8\nhint: write it in UTF-8, under a locale such as"
                            + " LC_ALL=C.UTF-8; a value can also be @FILE",
                    ServerExitCodes.USAGE);
        }
        return arguments.length == 0 ? commandLine.execute("--help") : commandLine.execute(arguments);
    }

    /**
     * Returns the root with the commands that need no server. Reading their annotations takes longer than a client command
     * runs, so they are left out if the arguments name another command.
     */
    private static CommandLine ownCommands(CliContext context, List<String> words) {
        String first = words.isEmpty() ? "" : words.getFirst();
        if (first.equals("logs") && words.indexOf("analyze") == 1) {
            CommandSpec logs = CommandSpec.create()
                    .addSubcommand("analyze", AnalyzeLogsCommand.command().toSpec(context, List.of()));
            return new CommandLine(CommandSpec.create().name("synap").addSubcommand("logs", logs));
        }
        if (!first.equals("logs") && CliCommandRegistry.runsAlone(first)) {
            return new CommandLine(CommandSpec.create().name("synap"));
        }
        CommandLine commandLine = new CommandLine(new RootCliCommand());
        Objects.requireNonNull(commandLine.getSubcommands().get("logs"))
                .addSubcommand("analyze", AnalyzeLogsCommand.command().toSpec(context, List.of()))
                .addSubcommand("worker", LogWorkerCommand.command().toSpec(context, List.of()));
        return commandLine;
    }
}
