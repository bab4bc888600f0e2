package io.synap.cli.shell;

import io.synap.cli.command.ExitCodes;
import java.util.List;
import org.jline.reader.impl.DefaultParser;
import picocli.CommandLine;

/** Parses and runs one line of a shell. Stateless. */
final class ShellLineRunner {
    private ShellLineRunner() {}

    /** Quotes can span lines; a backslash escapes the next character. */
    static DefaultParser parser() {
        DefaultParser parser = new DefaultParser();
        parser.setEofOnUnclosedQuote(true);
        parser.setEofOnEscapedNewLine(true);
        return parser;
    }

    static boolean isExitCommand(List<String> words) {
        String first = words.isEmpty() ? "" : words.getFirst();
        return first.equals("exit") || first.equals("quit");
    }

    /** Runs a line, unless it is empty or a comment. */
    static int run(CommandLine line, List<String> words) {
        String first = words.isEmpty() ? "" : words.getFirst();
        return first.isEmpty() || first.startsWith("#") ? ExitCodes.OK : line.execute(words.toArray(String[]::new));
    }
}
