package io.synap.bench.soak;

import io.synap.bench.server.RestartableSynapNode;
import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

/** The soak clients' shared state. Thread-safe. */
record SoakContext(
        SoakPlan plan,
        List<RestartableSynapNode> nodes,
        SoakOutageWindows outages,
        SoakFindings findings,
        SoakLatencyRecorder latencies) {
    /**
     * The request deadline. It exceeds an election or a restart, so that the Java client retries writes across a kill.
     */
    static final Duration DEADLINE = Duration.ofSeconds(20);

    /** Returns the node at this index, modulo the number of nodes. */
    RestartableSynapNode node(long nodeIndex) {
        return nodes.get(Math.floorMod(nodeIndex, nodes.size()));
    }

    /** The addresses of all nodes, beginning with this one. */
    List<String> endpoints(long nodeIndex) {
        return IntStream.range(0, nodes.size())
                .mapToObj(i -> "127.0.0.1:" + node(nodeIndex + i).httpPort())
                .toList();
    }

    SynapClient connect(long nodeIndex) {
        return connect(endpoints(nodeIndex));
    }

    /** Connects a client that is pinned to one node and never fails over. */
    SynapClient connectOnlyTo(long nodeIndex) {
        return connect(endpoints(nodeIndex).subList(0, 1));
    }

    static SynapClient connect(List<String> endpoints) {
        ClientOptions options =
                new ClientOptions().deadline(DEADLINE).backoff(Duration.ofMillis(50), Duration.ofMillis(500));
        for (String endpoint : endpoints) {
            options = options.endpoint(endpoint);
        }
        return SynapClient.connect(options);
    }

    /** Creates a verifier for persisted writes. Without fsync, it excuses writes made around a kill. */
    AckedWriteVerifier verifier(String name) {
        return verifier(name, plan.syncsWrites() ? AckedWriteVerifier.LossExemption.NONE : outages::mayBeUnsynced);
    }

    AckedWriteVerifier verifier(String name, AckedWriteVerifier.LossExemption exemption) {
        return new AckedWriteVerifier(name, plan.seed(), exemption, findings);
    }
}
