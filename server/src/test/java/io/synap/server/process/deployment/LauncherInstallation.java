package io.synap.server.process.deployment;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The launcher {@code synap} with the classes that are tested. Stateless. */
final class LauncherInstallation {
    private LauncherInstallation() {}

    /** Makes the folder with the launcher in it, and returns it. */
    static Path in(Path folder) throws IOException {
        Files.createDirectories(folder);
        Files.copy(Path.of("..", "synap"), folder.resolve("synap"));
        for (String module : List.of("server", "bench")) {
            Files.createDirectories(folder.resolve(module).resolve("target/lib"));
            jar(folder.resolve(module).resolve("target/synap-" + module + ".jar"));
        }
        return folder;
    }

    /** Makes the folder as a package installs it, with the launcher in {@code bin}, and returns it. */
    static Path packaged(Path folder) throws IOException {
        Files.createDirectories(folder.resolve("lib"));
        Files.copy(
                Path.of("..", "synap"),
                Files.createDirectories(folder.resolve("bin")).resolve("synap"));
        jar(folder.resolve("synap-server.jar"));
        return folder;
    }

    /** A jar that has nothing but the way to the classes of the tests. */
    private static void jar(Path file) throws IOException {
        Manifest manifest = new Manifest();
        Attributes attributes = manifest.getMainAttributes();
        attributes.put(Attributes.Name.MANIFEST_VERSION, "1.0");
        attributes.put(
                Attributes.Name.CLASS_PATH,
                Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                        .map(each -> Path.of(each).toUri().toString())
                        .collect(Collectors.joining(" ")));
        try (JarOutputStream jar = new JarOutputStream(Files.newOutputStream(file), manifest)) {
            jar.finish();
        }
    }
}
