package io.synap.cli.command;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** Commands under one name, such as {@code synap kv}. Confined to the thread that builds the command line. */
public final class CommandGroup implements CommandNode {

    private final String name;
    private final String description;
    private final List<CommandNode> commands = new ArrayList<>();

    public CommandGroup(String name, String description) {
        this.name = name;
        this.description = description;
    }

    /** Adds a command, which the caller then completes. */
    public ClientCommand command(String command, String summary, CliParameter<?>... parameters) {
        ClientCommand added = new ClientCommand(command, summary, parameters);
        commands.add(added);
        return added;
    }

    public CommandGroup add(CommandNode command) {
        commands.add(command);
        return this;
    }

    @Override
    public List<String> names() {
        return List.of(name);
    }

    @Override
    public CommandSpec toSpec(CommandContext context, List<String> words) {
        Usage usage = new Usage();
        CommandSpec spec = usage.spec.name(name).add(GlobalOptions.HELP.toSpec(0));
        spec.usageMessage().description(description).synopsisSubcommandLabel("COMMAND");
        List<CommandNode> named = words.isEmpty()
                ? List.of()
                : commands.stream()
                        .filter(each -> each.names().contains(words.getFirst()))
                        .toList();
        List<String> rest = named.isEmpty() ? List.of() : words.subList(1, words.size());
        for (CommandNode command : named.isEmpty() ? commands : named) {
            spec.addSubcommand(command.names().getFirst(), command.toSpec(context, rest));
        }
        return spec;
    }

    /** Prints the help if the command line names no command of the group. */
    private static final class Usage implements Callable<Integer> {
        private final CommandSpec spec = CommandSpec.wrapWithoutInspection(this);

        @Override
        public Integer call() {
            CommandLine line = spec.commandLine();
            line.usage(line.getErr());
            return ExitCodes.USAGE;
        }
    }
}
