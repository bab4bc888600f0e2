package io.synap.server.process;

import io.synap.server.Eventually;
import io.synap.server.TempDirectories;
import io.synap.server.TestPorts;
import java.io.BufferedOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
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

    /** The test JVMs share the archive. The first one builds it, unless it exists for the same classes. */
    private static ClassDataArchive create() {
        Path folder = Path.of("target", "class-data").toAbsolutePath();
        List<Path> entries = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .map(Path::of)
                .toList();
        try (FileChannel lock = FileChannel.open(
                        folder.resolveSibling("class-data.lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                var _ = lock.lock()) {
            Path marker = folder.resolve(fingerprint(entries) + ".complete");
            boolean isCurrent = Files.exists(marker);
            if (!isCurrent && Files.exists(folder)) {
                TempDirectories.delete(folder);
            }
            Files.createDirectories(folder);
            List<String> path = new ArrayList<>();
            for (Path each : entries) {
                path.add((Files.isDirectory(each) ? jar(each, folder, path.size()) : each).toString());
            }
            ClassDataArchive created =
                    new ClassDataArchive(String.join(File.pathSeparator, path), folder.resolve("classes.jsa"));
            if (!isCurrent) {
                // The JVM writes the archive at its end.
                leadCluster(created.options("ArchiveClassesAtExit"), folder.resolve("data"));
                TempDirectories.delete(folder.resolve("data"));
                Files.createFile(marker);
            }
            return created;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Changes with the JDK, and with the name or the modification time of any file on the class path. */
    private static UUID fingerprint(List<Path> entries) throws IOException {
        StringBuilder text = new StringBuilder(System.getProperty("java.home") + Runtime.version());
        for (Path entry : entries.stream().filter(Files::exists).toList()) {
            try (Stream<Path> files = Files.walk(entry)) {
                files.forEach(file -> text.append(file).append(file.toFile().lastModified()));
            }
        }
        return UUID.nameUUIDFromBytes(text.toString().getBytes(StandardCharsets.UTF_8));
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
        if (Files.exists(jar)) {
            return jar;
        }
        try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(jar));
                ZipOutputStream entries = new ZipOutputStream(out);
                Stream<Path> files = Files.walk(classes)) {
            entries.setLevel(0);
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
