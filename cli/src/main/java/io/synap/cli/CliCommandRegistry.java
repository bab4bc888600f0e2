package io.synap.cli;

import io.synap.cli.account.AccountCliCommands;
import io.synap.cli.audit.AuditCliCommand;
import io.synap.cli.catalogue.GenericCliCommand;
import io.synap.cli.changes.ChangeFeedCliCommands;
import io.synap.cli.collection.CollectionCliCommands;
import io.synap.cli.command.CliCommandNode;
import io.synap.cli.command.CliContext;
import io.synap.cli.command.CliErrorReporter;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CommandListRenderer;
import io.synap.cli.command.ExitCodesCommand;
import io.synap.cli.completion.ShellCompletionCommand;
import io.synap.cli.group.ConsumerGroupCliCommands;
import io.synap.cli.job.JobCliCommands;
import io.synap.cli.kv.KvCliCommands;
import io.synap.cli.limit.RateLimitCliCommands;
import io.synap.cli.logs.LogProjectCliCommands;
import io.synap.cli.metric.ApiTrafficCliCommands;
import io.synap.cli.presence.PresenceCliCommands;
import io.synap.cli.profile.BenchmarkCliCommands;
import io.synap.cli.profile.ProfilerCliCommand;
import io.synap.cli.pubsub.PubSubCliCommands;
import io.synap.cli.queue.QueueCliCommands;
import io.synap.cli.redis.RdbExportCommand;
import io.synap.cli.redis.RedisImportCommand;
import io.synap.cli.replay.RequestReplayCliCommands;
import io.synap.cli.request.RequestLogCliCommands;
import io.synap.cli.resp.ConfigAndSlowlogCliCommands;
import io.synap.cli.room.RoomCliCommands;
import io.synap.cli.server.ClusterCliCommands;
import io.synap.cli.server.PerformanceCliCommands;
import io.synap.cli.server.ReplicaCliCommands;
import io.synap.cli.server.ServerCliCommands;
import io.synap.cli.shell.ShellCommand;
import io.synap.cli.shell.ShellRootCommand;
import io.synap.cli.topic.TopicCliCommands;
import io.synap.cli.trace.CorrelationTraceCliCommand;
import io.synap.protocol.text.Durations;
import io.synap.protocol.text.FilePaths;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.TypeConversionException;

/** Registers the client commands (those that connect to a server) with a program's picocli command line. Stateless. */
public final class CliCommandRegistry {
    /** Commands that need the complete command tree to be built. */
    private static final Set<String> NEED_FULL_TREE = Set.of("completion", "help");

    /** The commands that aliases stand for. They must be known before any command is built. */
    private static final Map<String, String> NAME_BY_ALIAS = Map.of("room", "stream");

    private CliCommandRegistry() {}

    /**
     * Adds the client commands to a root command, and configures argument parsing and error reporting for the whole
     * tree. Failures of the program's own commands go to the previously installed handler.
     *
     * @param arguments the command-line arguments; if there are any, commands that they do not name may be omitted
     */
    public static void addTo(CommandLine commandLine, CliContext context, String... arguments) {
        CommandLine.IExecutionExceptionHandler previousHandler = commandLine.getExecutionExceptionHandler();
        List<String> words = List.of(arguments);
        Map<String, Supplier<CliCommandNode>> commands = commandFactories();
        String firstArgument = words.isEmpty() ? "" : NAME_BY_ALIAS.getOrDefault(words.getFirst(), words.getFirst());
        // To start faster, only the command that the first argument names is built, if there is one.
        boolean buildsOneCommand = !NEED_FULL_TREE.contains(firstArgument)
                && (commands.containsKey(firstArgument)
                        || commandLine.getSubcommands().containsKey(firstArgument));
        commands.forEach((name, command) -> {
            if (!buildsOneCommand || name.equals(firstArgument)) {
                List<String> remainingArguments = buildsOneCommand ? words.subList(1, words.size()) : List.of();
                CommandLine existing = commandLine.getSubcommands().get(name);
                if (existing == null) {
                    commandLine.addSubcommand(name, command.get().toSpec(context, remainingArguments));
                } else if (remainingArguments.isEmpty()
                        || !existing.getSubcommands().containsKey(remainingArguments.getFirst())) {
                    // The program already has a group of this name, so the client's subcommands are merged into it.
                    command.get()
                            .toSpec(context, remainingArguments)
                            .subcommands()
                            .forEach(existing::addSubcommand);
                }
            }
        });
        if (!buildsOneCommand) {
            CommandListRenderer.installIn(commandLine);
        }
        if (commandLine.getCommandSpec().versionProvider() != null) {
            Runnable print = () -> commandLine.printVersionHelp(commandLine.getOut());
            CommandSpec version = CommandSpec.wrapWithoutInspection(print);
            version.usageMessage().description("Print the version of this program.");
            commandLine.addSubcommand("version", version);
        }
        CliErrorReporter errorReporter = new CliErrorReporter(context);
        IParameterExceptionHandler usageErrorHandler = (e, _) -> errorReporter.report(e, e.getCommandLine());
        commandLine
                .setParameterExceptionHandler(usageErrorHandler)
                .setExecutionExceptionHandler(
                        (failure, command, parsed) -> command.getCommand() instanceof CliInvocation
                                ? errorReporter.report(failure, command)
                                : previousHandler.handleExecutionException(failure, command, parsed))
                .setExpandAtFiles(false)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .registerConverter(Duration.class, CliCommandRegistry::parseDuration)
                .registerConverter(Instant.class, CliCommandRegistry::parseInstant)
                .registerConverter(Path.class, FilePaths::of)
                .setOut(writer(context.out()))
                .setErr(writer(context.err()))
                .setColorScheme(CommandLine.Help.defaultColorScheme(errorReporter.isColored() ? Ansi.ON : Ansi.OFF));
    }

