package io.synap.bench.system;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds programs on the PATH, so that rows that need them can be skipped. Thread-safe, no state. */
public final class ExecutableFinder {
    private ExecutableFinder() {}

    public static Optional<Path> find(String name) {
        String path = System.getenv("PATH");
        if (path == null) {
            return Optional.empty();
        }
        return Stream.of(path.split(File.pathSeparator, -1))
                .filter(folder -> !folder.isEmpty())
                .map(folder -> Path.of(folder, name))
                .filter(Files::isExecutable)
                .findFirst();
    }

    /** Runs a program, and returns all lines of its output. */
    static List<String> output(ChildProcessRegistry children, ProcessBuilder program, Duration timeout)
            throws IOException, InterruptedException {
        Path folder = children.temporaryFolder("synap-bench-output-");
        Path file = folder.resolve("output");
        try {
            ChildProcess child = children.start(program.redirectOutput(file.toFile()));
            try {
                child.awaitSuccess(program.command().getFirst(), timeout);
            } catch (MeasurementException e) {
                throw new MeasurementException(e.getMessage() + Files.readString(file, StandardCharsets.ISO_8859_1), e);
            }
            return Files.readAllLines(file, StandardCharsets.ISO_8859_1);
        } finally {
            children.delete(folder);
        }
    }

    public static boolean isInstalled(String name) {
        return find(name).isPresent();
    }
}
