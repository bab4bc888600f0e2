package io.synap.bench.server;

import io.synap.bench.system.ChildProcessRegistry;
import io.synap.bench.system.MeasurementException;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A bare Vert.x handler for HTTP and WebSocket, on the Vert.x and Netty of this checkout's server. Thread-safe. */
public record BareVertxLauncher(ChildProcessRegistry children) implements BenchServerProvider {
    private static final String NAME = "bare-vertx";
    private static final String MAIN = "BareVertxMain";
    private static final Duration COMPILE_TIMEOUT = Duration.ofMinutes(2);

    /** The JVM options that the {@code synap} launcher uses on a small machine. */
    private static final List<String> JAVA_OPTIONS = List.of(
            "-Xms64m",
            "-Xmx256m",
            "-XX:+UseSerialGC",
            "-XX:+UseCompactObjectHeaders",
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow");

    @Override
    public String name() {
        return NAME;
    }

    /** The source is compiled by another process, because javac would pollute the type profiles of the JDK's classes. */
    @Override
    public BenchServer launch(ServerLaunchOptions options) throws IOException, InterruptedException {
        Path folder = options.dataFolder();
        Path source = Files.writeString(folder.resolve(MAIN + ".java"), JarServerLauncher.resource(MAIN + ".java.txt"));
        String classPath = folder + File.pathSeparator + libraries();
        var _ = children.start(new ProcessBuilder(tool("javac"), "-proc:none", "-cp", classPath, source.toString()))
                .awaitSuccess("javac", COMPILE_TIMEOUT);
        int port = FreePort.find();
        List<String> command = new ArrayList<>(List.of(tool("java")));
        command.addAll(JAVA_OPTIONS);
        command.addAll(options.javaOptions());
        command.addAll(List.of("-cp", classPath, MAIN, Integer.toString(port)));
        return BenchServer.http(NAME, port, children.start(new ProcessBuilder(command)));
    }

    private static String tool(String name) {
        return Path.of(System.getProperty("java.home"), "bin", name).toString();
    }

    private static String libraries() throws IOException {
        Path home = SynapHome.find().orElseThrow(() -> new MeasurementException(NAME + " needs a built checkout"));
        try (Stream<Path> jars = Files.list(home.resolve("server/target/lib"))) {
            return jars.filter(jar -> jar.getFileName().toString().matches("(netty|vertx-core|jackson-core)-.*"))
                    .map(Path::toString)
                    .sorted()
                    .collect(Collectors.joining(File.pathSeparator));
        }
    }
}
