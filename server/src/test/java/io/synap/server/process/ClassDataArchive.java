package io.synap.server.process;

import io.synap.server.Eventually;
import io.synap.server.TempDirectories;
import io.synap.server.TestPorts;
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
 * The classes of this test run for servers in processes of their own, with an archive of those that a cluster member needs. It halves
 * the time to start. A JVM can only use such an archive if all classes are in jars.
 */
public final class ClassDataArchive {
    public static final ClassDataArchive OF_THIS_RUN = create();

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
            leadCluster(created.options("ArchiveClassesAtExit"), folder.resolve("data"));
            return created;
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    /** Most of these servers are members, which also load Ratis and gRPC. */
    private static void leadCluster(List<String> options, Path data) {
        String nodes = "cluster.nodes=[n1@127.0.0.1:" + TestPorts.free() + "]";
        try (ServerProcess member = ServerProcess.start(List.of(), options, data, "cluster.enabled=true", nodes)) {
            // The first commit of a leader raises the feature level.
            Eventually.untilAskingRarely(() -> Files.exists(data.resolve("FEATURE_LEVEL")));
            member.stop();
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
    public List<String> options() {
        return options("SharedArchiveFile");
    }

    private List<String> options(String use) {
        return List.of("-XX:" + use + "=" + archive, "-cp", path);
    }
}
