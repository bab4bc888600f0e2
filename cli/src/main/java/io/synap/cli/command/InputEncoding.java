package io.synap.cli.command;

import io.synap.protocol.text.TextEncoding;
import java.util.Optional;

/**
 * The encoding of input lines. Immutable.
 *
 * @param name the value of {@code --encoding}, if there is one
 */
public record InputEncoding(Optional<String> name) {
    public static final CliParameter<String> NAME = CliParameter.text(
            "--encoding NAME",
            "",
            "Encoding of the input, such as windows-1252, or binary to read lines as bytes. The default is UTF-8, or"
                    + " what a byte order mark says.");

    /** The option of the commands that read a log. */
    public static final CliParameter<String> OF_LOG = CliParameter.text(
            "--encoding NAME",
            "",
            "Encoding of the log, such as windows-1252, Shift_JIS or UTF-16LE. The default is UTF-8, or what a byte"
                    + " order mark says.");

    private static final String BINARY = "binary";

    public static InputEncoding of(CliInvocation run) {
        return new InputEncoding(run.find(NAME));
    }

    boolean isBinary() {
        return name.isPresent() && name.get().equalsIgnoreCase(BINARY);
    }

    /** Returns the encoding of input without a byte order mark. Binary input has the line ends of UTF-8. */
    TextEncoding declared() {
        return isBinary() ? TextEncoding.UTF_8 : TextEncoding.named(name.orElse(""));
    }

    /** Returns the value of {@link #OF_LOG}. */
    public static TextEncoding ofLog(CliInvocation run) {
        return TextEncoding.named(run.find(OF_LOG).orElse(""));
    }
}
