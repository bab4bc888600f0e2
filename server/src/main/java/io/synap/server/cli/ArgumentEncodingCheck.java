package io.synap.server.cli;

import io.synap.protocol.text.NotTextException;
import io.synap.protocol.text.TextEncoding;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/** Detects command-line arguments that Java could not decode. Stateless. */
final class ArgumentEncodingCheck {
    /** Java replaces bytes that it cannot decode with this character. */
    private static final String REPLACEMENT = "\ufffd";

    private static final Path COMMAND_LINE = Path.of("/proc/self/cmdline");

    private ArgumentEncodingCheck() {}

    /**
     * Returns the first argument that Java could not decode, because it has another encoding or no locale is set. Works
     * only on Linux.
     */
    static Optional<String> findUndecodable(String... arguments) {
        Optional<String> suspect = Stream.of(arguments)
                .filter(argument -> argument.contains(REPLACEMENT))
                .findFirst();
        return suspect.filter(_ -> !matchesRawCommandLine(arguments));
    }

    /**
     * Whether the arguments appear unchanged in the raw command line, which means that the user typed the replacement
     * character. Returns true if there is no {@code /proc}.
     */
    private static boolean matchesRawCommandLine(String... arguments) {
        try {
            String rawCommandLine = TextEncoding.UTF_8.decode(Files.readAllBytes(COMMAND_LINE));
            return Stream.of(arguments).allMatch(rawCommandLine::contains);
        } catch (NotTextException e) {
            return false;
        } catch (IOException e) {
            return true;
        }
    }
}
