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
        List<RestartableSynapNode> nodes =
                new SynapLauncher(children, home, settings).createNodes(options, "n", members);
        RestartableSynapNode.start(nodes);
        RestartableSynapNode leader = RestartableSynapNode.awaitLeader(nodes);
        nodes.stream()
                .filter(node -> !node.equals(leader))
                .forEach(node -> leader.server().addCompanion(node.server()));
        return leader.server();
    }

    /** The warm-up is long, because every member JIT-compiles the same code on shared cores. */
    @Override
    public Duration warmUp() {
        return Duration.ofMinutes(2);
    }
}
