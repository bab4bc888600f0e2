package io.synap.server.process;

import io.synap.server.TempDirectories;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/**
 * The classes of this test run for servers in processes of their own, with an archive of those that every server needs. It halves
 * the time to start. A JVM can only use such an archive if all classes are in jars.
 */
final class ClassDataArchive {
    static final ClassDataArchive OF_THIS_RUN = create();

    private final String path;
    private final Path archive;

    private ClassDataArchive(String path, Path archive) {
        this.path = path;
        this.archive = archive;
    }

    private static ClassDataArchive create() {
        try {
            Path folder = TempDirectories.temporary("synap-classes");
            List<String> path = new ArrayList<>();
            for (String each : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
                Path classes = Path.of(each);
                path.add(
                        Files.isDirectory(classes)
                                ? jar(classes, folder, path.size()).toString()
                                : each);
            }
            ClassDataArchive created =
                    new ClassDataArchive(String.join(File.pathSeparator, path), folder.resolve("classes.jsa"));
            // The JVM writes the archive at its end.
            ServerProcess.start(List.of(), created.options("ArchiveClassesAtExit"), folder.resolve("data"))
                    .stop();
            return created;
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private static Path jar(Path classes, Path folder, int number) throws IOException {
        Path jar = folder.resolve(number + ".jar");
        try (OutputStream out = Files.newOutputStream(jar);
                ZipOutputStream entries = new ZipOutputStream(out);
                Stream<Path> files = Files.walk(classes)) {
            entries.setLevel(1);
            for (Path each : files.filter(Files::isRegularFile).toList()) {
                entries.putNextEntry(new ZipEntry(classes.relativize(each).toString()));
                Files.copy(each, entries);
            }
        }
        return jar;
    }

    /** The options of a JVM that uses them. */
    List<String> options() {
        return options("SharedArchiveFile");
    }

    private List<String> options(String use) {
        return List.of("-XX:" + use + "=" + archive, "-cp", path);
    }
}
