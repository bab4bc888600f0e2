package io.synap.cli.shell;

import io.synap.cli.command.CliClientCache;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.output.CliOutput;
import io.synap.protocol.file.OwnerOnlyFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import org.jline.reader.EndOfFileException;
import org.jline.reader.LineReader;
import org.jline.reader.LineReaderBuilder;
import org.jline.reader.UserInterruptException;
import org.jline.terminal.Terminal;
import org.jline.utils.AttributedStringBuilder;
import org.jline.utils.AttributedStyle;
import picocli.CommandLine;

/** A shell on a terminal. Confined to the thread that runs it; Ctrl-C interrupts the command that this thread runs. */
record InteractiveShell(Terminal terminal, CommandLine commands, CliClientCache clientCache, Path historyFile) {
    /** The maximum number of lines in the history. */
    private static final int HISTORY_LINES = 2000;

    /** Reads and runs lines until the user ends the shell. Returns the last exit code. */
    int run(CliOutput output, String server) {
        restrictToOwner(historyFile);
        LineReader reader = reader();
        output.note("Press Tab to complete, type help for usage, or press Ctrl-D to exit.");
        int lastExitCode = ExitCodes.OK;
        while (true) {
            try {
                String text = reader.readLine(prompt(server));
                List<String> words = reader.getParsedLine().words();
                if (ShellLineRunner.isExitCommand(words)) {
                    return lastExitCode;
                }
                if (!text.isBlank()) {
                    lastExitCode = runInterruptibly(words);
                }
            } catch (UserInterruptException _) {
                // Ctrl-C discards the line that is being typed.
                lastExitCode = ExitCodes.INTERRUPTED;
            } catch (EndOfFileException _) {
                return lastExitCode;
            }
        }
    }

    private LineReader reader() {
        return LineReaderBuilder.builder()
                .terminal(terminal)
                .appName("synap")
                .parser(ShellLineRunner.parser())
                .completer(new ShellTabCompleter(commands.getCommandSpec()))
                .variable(LineReader.HISTORY_FILE, historyFile)
                .variable(LineReader.HISTORY_SIZE, HISTORY_LINES)
                .variable(LineReader.HISTORY_FILE_SIZE, HISTORY_LINES)
                .variable(LineReader.SECONDARY_PROMPT_PATTERN, "… ")
                .option(LineReader.Option.HISTORY_IGNORE_SPACE, true)
                .option(LineReader.Option.DISABLE_EVENT_EXPANSION, true)
                .build();
    }

    /** Builds the prompt: green when connected, red when disconnected, and uncolored before the first command. */
    private String prompt(String server) {
        AttributedStyle style = switch (clientCache.state()) {
            case NONE -> AttributedStyle.DEFAULT;
            case OPEN -> AttributedStyle.DEFAULT.foreground(AttributedStyle.GREEN);
            case LOST -> AttributedStyle.DEFAULT.foreground(AttributedStyle.RED);
        };
        String mark = clientCache.state() == CliClientCache.State.LOST ? " (not connected)" : "";
        return new AttributedStringBuilder()
                .style(style)
                .append("synap ")
                .append(server)
                .append(mark)
                .style(AttributedStyle.DEFAULT)
                .append("> ")
                .toAnsi(terminal);
    }

    private int runInterruptibly(List<String> words) {
        Thread runner = Thread.currentThread();
        Terminal.SignalHandler previous = terminal.handle(Terminal.Signal.INT, signal -> runner.interrupt());
        try {
            return ShellLineRunner.run(commands, words);
        } finally {
            terminal.handle(Terminal.Signal.INT, previous);
            // A late interrupt must not stop the next command.
            Thread.interrupted();
        }
    }

    /** Makes the history file accessible only to its owner, because commands can contain secrets. */
    private static void restrictToOwner(Path file) {
        try {
            OwnerOnlyFiles.restrict(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
