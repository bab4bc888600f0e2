package io.synap.scripts.docs;

import io.synap.scripts.CheckoutProcessRunner;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/** Bash in a folder. Immutable. */
record BashRunner(Path folder, Map<String, String> environment) {
    static final Duration TIME_MAX = Duration.ofMinutes(2);

    BashRunner(Path folder) {
        this(folder, Map.of());
    }

    CheckoutProcessRunner.ProcessResult run(String command) {
        try {
            return new CheckoutProcessRunner(folder).attempt(TIME_MAX, environment, "bash", "-c", command);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    Process start(String command, Path output) throws IOException {
        return new CheckoutProcessRunner(folder).start(output, environment, "bash", "-c", "exec " + command);
    }
}
