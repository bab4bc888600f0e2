package io.synap.server.simulation.recovery;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.error.ErrorCode;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntSupplier;

/**
 * Checks the message ids and the receipts of a queue. Confined to one simulated thread at a time. It never acknowledges
 * some messages, so the lost state and the recovered one both deliver them.
 */
final class QueueClient implements NumberClient {
    private static final int UNACKNOWLEDGED_ONE_IN = 3;

    private final String queue;
    private final String queueField;
    private final NumberSeries messageIds;
    private final IntSupplier lossCount;

    /** For each receipt, the number of losses before its delivery. */
    private final Map<String, Integer> receipts = new HashMap<>();

    QueueClient(String queue, IntSupplier lossCount) {
        this.lossCount = lossCount;
        this.queue = queue;
        queueField = "'queue':'" + queue + "'";
        messageIds = new NumberSeries("the message id of " + queue);
    }

    @Override
    public void write(CommandConnection connection) throws IOException {
        String message = queueField + ",'payload':'m'";
        Optional<JsonNode> published = connection.callUnless(ErrorCode.QUEUE_NOT_FOUND, "queue.publish", message);
        if (published.isEmpty()) {
            var _ = connection.call(
                    "queue.create", queueField + ",'max_deliveries':65535,'backoff_min_ms':0,'lease_ms':1000");
            published = Optional.of(connection.call("queue.publish", message));
        }
        messageIds.requireHigher(
                Long.parseLong(published.get().required("message_id").asText()));
    }

    @Override
    public void consume(CommandConnection connection, boolean all) throws IOException {
        int losses = lossCount.getAsInt();
        JsonNode received = connection.call("queue.receive", queueField + ",'max':20,'consumer':'worker'");
        for (JsonNode message : received.findParents("receipt")) {
            String receipt = message.required("receipt").asText();
            Integer earlier = receipts.put(receipt, losses);
            // A receipt of one recovered state may match that of a later one, with a chance of 1 in 2,046.
            if (earlier != null && (earlier == 0 || earlier == losses)) {
                throw new AssertionError("the receipt of " + queue + " repeats " + receipt);
            }
            if (message.required("message_id").asLong() % UNACKNOWLEDGED_ONE_IN != 1) {
                var _ = connection.call("queue.ack", queueField + ",'receipt':'" + receipt + "'");
            }
        }
    }
}
