package io.synap.cli.command;

import java.io.Console;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Reads passwords from the terminal without echo, or otherwise from standard input. Stateless. */
public final class PasswordPrompt {
    private PasswordPrompt() {}

    /**
     * Reads a new password, twice on a terminal.
     *
     * @throws IllegalArgumentException if both differ
     */
    public static String readNew(CliContext context, String prompt) {
        String password = read(context, prompt);
        if (isTerminal(context) && !read(context, "Again").equals(password)) {
            throw new IllegalArgumentException("the passwords differ");
        }
        return password;
    }

    /** Reads one line. */
    public static String read(CliContext context, String prompt) {
        Console console = isTerminal(context) ? System.console() : null;
        if (console != null) {
            char[] typed = console.readPassword("%s: ", prompt);
            return typed == null ? "" : new String(typed);
        }
        try {
            String line = ConfirmationPrompt.readLine(context.in());
            if (line.indexOf(0) >= 0) {
                throw new IllegalArgumentException("the password is not UTF-8");
            }
            // Strips a byte order mark, which the user could not type at the next login.
            return line.replaceFirst("^\\x{feff}", "").stripTrailing();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static boolean isTerminal(CliContext context) {
        return context.terminal().in() && context.terminal().err();
    }
}
