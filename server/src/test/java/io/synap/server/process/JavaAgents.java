package io.synap.server.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Stream;

/** The Java agents of servers in processes of their own. Each is given the data folder. No state. */
public final class JavaAgents {
    private JavaAgents() {}

    /** Adds an agent to all servers that start with a data folder from here on. */
    public static void add(Class<?> agent, Path data) throws IOException {
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
        manifest.getMainAttributes().putValue("Premain-Class", agent.getName());
        Path jar = Files.createDirectories(folder(data)).resolve(agent.getSimpleName() + ".jar");
        new JarOutputStream(Files.newOutputStream(jar), manifest).close();
    }

    /** The options of the JVM of a server with this data folder. */
    public static List<String> options(Path data) throws IOException {
        if (!Files.exists(folder(data))) {
            return List.of();
        }
        try (Stream<Path> jars = Files.list(folder(data))) {
            return jars.map(jar -> "-javaagent:" + jar + "=" + data).toList();
        }
    }

    private static Path folder(Path data) {
        return data.resolveSibling(data.getFileName() + ".agents");
    }
}
