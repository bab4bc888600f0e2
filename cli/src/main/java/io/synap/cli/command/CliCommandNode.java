package io.synap.cli.command;

import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** A command, or a group of commands. */
public sealed interface CliCommandNode permits CliCommand, CliCommandGroup {
    /** The name, then its aliases. */
    List<String> names();

    /** Adds the flag of a prefix to each command that has its argument. */
    void addPrefixFlag(CliArgumentPrefix prefix);

    /**
     * Builds the picocli model of this node.
     *
     * @param words the remaining command-line arguments; subcommands that they do not name may be omitted. An empty
     *     list builds all subcommands
     */
    CommandSpec toSpec(CliContext context, List<String> words);
}
