package io.synap.bench.server;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/** Launches a cluster of another Synap build as a peer. Its folder name serves as its version. Thread-safe. */
public record BaselineClusterLauncher(SynapClusterLauncher cluster) implements BenchServerProvider {
    public static final String NAME = "baseline build";

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String version() {
        Path home = cluster.home();
        return NAME + " " + home.getName(home.getNameCount() - (home.endsWith("bin") ? 2 : 1));
    }

    @Override
    public Duration warmUp() {
        return cluster.warmUp();
    }

    @Override
    public BenchServer launch(ServerLaunchOptions options) throws IOException, InterruptedException {
        return cluster.launch(options);
    }
}
