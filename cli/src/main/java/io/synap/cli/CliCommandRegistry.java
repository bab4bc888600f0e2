package io.synap.cli;

import io.synap.cli.account.AccountCliCommands;
import io.synap.cli.catalogue.GenericCliCommand;
import io.synap.cli.changes.ChangeFeedCliCommands;
import io.synap.cli.collection.CollectionCliCommands;
import io.synap.cli.command.CliCommandNode;
import io.synap.cli.command.CliContext;
import io.synap.cli.command.CliErrorReporter;
import io.synap.cli.command.CliInvocation;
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

/** The commands to a server, which a program adds to its command line. Stateless. */
public final class CliCommandRegistry {
    /** Commands that need all others. */
    private static final Set<String> NEED_ALL = Set.of("completion", "help", "shell");

    private CliCommandRegistry() {}

    /**
     * Adds all commands to a root command, and sets how all commands of the line parse arguments and report errors.
     * Failures of the program's own commands go to the handler that the line had before.
     *
     * @param arguments if there are any, commands that they do not name may be left out
     */
    public static void addTo(CommandLine line, CliContext context, String... arguments) {
        CommandLine.IExecutionExceptionHandler previous = line.getExecutionExceptionHandler();
        List<String> words = List.of(arguments);
        Map<String, Supplier<CliCommandNode>> commands = commands();
        String first = words.isEmpty() ? "" : words.getFirst();
        boolean isNamed = !NEED_ALL.contains(first)
                && (commands.containsKey(first) || line.getSubcommands().containsKey(first));
        commands.forEach((name, command) -> {
            if (!isNamed || name.equals(first)) {
                List<String> rest = isNamed ? words.subList(1, words.size()) : List.of();
                CommandLine own = line.getSubcommands().get(name);
                if (own == null) {
                    line.addSubcommand(name, command.get().toSpec(context, rest));
                } else if (rest.isEmpty() || !own.getSubcommands().containsKey(rest.getFirst())) {
                    // The program has commands of its own in this group.
                    command.get().toSpec(context, rest).subcommands().forEach(own::addSubcommand);
                }
            }
        });
        if (line.getCommandSpec().versionProvider() != null) {
            Runnable print = () -> line.printVersionHelp(line.getOut());
            CommandSpec version = CommandSpec.wrapWithoutInspection(print);
            version.usageMessage().description("Print the version of this program.");
            line.addSubcommand("version", version);
        }
        CliErrorReporter failures = new CliErrorReporter(context);
        IParameterExceptionHandler usage = (wrong, _) -> failures.report(wrong, wrong.getCommandLine());
        line.setParameterExceptionHandler(usage)
                .setExecutionExceptionHandler(
                        (failure, command, parsed) -> command.getCommand() instanceof CliInvocation
                                ? failures.report(failure, command)
                                : previous.handleExecutionException(failure, command, parsed))
                .setExpandAtFiles(false)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .registerConverter(Duration.class, CliCommandRegistry::duration)
                .registerConverter(Path.class, FilePaths::of)
                .setOut(writer(context.out()))
                .setErr(writer(context.err()))
                .setColorScheme(CommandLine.Help.defaultColorScheme(failures.isColored() ? Ansi.ON : Ansi.OFF));
    }

    /** Adds a picocli command of the program to a group, unless {@link #addTo} has left that group out. */
    public static void addToGroup(CommandLine line, String group, Supplier<Object> command) {
        CommandLine parent = line.getSubcommands().get(group);
        if (parent != null) {
            parent.addSubcommand(command.get())
                    .registerConverter(Duration.class, CliCommandRegistry::duration)
                    .registerConverter(Path.class, FilePaths::of);
        }
    }

    /** By name, so that only those are built that are needed: building all takes most of the start. */
    private static Map<String, Supplier<CliCommandNode>> commands() {
        Map<String, Supplier<CliCommandNode>> all = new LinkedHashMap<>();
        all.put("kv", KvCliCommands::group);
        CollectionCliCommands.addTo(all);
        all.put("pubsub", PubSubCliCommands::group);
        all.put("queue", QueueCliCommands::group);
        all.put("stream", RoomCliCommands::group);
        all.put("topic", TopicCliCommands::group);
        all.put("group", ConsumerGroupCliCommands::group);
        all.put("presence", PresenceCliCommands::group);
        all.put("limit", RateLimitCliCommands::group);
        all.put("watch", KvCliCommands::watch);
        all.put("changes", ChangeFeedCliCommands::group);
        all.put("logs", LogProjectCliCommands::group);
        all.put("requests", RequestLogCliCommands::group);
        all.put("traffic", ApiTrafficCliCommands::group);
        all.put("jobs", JobCliCommands::group);
        all.put("trace", CorrelationTraceCliCommand::command);
        all.put("replay", RequestReplayCliCommands::group);
        all.put("user", AccountCliCommands::users);
        all.put("key", AccountCliCommands::keys);
        all.put("role", AccountCliCommands::roles);
        all.put("info", ServerCliCommands::info);
        all.put("health", ServerCliCommands::health);
        all.put("metrics", ServerCliCommands::metrics);
        all.put("performance", PerformanceCliCommands::group);
        all.put("clients", ServerCliCommands::clients);
        all.put("snapshot", ServerCliCommands::snapshot);
        all.put("profile", ProfilerCliCommand::command);
        all.put("benchmark", BenchmarkCliCommands::group);
        all.put("replica", ReplicaCliCommands::group);
        all.put("cluster", ClusterCliCommands::group);
        all.put("slowlog", ConfigAndSlowlogCliCommands::slowLog);
        all.put("config", ConfigAndSlowlogCliCommands::config);
        all.put("import", RedisImportCommand::group);
        all.put("export", RdbExportCommand::command);
        all.put("command", GenericCliCommand::command);
        all.put("completion", ShellCompletionCommand::command);
        all.put("exit-codes", ExitCodesCommand::command);
        all.put("shell", () -> ShellCommand.command(CliCommandRegistry::commandsOfShell));
        return all;
    }

    private static CommandLine commandsOfShell(CliContext context) {
        CommandLine line = new CommandLine(new ShellRootCommand());
        addTo(line, context);
        line.getCommandSpec().removeSubcommand("shell");
        return line;
    }

    private static Duration duration(String text) {
        try {
            return Durations.parse(text);
        } catch (IllegalArgumentException wrong) {
            throw new TypeConversionException(wrong.getMessage());
        }
    }

    private static PrintWriter writer(OutputStream target) {
        return new PrintWriter(new OutputStreamWriter(target, StandardCharsets.UTF_8), true);
    }
}
