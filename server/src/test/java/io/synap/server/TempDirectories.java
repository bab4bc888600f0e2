package io.synap.server;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** Folders of tests that JUnit does not create. No state. */
public final class TempDirectories {
    private TempDirectories() {}

    /** Creates a folder that exists until the process ends. */
    public static Path temporary(String name) throws IOException {
        Path created = Files.createTempDirectory(name);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            try {
                delete(created);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }));
        return created;
    }

    public static void delete(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path each : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(each);
            }
        }
    }
}
