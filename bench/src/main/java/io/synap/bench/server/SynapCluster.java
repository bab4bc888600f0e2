package io.synap.bench.server;

import io.synap.bench.system.Children;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Starts a Raft cluster of Synap servers. The load goes to their leader. Thread-safe. */
public final class SynapCluster implements ServerSource {
    private final Children children;
    private final Path home;
    private final List<String> settings;
    private final int members;

    public SynapCluster(Children children, Path home, List<String> settings, int members) {
        this.children = children;
        this.home = home;
        this.settings = List.copyOf(settings);
        this.members = members;
    }

    @Override
    public String name() {
        return SynapSource.NAME;
    }

    @Override
    public BenchServer launch(LaunchOptions options) throws IOException, InterruptedException {
        List<BenchServer> servers = new ArrayList<>();
        for (SynapNode node : new SynapSource(children, home, settings).nodes(options, "n", members)) {
            servers.add(node.launch());
        }
        return Leader.among(servers, SynapNode::leads);
    }

    /** Each member compiles the same code, and they share the cores. */
    @Override
    public Duration warmUp() {
        return Duration.ofMinutes(2);
    }
}
