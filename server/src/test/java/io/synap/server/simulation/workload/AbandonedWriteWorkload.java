package io.synap.server.simulation.workload;

import java.util.List;

/**
 * Checks that a leader refuses a ticket that arrives after the end of its member session. Confined to simulated threads.
 *
 * <p>Over HTTP each forwarded request has its own ticket. So each member has an HTTP client that only writes, and that
 * waits until the member gives up. The {@link KeyPool} reads the key when the session must have ended, and again at the
 * end of the run.
 */
final class AbandonedWriteWorkload implements Workload {
    private final WorkloadContext context;
    private final KeyPool pool;

    AbandonedWriteWorkload(WorkloadContext context) {
        this.context = context;
        pool = new KeyPool(context, () -> List.of(context.newName("fenced")), KeyOperation::get);
    }

    @Override
    public void start() {
        pool.start();
        int members = context.members().size();
        for (int i = 0; i < members; i++) {
            int index = i;
            ClusterClient writer = new ClusterClient(context, "incrementer")
                    .over(ClusterClient.Transport.HTTP)
                    .pinnedTo(i)
                    .patient()
                    .numbered(false)
                    .retries(0);
            context.repeat(writer.name, 60 * members, () -> increment(writer, index));
        }
    }

    private void increment(ClusterClient writer, int index) throws InterruptedException {
        KeyHistory history = pool.get(index);
        Request write = pool.execute(writer, history, List.of(KeyOperation.increment(history.keys.getFirst())));
        if (write.outcome == Request.Outcome.UNKNOWN) {
            // A second unknown increment could explain the late effect of this one.
            pool.retire(index);
        }
    }

    @Override
    public void verify() throws InterruptedException {
        pool.verify();
    }

    @Override
    public String toString() {
        return "abandoned writes";
    }
}
