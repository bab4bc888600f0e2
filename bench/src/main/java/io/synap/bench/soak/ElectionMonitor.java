package io.synap.bench.soak;

import io.synap.client.SynapClient;
import io.synap.client.wire.Arguments;

/**
 * Polls the Raft term during a soak test, and records leader elections that no deliberate server kill explains. They
 * happen when the machine stalls. Confined to its runner's thread.
 */
final class ElectionMonitor implements SoakLoad {
    static final double STEPS_PER_SECOND = 0.5;

    private final SoakContext run;
    private final SynapClient client;
    private long term = -1;
    private long lastPollNanos;

    ElectionMonitor(SoakContext run, SynapClient client) {
        this.run = run;
        this.client = client;
    }

    @Override
    public void step() {
        long pollNanos = System.nanoTime();
        long currentTerm = client.command("cluster.status", Arguments.none())
                .toCompletableFuture()
                .join()
                .get("term")
                .integer();
        long now = System.nanoTime();
        if (term >= 0 && currentTerm > term && !run.outages().overlapsOutage(lastPollNanos, now)) {
            run.outages().recordElection(lastPollNanos, now);
            run.findings().note(SoakFindings.Kind.ELECTION, "an election without a kill, term " + currentTerm);
        }
        term = Math.max(term, currentTerm);
        lastPollNanos = pollNanos;
    }
}
