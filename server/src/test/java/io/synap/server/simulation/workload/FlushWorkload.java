package io.synap.server.simulation.workload;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes keys in several shards, and flushes all shard groups. A confirmed flush must have deleted every key, and one that was
 * refused as not executed none. No other workload may use keys. Confined to simulated threads.
 */
final class FlushWorkload implements Workload {
    private static final Command FLUSH = Command.of(Command.Retry.NEVER, "", "kv.flushall", "", JsonNode::toString);

    private final WorkloadContext context;

    /** Whether a flush with an unknown outcome can still delete keys. */
    private boolean hasUnresolvedFlush;

    FlushWorkload(WorkloadContext context) {
        this.context = context;
    }

    @Override
    public void start() {
        // Without retries, no duplicate of a confirmed write can arrive after the flush.
        ClusterClient client =
                new ClusterClient(context, "flush").overJson().patient().retries(0);
        context.repeat(client.name, 500, () -> step(client));
    }

    private void step(ClusterClient client) throws InterruptedException {
        List<String> keys = new ArrayList<>();
        for (String tag : context.hashTags) {
            String key = tag + "flushed" + context.nextId();
            if (client.call(KeyOperation.set(key, "1").command()).succeeded()) {
                keys.add(key);
            }
        }
        Request flush = client.call(FLUSH);
        context.count(this + " " + flush.outcome);
        hasUnresolvedFlush |= flush.outcome == Request.Outcome.UNKNOWN;
        if (!flush.succeeded() && hasUnresolvedFlush) {
            return;
        }
        for (String key : keys) {
            boolean exists = client.callUntilSuccess(KeyOperation.get(key).command()).value != null;
            if (exists == flush.succeeded()) {
                throw new AssertionError("the key " + key + (exists ? " exists" : " is gone") + " after " + flush);
            }
        }
    }

    @Override
    public String toString() {
        return "flushes";
    }
}
