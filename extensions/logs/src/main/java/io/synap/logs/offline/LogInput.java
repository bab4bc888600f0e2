package io.synap.logs.offline;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A log to analyse. Immutable. */
public record LogInput(String path, String name, Opener opener) {
    /** Opens the content, at most once. */
    public interface Opener {
        InputStream open() throws IOException;
    }

    /** Lists files, and the files below folders. */
    public static List<LogInput> list(List<Path> paths) throws IOException {
        List<LogInput> inputs = new ArrayList<>();
        for (Path path : paths) {
            try (Stream<Path> files = Files.walk(path)) {
                files.filter(Files::isRegularFile)
                        .sorted()
                        .forEach(file -> inputs.add(new LogInput(
                                file.toString(),
                                String.valueOf(file.getFileName()),
                                () -> Files.newInputStream(file))));
            }
        }
        return inputs;
    }
}
