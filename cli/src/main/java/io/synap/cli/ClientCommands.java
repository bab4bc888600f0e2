package io.synap.cli;

import io.synap.cli.account.AccountCommands;
import io.synap.cli.catalogue.GenericCallCommand;
import io.synap.cli.changes.ChangeCommands;
import io.synap.cli.collection.CollectionCliCommands;
import io.synap.cli.command.CliErrorReporter;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CommandContext;
import io.synap.cli.command.CommandNode;
import io.synap.cli.command.ExitCodesCommand;
import io.synap.cli.completion.CompletionCommand;
import io.synap.cli.group.GroupCommands;
import io.synap.cli.job.JobCommands;
import io.synap.cli.kv.KvCommands;
import io.synap.cli.limit.LimitCommands;
import io.synap.cli.logs.LogCommands;
import io.synap.cli.metric.TrafficCommands;
import io.synap.cli.presence.PresenceCommands;
import io.synap.cli.profile.BenchmarkCommands;
import io.synap.cli.profile.ProfileCommand;
import io.synap.cli.pubsub.PubSubCommands;
import io.synap.cli.queue.QueueCommands;
import io.synap.cli.redis.ImportCommand;
import io.synap.cli.replay.ReplayCommands;
import io.synap.cli.request.RequestCommands;
import io.synap.cli.resp.RespCommands;
import io.synap.cli.room.RoomCommands;
import io.synap.cli.server.ClusterCommands;
import io.synap.cli.server.PerformanceCommands;
import io.synap.cli.server.ReplicaCommands;
import io.synap.cli.server.ServerCommands;
import io.synap.cli.shell.ShellCommand;
import io.synap.cli.shell.ShellRoot;
import io.synap.cli.topic.TopicCommands;
import io.synap.cli.trace.TraceCommand;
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
public final class ClientCommands {
    /** Commands that need all others. */
    private static final Set<String> NEED_ALL = Set.of("completion", "help", "shell");

    private ClientCommands() {}

    /**
     * Adds all commands to a root command, and sets how all commands of the line parse arguments and report errors.
     * Failures of the program's own commands go to the handler that the line had before.
     *
     * @param arguments if there are any, commands that they do not name may be left out
     */
    public static void addTo(CommandLine line, CommandContext context, String... arguments) {
        CommandLine.IExecutionExceptionHandler previous = line.getExecutionExceptionHandler();
        List<String> words = List.of(arguments);
        Map<String, Supplier<CommandNode>> commands = commands();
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
                .registerConverter(Duration.class, ClientCommands::duration)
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
                    .registerConverter(Duration.class, ClientCommands::duration)
                    .registerConverter(Path.class, FilePaths::of);
        }
    }

    /** By name, so that only those are built that are needed: building all takes most of the start. */
    private static Map<String, Supplier<CommandNode>> commands() {
        Map<String, Supplier<CommandNode>> all = new LinkedHashMap<>();
        all.put("kv", KvCommands::group);
        CollectionCliCommands.addTo(all);
        all.put("pubsub", PubSubCommands::group);
        all.put("queue", QueueCommands::group);
        all.put("stream", RoomCommands::group);
        all.put("topic", TopicCommands::group);
        all.put("group", GroupCommands::group);
        all.put("presence", PresenceCommands::group);
        all.put("limit", LimitCommands::group);
        all.put("watch", KvCommands::watch);
        all.put("changes", ChangeCommands::group);
        all.put("logs", LogCommands::group);
        all.put("requests", RequestCommands::group);
        all.put("traffic", TrafficCommands::group);
        all.put("jobs", JobCommands::group);
        all.put("trace", TraceCommand::command);
        all.put("replay", ReplayCommands::group);
        all.put("user", AccountCommands::users);
        all.put("key", AccountCommands::keys);
        all.put("role", AccountCommands::roles);
        all.put("info", ServerCommands::info);
        all.put("health", ServerCommands::health);
        all.put("metrics", ServerCommands::metrics);
        all.put("performance", PerformanceCommands::group);
        all.put("clients", ServerCommands::clients);
        all.put("snapshot", ServerCommands::snapshot);
        all.put("profile", ProfileCommand::command);
        all.put("benchmark", BenchmarkCommands::group);
        all.put("replica", ReplicaCommands::group);
        all.put("cluster", ClusterCommands::group);
        all.put("slowlog", RespCommands::slowLog);
        all.put("config", RespCommands::config);
        all.put("import", ImportCommand::group);
        all.put("command", GenericCallCommand::command);
        all.put("completion", CompletionCommand::command);
        all.put("exit-codes", ExitCodesCommand::command);
        all.put("shell", () -> ShellCommand.command(ClientCommands::commandsOfShell));
        return all;
    }

    private static CommandLine commandsOfShell(CommandContext context) {
        CommandLine line = new CommandLine(new ShellRoot());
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
