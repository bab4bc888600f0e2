package io.synap.cli.shell;

import io.synap.cli.command.HelpCommand;
import picocli.CommandLine.Command;

/** The root command of the shell. Stateless. */
@Command(
        name = "synap",
        description = "Each command has --help. Use exit or Ctrl-D to end the shell.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {HelpCommand.class})
public final class ShellRootCommand {}
