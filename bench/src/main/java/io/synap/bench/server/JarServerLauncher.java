package io.synap.bench.server;

import io.synap.bench.system.ChildProcessRegistry;
import io.synap.bench.system.ExecutableFinder;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Starts a server from a folder of jars. If the folder is missing, Maven downloads the jars listed in the POM resource
 * {@code NAME.xml}, so the build does not depend on them. Thread-safe.
 */
abstract class JarServerLauncher implements BenchServerProvider {
    static final String NEEDS = "Maven (mvn)";

    private static final String COPY_DEPENDENCIES_GOAL =
            "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies";
    private static final Duration RESOLVE_TIMEOUT = Duration.ofMinutes(10);

    final ChildProcessRegistry children;
    private final String name;
    private final Path folder;
    private final String jarPrefix;

    /**
     * Creates the launcher.
     *
     * @param artifact the artifact whose version is reported as the server's version
     */
    JarServerLauncher(ChildProcessRegistry children, String name, Path folder, String artifact) {
        this.children = children;
        this.name = name;
        this.folder = folder;
        this.jarPrefix = artifact + '-';
    }

    /**
     * Returns the jar folder in the checkout, if it exists or Maven is installed. Its name includes a hash of the POM.
     */
    static Optional<Path> find(String name) {
        return SynapHome.find()
                .map(home -> home.resolve("bench/target/peers/%s-%08x"
                        .formatted(name, resource(name + ".xml").hashCode())))
                .filter(folder -> Files.isDirectory(folder) || ExecutableFinder.isInstalled("mvn"));
    }

    static String resource(String file) {
        try (InputStream in = Objects.requireNonNull(JarServerLauncher.class.getResourceAsStream(file), file)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public Duration warmUp() {
        return Duration.ofSeconds(12);
    }

    /** Resolves the jars if they are missing. */
    @Override
    public String version() throws IOException, InterruptedException {
        if (!Files.exists(folder)) {
            downloadJars();
        }
        if (!Files.isDirectory(folder)) {
            throw new MeasurementException(name + " needs the folder of its jars, but " + folder + " is a file");
        }
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(file -> file.matches("\\Q" + jarPrefix + "\\E\\d.*\\.jar"))
                    .map(file -> BenchServerProvider.title(name)
                            + ' '
                            + file.substring(jarPrefix.length(), file.lastIndexOf('.')))
                    .findFirst()
                    .orElseThrow(() -> new MeasurementException(folder + " has no " + jarPrefix + "VERSION.jar"));
        }
    }

    @Override
    public List<Path> jars() throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.sorted().toList();
        }
    }

    /** A command for the JVM that runs the benchmarks, with G1 as the collector. */
    ProcessBuilder javaCommand(List<String> javaOptions, String... mainAndArguments)
            throws IOException, InterruptedException {
        // Downloads the jars if they are missing.
        var _ = version();
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseG1GC",
                "-XX:+ExitOnOutOfMemoryError",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-Djava.net.preferIPv4Stack=true"));
        command.addAll(javaOptions);
        command.addAll(List.of("-cp", folder + "/*"));
        command.addAll(List.of(mainAndArguments));
        return new ProcessBuilder(command);
    }

    /**
     * Downloads the jars and renames the folder atomically, so that Ctrl-C or a concurrent run cannot leave it
     * incomplete.
     */
    private void downloadJars() throws IOException, InterruptedException {
        Path work = Files.createTempDirectory(Files.createDirectories(folder.resolveSibling("")), "partial-");
        try {
            Path pom = Files.writeString(work.resolve("pom.xml"), resource(name + ".xml"));
            Path jars = work.resolve("jars");
            var _ = children.start(new ProcessBuilder(
                            "mvn",
                            "-B",
                            "-q",
                            "-f",
                            pom.toString(),
                            COPY_DEPENDENCIES_GOAL,
                            "-DincludeScope=runtime",
                            "-DoutputDirectory=" + jars))
                    .awaitSuccess("Maven, which resolves the jars of " + name + ",", RESOLVE_TIMEOUT);
            if (!Files.exists(folder)) {
                Files.move(jars, folder, StandardCopyOption.ATOMIC_MOVE);
            }
        } finally {
            children.delete(work);
        }
    }
}
