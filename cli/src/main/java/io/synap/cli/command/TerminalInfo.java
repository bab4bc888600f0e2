package io.synap.cli.command;

import java.io.Console;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntSupplier;

/**
 * Describes which standard streams are attached to a terminal, and the terminal's width. Immutable.
 *
 * @param columns returns the current width; 0 if it is unknown
 */
public record TerminalInfo(boolean in, boolean out, boolean err, IntSupplier columns) {
    public static final TerminalInfo NONE =
            new TerminalInfo(/* in= */ false, /* out= */ false, /* err= */ false, () -> 0);

    /**
     * Reads the variables that the launcher script sets: {@code SYNAP_TTY} lists the streams, and {@code COLUMNS} is
     * the width.
     */
    static TerminalInfo of(Map<String, String> environment) {
        String streams = environment.get("SYNAP_TTY");
        if (streams == null) {
            boolean terminal = Optional.ofNullable(System.console())
                    .filter(Console::isTerminal)
                    .isPresent();
            return new TerminalInfo(terminal, terminal, terminal, () -> columns(environment));
        }
        List<String> names = Arrays.asList(streams.split(" ", -1));
        return new TerminalInfo(
                names.contains("in"), names.contains("out"), names.contains("err"), () -> columns(environment));
    }

    private static int columns(Map<String, String> environment) {
        String width = environment.getOrDefault("COLUMNS", "");
        return width.matches("[1-9][0-9]{0,4}") ? Integer.parseInt(width) : 0;
    }
}
