package io.synap.cli.command;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** Asks the user before something that cannot be undone. Stateless. */
public final class ConfirmationPrompt {
    public static final CliParameter<Boolean> YES = CliParameter.flag("-y, --yes", "", "Do not ask for confirmation.");

    private ConfirmationPrompt() {}

    /**
     * Whether the user agrees, by {@code --yes} or on the terminal.
     *
     * @throws IllegalArgumentException if there is no terminal to ask on
     */
    public static boolean isConfirmed(CliInvocation run, String question) {
        CliContext context = run.context();
        if (run.has(YES)) {
            return true;
        }
        if (!canAsk(run)) {
            throw new IllegalArgumentException("this cannot be undone; use --yes to confirm");
        }
        try {
            context.err().write((question + " [y/N] ").getBytes(StandardCharsets.UTF_8));
            context.err().flush();
            String answer = readLine(context.in()).strip();
            return answer.equalsIgnoreCase("y") || answer.equalsIgnoreCase("yes");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Whether there is a terminal to ask on. */
    public static boolean canAsk(CliInvocation run) {
        return run.context().terminal().in() && run.context().terminal().err();
    }

    /** Reads one line and nothing after it. */
    static String readLine(InputStream in) throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (int each = in.read(); each >= 0 && each != '\n'; each = in.read()) {
            line.write(each);
        }
        return line.toString(StandardCharsets.UTF_8);
    }
}
