package io.synap.bench.soak;

import io.synap.client.SynapClient;
import io.synap.client.wire.Arguments;

/** Records the elections that no kill has caused, which a stalled machine does. Confined to its runner's thread. */
final class ElectionMonitor implements SoakLoad {
    static final double STEPS_PER_SECOND = 0.5;

    private final SoakContext run;
    private final SynapClient client;
    private long term = -1;
    private long askedNanos;

    ElectionMonitor(SoakContext run, SynapClient client) {
        this.run = run;
        this.client = client;
    }

    @Override
    public void step() {
        long asked = System.nanoTime();
        long current = client.command("cluster.status", Arguments.none())
                .toCompletableFuture()
                .join()
                .get("term")
                .integer();
        long now = System.nanoTime();
        if (term >= 0 && current > term && !run.outages().disturbed(askedNanos, now)) {
            run.outages().election(askedNanos, now);
            run.findings().note(SoakFindings.Kind.ELECTION, "an election without a kill, term " + current);
        }
        term = Math.max(term, current);
        askedNanos = asked;
    }
}
