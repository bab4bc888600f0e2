package io.synap.bench.server;

import io.synap.bench.system.ChildProcessRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Infinispan's RESP endpoint with a local cache in memory. Its jars have no main class, so the JVM runs one from a
 * source file. Thread-safe.
 */
final class InfinispanLauncher extends JarServerLauncher {
    static final String NAME = "infinispan";

    private static final String MAIN = "InfinispanMain.java";

    InfinispanLauncher(ChildProcessRegistry children, Path folder) {
        super(children, NAME, folder, "infinispan-server-resp");
    }

    @Override
    public BenchServer launch(ServerLaunchOptions options) throws IOException, InterruptedException {
        int port = FreePort.find();
        Path main = Files.writeString(options.dataFolder().resolve(MAIN), resource(MAIN + ".txt"));
        List<String> javaOptions = new ArrayList<>(List.of("-Xmx2g"));
        javaOptions.addAll(options.javaOptions());
        ProcessBuilder command = javaCommand(javaOptions, main.toString(), Integer.toString(port));
        return BenchServer.withHandshake(NAME, port, children.start(command), ReadinessHandshake.RESP);
    }
}
