package io.synap.cli.command;

import io.synap.protocol.text.SpellingSuggester;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Reports errors of the command line, with suggestions. Stateless. */
final class UsageErrorReporter {
    /** Command synonyms from other programs. */
    private static final Map<String, String> SYNONYMS =
            Map.of("start", "server", "run", "server", "ping", "health", "status", "health", "stats", "info");

    private UsageErrorReporter() {}

    static int report(ParameterException wrong, CliErrorReporter errorReporter) {
        CommandLine line = wrong.getCommandLine();
        String message = message(wrong);
        List<String> suggestions = suggestions(wrong);
        String hint = suggestions.isEmpty()
                ? CliErrorReporter.helpOf(line)
                : "did you mean " + String.join(" or ", suggestions) + "? " + CliErrorReporter.helpOf(line);
        return errorReporter.print(line.getErr(), "USAGE " + message, hint, ExitCodes.USAGE);
    }

    private static String message(ParameterException wrong) {
        String name = wrong.getCommandLine().getCommandSpec().qualifiedName();
        if (wrong instanceof UnmatchedArgumentException unmatched) {
            String first = unmatched.getUnmatched().getFirst();
            if (isOptionOfCommands(first)
                    && !wrong.getCommandLine().getSubcommands().isEmpty()) {
                return "'" + first + "' must follow the command, as in 'synap kv get KEY --server HOST:PORT'";
            }
            if (first.startsWith("-")) {
                return "'" + name + "' has no option '" + first + "'";
            }
            return wrong.getCommandLine().getSubcommands().isEmpty()
                    ? "'" + name + "' does not take '" + first + "'"
                    : "'" + name + "' has no command '" + first + "'";
        }
        ArgSpec argument = wrong.getArgSpec();
        if (argument != null && wrong.getValue() != null && !allowed(argument).isEmpty()) {
            String label = argument instanceof OptionSpec option ? option.longestName() : argument.paramLabel();
            return "'" + wrong.getValue() + "' is not a value of " + label + "; use one of "
                    + String.join(", ", allowed(argument));
        }
        String message = wrong.getMessage();
        return message == null
                ? wrong.toString()
                : message.replaceFirst("^Error: ", "").replace("\n", " ");
    }

    private static boolean isOptionOfCommands(String word) {
        return word.matches("(-[oq]|--(server|user|key-file|cacert|cert|cert-key|output|deadline|color|quiet))(=.*)?");
    }

    private static List<String> suggestions(ParameterException wrong) {
        CommandLine line = wrong.getCommandLine();
        if (wrong instanceof UnmatchedArgumentException unmatched) {
            String first = unmatched.getUnmatched().getFirst();
            if (first.startsWith("-")) {
                return SpellingSuggester.suggest(
                        first.replaceFirst("=.*", ""),
                        line.getCommandSpec().optionsMap().keySet());
            }
            List<String> elsewhere = Stream.concat(
                            Stream.ofNullable(SYNONYMS.get(first)).filter(line.getSubcommands()::containsKey),
                            inGroups(line, first).stream())
                    .toList();
            return elsewhere.isEmpty()
                    ? SpellingSuggester.suggest(first, line.getSubcommands().keySet())
                    : elsewhere;
        }
        ArgSpec argument = wrong.getArgSpec();
        return argument != null
                        && wrong.getValue() != null
                        && !allowed(argument).isEmpty()
                ? SpellingSuggester.suggest(wrong.getValue(), allowed(argument))
                : List.of();
    }

    /** Groups that have such a command: {@code kv mget} for {@code mget}. */
    private static List<String> inGroups(CommandLine line, String word) {
        return line.getSubcommands().entrySet().stream()
                .filter(group -> group.getValue().getSubcommands().containsKey(word))
                .map(group -> group.getKey() + " " + word)
                .sorted()
                .toList();
    }

    /** The values that an option or argument allows; empty if there are too many to list. */
    private static List<String> allowed(ArgSpec argument) {
        Iterable<String> candidates = argument.completionCandidates();
        return candidates == null
                ? List.of()
                : StreamSupport.stream(candidates.spliterator(), false)
                        .map(word -> word.toLowerCase(Locale.ROOT))
                        .toList();
    }
}
