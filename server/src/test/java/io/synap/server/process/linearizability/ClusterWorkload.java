package io.synap.server.process.linearizability;

import io.synap.server.Eventually;
import io.synap.server.process.ClusterProcesses;
import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.slf4j.LoggerFactory;

/** A client workload for a cluster, with its invariants. Thread-safe. */
interface ClusterWorkload {
    /** Sends requests to any member. */
    @FunctionalInterface
    interface Use {
        /** Returns whether the connection can be used again. */
        boolean use(RespClient member, Random random) throws IOException;
    }

    /** How many requests were answered. */
    int size();

    /**
     * The violations, when no client is left.
     *
     * @throws IOException if the member does not serve; the call can be repeated
     */
    List<String> verify(RespClient leader) throws IOException;

    /** The violations of all loads. A busy machine can cause an election at any time, so it continues with the next leader. */
    static List<String> verify(ClusterProcesses members, List<ClusterWorkload> loads) {
        List<String> violations = new ArrayList<>();
        for (ClusterWorkload each : loads) {
            Eventually.untilAskingRarely(() -> {
                try (RespClient client = members.connect(members.awaitLeader(), 0)) {
                    violations.addAll(each.verify(client));
                    return true;
                } catch (IOException e) {
                    LoggerFactory.getLogger(ClusterWorkload.class).info("the check is repeated: {}", e.toString());
                    return false;
                }
            });
        }
        return violations;
    }
}
