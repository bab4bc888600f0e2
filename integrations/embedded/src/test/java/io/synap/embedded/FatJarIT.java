package io.synap.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.SynapClient;
import io.synap.protocol.error.ErrorCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.ZipEntry;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the artifact inside a Spring Boot jar that has Netty 4.1, an old Jackson and no SLF4J. */
final class FatJarIT {
    private static final Path LIBRARIES = Path.of("target/application").toAbsolutePath();

    @Test
    void serverRunsBesideOtherLibraryVersionsAndLeavesTheApplicationAlone(@TempDir Path folder, @TempDir Path temporary)
            throws Exception {
        writeFatJar(folder.resolve("application.jar"));
        Files.writeString(folder.resolve("config.yml"), "application: its own file");
        Files.writeString(folder.resolve("log.xml"), "not for the server's Logback");
        Path output = folder.resolve("output");

        Process application = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "--enable-native-access=ALL-UNNAMED",
                        "-Djava.io.tmpdir=" + temporary,
                        "-Dlogback.configurationFile=log.xml",
                        "-Djava.util.logging.SimpleFormatter.format=logged by %3$s: %5$s%n",
                        "-jar",
                        "application.jar")
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(application.waitFor(2, TimeUnit.MINUTES))
                    .as("the JVM ends by itself")
                    .isTrue();
        } finally {
            application.destroyForcibly();
        }

        assertThat(Files.readString(output))
                .contains(
                        "netty 4.1.",
                        "lua 42",
                        "metrics true",
                        "logged by io.synap.",
                        "changed properties []",
                        "exception handler null")
                .doesNotContain("logback", "SLF4J");
        assertThat(application.exitValue()).isZero();
        assertThat(temporary).isEmptyDirectory();
    }

    private static void writeFatJar(Path file) throws Exception {
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().putValue("Manifest-Version", "1.0");
        manifest.getMainAttributes().putValue("Main-Class", "org.springframework.boot.loader.launch.JarLauncher");
        manifest.getMainAttributes().putValue("Start-Class", ApplicationMain.class.getName());
        try (JarOutputStream jar = new JarOutputStream(Files.newOutputStream(file), manifest);
                Stream<Path> libraries = Files.list(LIBRARIES);
                JarFile loader =
                        new JarFile(LIBRARIES.resolve("spring-boot-loader.jar").toFile())) {
            for (JarEntry entry : Collections.list(loader.entries())) {
                if (!entry.getName().equals(JarFile.MANIFEST_NAME)) {
                    store(jar, entry.getName(), loader.getInputStream(entry).readAllBytes());
                }
            }
            String main = "io/synap/embedded/ApplicationMain.class";
            store(jar, "BOOT-INF/classes/", new byte[0]);
            store(jar, "BOOT-INF/classes/" + main, Files.readAllBytes(Path.of("target/test-classes", main)));
            List<Path> nested = new ArrayList<>(libraries.toList());
            for (Class<?> type : List.of(EmbeddedSynap.class, SynapClient.class, ErrorCode.class)) {
                nested.add(Path.of(
                        type.getProtectionDomain().getCodeSource().getLocation().toURI()));
            }
            for (Path library : nested) {
                store(jar, "BOOT-INF/lib/" + library.getFileName(), Files.readAllBytes(library));
            }
        }
    }

    private static void store(JarOutputStream jar, String name, byte[] content) throws IOException {
        CRC32 checksum = new CRC32();
        checksum.update(content);
        ZipEntry entry = new ZipEntry(name);
        entry.setMethod(ZipEntry.STORED);
        entry.setSize(content.length);
        entry.setCrc(checksum.getValue());
        jar.putNextEntry(entry);
        jar.write(content);
    }
}
