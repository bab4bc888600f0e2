package io.synap.server.extension.logs;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Assumptions;
import org.slf4j.LoggerFactory;

/** The sample logs of Loghub. Their licence is for research, so they are not part of this project. Thread-safe. */
final class Loghub {
    private static final Path FOLDER = Path.of(System.getProperty("synap.loghub", "../../shared/data/loghub"))
            .toAbsolutePath();
    private static final String MISSING = "The sample logs are missing: " + FOLDER.normalize()
            + " is not a folder, so the tests that read them are skipped."
            + " Get them from https://github.com/logpai/loghub and pass their absolute path as -Dsynap.loghub=FOLDER.";

    static {
        // Surefire does not print why a test is skipped.
        if (!Files.isDirectory(FOLDER)) {
            LoggerFactory.getLogger(Loghub.class).warn(MISSING);
        }
    }

    private Loghub() {}

    /** Aborts the calling test if the folder is missing. */
    static Path folder() {
        return Files.isDirectory(FOLDER) ? FOLDER : Assumptions.abort(MISSING);
    }
}
