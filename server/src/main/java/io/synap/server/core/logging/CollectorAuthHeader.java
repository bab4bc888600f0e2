package io.synap.server.core.logging;

import io.synap.protocol.text.FilePaths;
import io.synap.protocol.text.NotTextException;
import io.synap.protocol.text.TextEncoding;
import io.synap.server.config.LoggingConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/**
 * The header {@code Authorization} for a collector, from a file. It is read for each request, so that the secret can be
 * replaced while the server runs.
 */
record CollectorAuthHeader(Optional<Path> file) {
    private static final String SETTING = "logging.authorization_file: ";

    static CollectorAuthHeader of(LoggingConfig config) {
        return new CollectorAuthHeader(config.authorizationFile().map(FilePaths::of));
    }

    /** @throws IOException if the file cannot be read; the message does not contain the secret */
    Map<String, String> read() throws IOException {
        if (file.isEmpty()) {
            return Map.of();
        }
        String value;
        try {
            value = TextEncoding.read(Files.readAllBytes(file.get())).strip();
        } catch (NotTextException e) {
            value = "";
        } catch (IOException e) {
            throw new IOException(SETTING + FilePaths.explain(e), e);
        }
        if (value.isEmpty() || !value.chars().allMatch(c -> c >= ' ' && c < 127)) {
            throw new IOException(SETTING + file.get() + " must contain one line of ASCII text");
        }
        return Map.of("Authorization", value);
    }
}
