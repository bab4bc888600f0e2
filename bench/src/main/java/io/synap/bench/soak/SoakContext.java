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
    /** Longer than an election or a restart, so that the Java client repeats its writes across a kill. */
    static final Duration DEADLINE = Duration.ofSeconds(20);

    /** The nodes take turns. */
    RestartableSynapNode node(long turn) {
        return nodes.get(Math.floorMod(turn, nodes.size()));
    }

    /** The addresses of all nodes, beginning with this one. */
    List<String> endpoints(long turn) {
        return IntStream.range(0, nodes.size())
                .mapToObj(i -> "127.0.0.1:" + node(turn + i).httpPort())
                .toList();
    }

    SynapClient connect(long turn) {
        return connect(endpoints(turn));
    }

    /** A client that waits for its node while that is down. */
    SynapClient connectOnlyTo(long turn) {
        return connect(endpoints(turn).subList(0, 1));
    }

    static SynapClient connect(List<String> endpoints) {
        ClientOptions options =
                new ClientOptions().deadline(DEADLINE).backoff(Duration.ofMillis(50), Duration.ofMillis(500));
        for (String endpoint : endpoints) {
            options = options.endpoint(endpoint);
        }
        return SynapClient.connect(options);
    }

    /** For writes that the server stores. */
    AckedWriteVerifier verifier(String name) {
        return verifier(name, plan.syncsWrites() ? AckedWriteVerifier.LossExemption.NONE : outages::unsynced);
    }

    AckedWriteVerifier verifier(String name, AckedWriteVerifier.LossExemption exemption) {
        return new AckedWriteVerifier(name, plan.seed(), exemption, findings);
    }
}