    /** Whether this is the name of a client command that needs no other command to be built. */
    public static boolean runsAlone(String name) {
        return !NEED_FULL_TREE.contains(name) && commandFactories().containsKey(NAME_BY_ALIAS.getOrDefault(name, name));
    }

    /** Adds a picocli command of the program to a group, unless {@link #addTo} has left that group out. */
    public static void addToGroup(CommandLine commandLine, String group, Supplier<Object> command) {
        CommandLine parent = commandLine.getSubcommands().get(group);
        if (parent != null) {
            parent.addSubcommand(command.get())
                    .setCaseInsensitiveEnumValuesAllowed(true)
                    .registerConverter(Duration.class, CliCommandRegistry::parseDuration)
                    .registerConverter(Instant.class, CliCommandRegistry::parseInstant)
                    .registerConverter(Path.class, FilePaths::of);
        }
    }

    /**
     * Returns the command factories by name. Commands are built lazily, because building all of them dominates startup
     * time.
     */
    private static Map<String, Supplier<CliCommandNode>> commandFactories() {
        Map<String, Supplier<CliCommandNode>> factories = new LinkedHashMap<>();
        factories.put("kv", KvCliCommands::group);
        CollectionCliCommands.addTo(factories);
        factories.put("pubsub", PubSubCliCommands::group);
        factories.put("queue", QueueCliCommands::group);
        factories.put("stream", RoomCliCommands::group);
        factories.put("topic", TopicCliCommands::group);
        factories.put("group", ConsumerGroupCliCommands::group);
        factories.put("presence", PresenceCliCommands::group);
        factories.put("limit", RateLimitCliCommands::group);
        factories.put("watch", KvCliCommands::watch);
        factories.put("changes", ChangeFeedCliCommands::group);
        factories.put("logs", LogProjectCliCommands::group);
        factories.put("requests", RequestLogCliCommands::group);
        factories.put("traffic", ApiTrafficCliCommands::group);
        factories.put("jobs", JobCliCommands::group);
        factories.put("trace", CorrelationTraceCliCommand::command);
        factories.put("replay", RequestReplayCliCommands::group);
        factories.put("user", AccountCliCommands::users);
        factories.put("key", AccountCliCommands::keys);
        factories.put("role", AccountCliCommands::roles);
        factories.put("audit", AuditCliCommand::command);
        factories.put("info", ServerCliCommands::info);
        factories.put("health", ServerCliCommands::health);
        factories.put("metrics", ServerCliCommands::metrics);
        factories.put("performance", PerformanceCliCommands::group);
        factories.put("clients", ServerCliCommands::clients);
        factories.put("snapshot", ServerCliCommands::snapshot);
        factories.put("erase", ServerCliCommands::erase);
        factories.put("profile", ProfilerCliCommand::command);
        factories.put("benchmark", BenchmarkCliCommands::group);
        factories.put("replica", ReplicaCliCommands::group);
        factories.put("cluster", ClusterCliCommands::group);
        factories.put("slowlog", ConfigAndSlowlogCliCommands::slowLog);
        factories.put("config", ConfigAndSlowlogCliCommands::config);
        factories.put("import", RedisImportCommand::group);
        factories.put("export", RdbExportCommand::command);
        factories.put("command", GenericCliCommand::command);
        factories.put("completion", ShellCompletionCommand::command);
        factories.put("exit-codes", ExitCodesCommand::command);
        factories.put("shell", () -> ShellCommand.command(CliCommandRegistry::shellCommands));
        return factories;
    }

    private static CommandLine shellCommands(CliContext context) {
        CommandLine commandLine = new CommandLine(new ShellRootCommand());
        addTo(commandLine, context);
        commandLine.getCommandSpec().removeSubcommand("shell");
        return commandLine;
    }

    private static Duration parseDuration(String text) {
        try {
            return Durations.parse(text);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(e.getMessage());
        }
    }

    private static Instant parseInstant(String text) {
        try {
            return Instant.parse(text);
        } catch (DateTimeParseException e) {
            throw new TypeConversionException(
                    "'" + text + "' is not a time such as 2026-03-01T10:00:00Z or 2026-03-01T11:00:00+01:00");
        }
    }

    private static PrintWriter writer(OutputStream target) {
        return new PrintWriter(new OutputStreamWriter(target, StandardCharsets.UTF_8), true);
    }
}
