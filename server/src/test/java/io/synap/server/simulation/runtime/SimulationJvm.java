package io.synap.server.simulation.runtime;

import java.io.IOException;
import java.net.URI;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;

/** Builds the command line of a JVM in which a {@link Simulator} can run threads. No state. */
public final class SimulationJvm {
    private static final List<String> OPTIONS = List.of(
            "--add-opens=java.base/java.lang=ALL-UNNAMED",
            "--add-opens=java.base/jdk.internal.vm=ALL-UNNAMED",
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            "-XX:+UnlockDiagnosticVMOptions",
            "-XX:+UnlockExperimentalVMOptions",
            "-XX:-BytecodeVerificationRemote",
            // All identity hash codes are equal, so that no iteration order depends on them.
            "-XX:hashCode=2",
            // The compiler allows this intrinsic only in the JDK's own scheduler.
            "-XX:DisableIntrinsic=_setCurrentThread",
            // Compiled code would throw exceptions without a message, and so change the trace.
            "-XX:-OmitStackTraceInFastThrow",
            // The server derives limits from these, so they must not depend on the machine.
            "-XX:ActiveProcessorCount=2",
            "-Xms2g",
            "-Xmx2g",
            "-Xmn1g",
            // At this limit, an allocation would sleep until the garbage collector has freed the buffers of earlier
            // runs.
            "-XX:MaxDirectMemorySize=64g",
            "-XX:+UseSerialGC",
            "-XX:MetaspaceSize=256m",
            "-XX:ReservedCodeCacheSize=240m",
            "-XX:+IgnoreUnrecognizedVMOptions",
            "-XX:+UseTransparentHugePages",
            "-Xlog:pagesize=off",
            "-ea:io.synap...");

    private SimulationJvm() {}

    /** Writes the agent's jar into the directory, and returns the command up to the main class, with this JVM's class path. */
    public static List<String> command(Path directory) throws IOException {
        Path agent = directory.resolve("simulation-agent.jar");
        writeAgent(agent);
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(OPTIONS);
        command.addAll(List.of(
                "-Xbootclasspath/a:" + agent, "-javaagent:" + agent, "-cp", System.getProperty("java.class.path")));
        return command;
    }

    private static void writeAgent(Path jar) throws IOException {
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().putValue("Manifest-Version", "1.0");
        manifest.getMainAttributes().putValue("Premain-Class", SimulationAgent.class.getName());
        manifest.getMainAttributes().putValue("Can-Retransform-Classes", "true");
        Path ownClass = Path.of(URI.create(String.valueOf(SimulationJvm.class.getResource("SimulationJvm.class"))));
        try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar), manifest);
                DirectoryStream<Path> classes = Files.newDirectoryStream(ownClass.getParent(), "*.class")) {
            for (Path file : classes) {
                out.putNextEntry(new JarEntry(
                        SimulationJvm.class.getPackageName().replace('.', '/') + "/" + file.getFileName()));
                Files.copy(file, out);
            }
        }
    }
}
