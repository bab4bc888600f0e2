package io.synap.cli.command;

import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** A command, or a group of commands. */
public sealed interface CliCommandNode permits CliCommand, CliCommandGroup {
    /** The name, then its aliases. */
    List<String> names();

    /**
     * The same for picocli.
     *
     * @param words the rest of the command line; commands that it does not name may be left out. Empty for all commands
     */
    CommandSpec toSpec(CliContext context, List<String> words);
}
