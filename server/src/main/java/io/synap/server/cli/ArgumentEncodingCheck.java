package io.synap.server.cli;

import io.synap.protocol.text.NotTextException;
import io.synap.protocol.text.TextEncoding;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/** Detects arguments of the command line that Java could not decode. Stateless. */
final class ArgumentEncodingCheck {
    /** Java replaces bytes that it cannot decode with this character. */
    private static final String REPLACEMENT = "\ufffd";

    private static final Path COMMAND_LINE = Path.of("/proc/self/cmdline");

    private ArgumentEncodingCheck() {}

    /**
     * The first argument that was not decoded, because it has another encoding or there is no locale. Only Linux can
     * detect this.
     */
    static Optional<String> misread(String... words) {
        Optional<String> doubtful =
                Stream.of(words).filter(word -> word.contains(REPLACEMENT)).findFirst();
        return doubtful.filter(_ -> !wasTyped(words));
    }

    private static boolean wasTyped(String... words) {
        try {
            String typed = TextEncoding.UTF_8.decode(Files.readAllBytes(COMMAND_LINE));
            return Stream.of(words).allMatch(typed::contains);
        } catch (NotTextException otherEncoding) {
            return false;
        } catch (IOException noSuchSystem) {
            return true;
        }
    }
}
