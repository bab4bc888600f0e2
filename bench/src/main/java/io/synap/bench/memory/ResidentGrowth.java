package io.synap.bench.memory;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.ChildProcessRegistry;
import io.synap.bench.system.Jcmd;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The growth of the servers' resident memory since they were empty. Confined to the measuring thread. */
final class ResidentGrowth {
    /** The servers get this long to finish background work, and to return freed memory. */
    private static final Duration SETTLE_TIME = Duration.ofSeconds(3);

    private final ChildProcessRegistry children;
    private final long synapPid;
    private final Map<BenchServer, Long> emptyKib = new LinkedHashMap<>();

    /** @param servers Synap, and then its peers */
    ResidentGrowth(BenchmarkEnvironment env, List<BenchServer> servers) throws IOException, InterruptedException {
        children = env.children();
        synapPid = servers.getFirst().pid();
        settle();
        for (BenchServer server : servers) {
            emptyKib.put(server, server.residentKib());
        }
        WithoutHugePages.noteMode(env, synapPid);
    }

    /** Returns the growth in bytes, by server name. */
    Map<String, Double> measure() throws IOException, InterruptedException {
        settle();
        Map<String, Double> growth = new LinkedHashMap<>();
        for (Map.Entry<BenchServer, Long> empty : emptyKib.entrySet()) {
            growth.put(empty.getKey().name(), (empty.getKey().residentKib() - empty.getValue()) * 1024.0);
        }
        return growth;
    }

    /** Synap trims the C library's heap every 15 seconds. A reading must not depend on when that last happened. */
    private void settle() throws IOException, InterruptedException {
        Thread.sleep(SETTLE_TIME);
        var _ = Jcmd.run(children, synapPid, "System.trim_native_heap");
    }
}
