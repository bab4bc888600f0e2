package io.synap.cli.command;

import io.synap.cli.output.TableColumns;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import picocli.CommandLine.Model.ArgGroupSpec;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/**
 * The definition of a command that uses a server: its name, its parameters and what it does. Confined to the thread that
 * builds the command line. A command that sends one request and prints the result needs no class of its own:
 *
 * <pre>{@code
 * kv.command("strlen", "Print the length of a value in bytes.", KEY).calls("kv.strlen", number("length"));
 * }</pre>
 */
public final class CliCommand implements CliCommandNode {
    /** The command's action; returns one of {@link ExitCodes}. */
    @FunctionalInterface
    public interface Action {
        int run(CliInvocation invocation) throws Exception;
    }

    private final String name;
    private final List<String> aliases = new ArrayList<>();
    private final String description;
    private final List<CliParameter<?>> exclusiveOptions = new ArrayList<>();
    private final List<CliParameter<?>> parameters;
    private final List<CliArgumentPrefix> prefixes = new ArrayList<>();
    private Consumer<UsageMessageSpec> usageCustomizer = _ -> {};
    private List<CliParameter<?>> globalOptions = GlobalCliOptions.ALL;
    private Action action = _ -> ExitCodes.OK;

    /** The confirmation prompt; empty if the command needs no confirmation. */
    private String question = "";

    public CliCommand(String name, String description, CliParameter<?>... parameters) {
        this.name = name;
        this.description = description;
        this.parameters = new ArrayList<>(List.of(parameters));
    }

    @Override
    public List<String> names() {
        List<String> names = new ArrayList<>(aliases);
        names.addFirst(name);
        return names;
    }

    public CliCommand alias(String other) {
        aliases.add(other);
        return this;
    }

    public CliCommand with(CliParameter<?>... additional) {
        parameters.addAll(List.of(additional));
        return this;
    }

    public CliCommand with(List<? extends CliParameter<?>> additional) {
        parameters.addAll(additional);
        return this;
    }

    @Override
    public void addPrefixFlag(CliArgumentPrefix prefix) {
        if (parameters.contains(prefix.argument())) {
            parameters.add(prefix.flag());
            prefixes.add(prefix);
        }
    }

    List<CliArgumentPrefix> prefixes() {
        return prefixes;
    }

    /** Adds options, of which exactly one is required. */
    public CliCommand oneOf(CliParameter<?>... options) {
        exclusiveOptions.addAll(List.of(options));
        return this;
    }

    /** Leaves out the connection options. */
    public CliCommand withoutServer() {
        globalOptions = GlobalCliOptions.WITHOUT_SERVER;
        return this;
    }

    /** Changes the help, such as its footer. */
    public CliCommand usage(Consumer<UsageMessageSpec> change) {
        usageCustomizer = change;
        return this;
    }

    /** Prompts for confirmation before running. In the question, {@code %s} is replaced by the first argument. */
    public CliCommand confirm(String question) {
        parameters.add(ConfirmationPrompt.YES);
        this.question = question;
        return this;
    }

    /** Sends one request with the fields of the parameters, and prints the result. */
    public CliCommand calls(String serverCommand, CliResultPrinter printer) {
        return runs(invocation -> printer.print(invocation, invocation.call(serverCommand)));
    }

    /** Prints a list that the server returns in pages. */
    public CliCommand lists(String serverCommand, TableColumns columns) {
        parameters.add(CliPageFetcher.LIMIT);
        return runs(invocation -> CliPageFetcher.print(invocation, serverCommand, columns));
    }

    /** Prints the events of a subscription. In the note, {@code %s} is replaced by the first argument. */
    public CliCommand follows(String serverCommand, String note, CliSubscriptionPrinter.EventFormat format) {
        parameters.addAll(CliSubscriptionPrinter.STOP_OPTIONS);
        return runs(invocation -> CliSubscriptionPrinter.print(
                invocation, serverCommand, invocation.request(), note.formatted(invocation.firstArgument()), format));
    }

    public CliCommand runs(Action work) {
        action = work;
        return this;
    }

    int run(CliInvocation invocation) throws Exception {
        boolean isConfirmed = question.isEmpty()
                || ConfirmationPrompt.isConfirmed(invocation, question.formatted(invocation.firstArgument()));
        return isConfirmed ? action.run(invocation) : ExitCodes.NEGATIVE;
    }

    @Override
    public CommandSpec toSpec(CliContext context, List<String> words) {
        Map<CliParameter<?>, ArgSpec> arguments = new LinkedHashMap<>();
        CliInvocation invocation = new CliInvocation(this, context, arguments);
        CommandSpec spec = invocation.spec().name(name).aliases(aliases.toArray(String[]::new));
        if (!exclusiveOptions.isEmpty()) {
            ArgGroupSpec.Builder group = ArgGroupSpec.builder().exclusive(true).multiplicity("1");
            for (CliParameter<?> alternative : exclusiveOptions) {
                ArgSpec argument = alternative.toSpec(0);
                arguments.put(alternative, argument);
                group.addArg(argument);
            }
            spec.addArgGroup(group.build());
        }
        int position = 0;
        for (CliParameter<?> parameter : parameters) {
            add(spec, arguments, parameter, position);
            position += parameter.isOption() ? 0 : 1;
        }
        globalOptions.forEach(option -> add(spec, arguments, option, 0));
        spec.parser().unmatchedOptionsArePositionalParams(parameters.stream().anyMatch(CliParameter::canBeNegative));
        spec.usageMessage().description(description).sortOptions(false).abbreviateSynopsis(true);
        usageCustomizer.accept(spec.usageMessage());
        return spec;
    }

    private static void add(
            CommandSpec spec, Map<CliParameter<?>, ArgSpec> arguments, CliParameter<?> parameter, int position) {
        ArgSpec argument = parameter.toSpec(position);
        arguments.put(parameter, argument);
        spec.add(argument);
    }
}
