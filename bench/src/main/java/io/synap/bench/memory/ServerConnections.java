package io.synap.bench.memory;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.server.BenchServer;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** One connection to each server, in the order of the servers. Confined to one thread. */
record ServerConnections(List<BenchRespClient> all) implements Closeable {
    static ServerConnections open(List<BenchServer> servers) throws IOException {
        List<BenchRespClient> all = new ArrayList<>();
        for (BenchServer server : servers) {
            all.add(server.connect());
        }
        return new ServerConnections(all);
    }

    @Override
    public void close() throws IOException {
        for (BenchRespClient connection : all) {
            connection.close();
        }
    }
}
