package io.synap.bench.harness;

import io.synap.bench.server.BenchServer;
import io.synap.bench.system.ChildProcessRegistry;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The servers of one row; Synap is the first. Closing stops them and deletes their data. Confined to the measuring
 * thread.
 */
public final class ServersUnderTest implements AutoCloseable {
    private final ChildProcessRegistry children;
    private final List<BenchServer> servers = new ArrayList<>();
    private final List<Path> folders = new ArrayList<>();

    ServersUnderTest(ChildProcessRegistry children) {
        this.children = children;
    }

    void add(BenchServer server, Path folder) {
        servers.add(server);
        folders.add(folder);
    }

    public List<BenchServer> all() {
        return List.copyOf(servers);
    }

    public BenchServer ours() {
        return servers.getFirst();
    }

    @Override
    public void close() {
        servers.forEach(BenchServer::close);
        folders.forEach(children::delete);
    }
}
