package io.synap.bench.server;

import io.synap.bench.load.RespClient;
import io.synap.bench.system.Children;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Several Synap servers that agree on every write. The load goes to their leader. Thread-safe. */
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
        List<String> nodes = new ArrayList<>();
        for (int i = 0; i < members; i++) {
            nodes.add("n" + i + "@127.0.0.1:" + FreePort.find());
        }
        List<BenchServer> servers = new ArrayList<>();
        for (int i = 0; i < members; i++) {
            List<String> own = new ArrayList<>(settings);
            own.addAll(List.of(
                    "cluster.enabled=true",
                    "cluster.node=n" + i,
                    "cluster.nodes=[" + String.join(",", nodes) + "]",
                    "replication.port=0"));
            Path folder = Files.createDirectories(options.dataFolder().resolve("n" + i));
            servers.add(new SynapSource(children, home, own).launch(options.in(folder)));
        }
        return Leader.among(servers, each -> {
            try (RespClient client = each.connect()) {
                return "master".equals(client.info("replication").get("role"));
            }
        });
    }

    /** Each member compiles the same code, and they share the cores. */
    @Override
    public Duration warmUp() {
        return Duration.ofMinutes(2);
    }
}
