package io.synap.cli.command;

import java.nio.charset.Charset;
import java.nio.charset.IllegalCharsetNameException;
import java.nio.charset.UnsupportedCharsetException;
import java.util.Optional;
import java.util.Set;

/**
 * The encoding of input lines. Immutable.
 *
 * @param name the value of {@code --encoding}, if there is one
 */
public record InputEncoding(Optional<String> name) {
    public static final CliParameter<String> NAME = CliParameter.text(
            "--encoding NAME",
            "",
            "Encoding of the input, such as windows-1252, or binary to read lines as bytes. UTF-8 and UTF-16 are"
                    + " detected.");

    private static final String BINARY = "binary";
    private static final Set<String> DETECTED = Set.of("UTF-8", "UTF-16", "UTF-32");

    public static InputEncoding of(CliInvocation run) {
        return new InputEncoding(run.find(NAME));
    }

    boolean isBinary() {
        return name.isPresent() && name.get().equalsIgnoreCase(BINARY);
    }

    /** Returns the explicit charset; empty if the input is binary or its encoding is detected from the first bytes. */
    Optional<Charset> charset() {
        try {
            return isBinary()
                    ? Optional.empty()
                    : name.map(Charset::forName).filter(each -> !DETECTED.contains(each.name()));
        } catch (IllegalCharsetNameException | UnsupportedCharsetException e) {
            throw new IllegalArgumentException(
                    "'" + name.orElse("") + "' is not an encoding; use for example windows-1252, UTF-8 or binary", e);
        }
    }
}
