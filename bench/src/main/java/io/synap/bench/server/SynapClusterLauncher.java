package io.synap.bench.server;

import io.synap.bench.system.ChildProcessRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Starts a Raft cluster of Synap servers. The load goes to their leader. Thread-safe. */
public record SynapClusterLauncher(ChildProcessRegistry children, Path home, List<String> settings, int members)
        implements BenchServerProvider {
    @Override
    public String name() {
        return SynapLauncher.NAME;
    }

    @Override
    public BenchServer launch(ServerLaunchOptions options) throws IOException, InterruptedException {
        List<RestartableSynapNode> nodes = new SynapLauncher(children, home, settings).nodes(options, "n", members);
        RestartableSynapNode.start(nodes);
        RestartableSynapNode leader = RestartableSynapNode.leader(nodes);
        nodes.stream()
                .filter(node -> !node.equals(leader))
                .forEach(node -> leader.server().closedWith(node.server()));
        return leader.server();
    }

    /** Each member compiles the same code, and they share the cores. */
    @Override
    public Duration warmUp() {
        return Duration.ofMinutes(2);
    }
}
