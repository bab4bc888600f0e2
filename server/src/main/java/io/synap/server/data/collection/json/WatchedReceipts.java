package io.synap.server.data.collection.json;

import io.synap.engine.queue.Queue;
import io.synap.engine.queue.QueueMessageBlock;
import io.synap.engine.queue.QueueMessageState;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.queue.DeliveryReceiptParser;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The deliveries that must still be leased when a transaction starts. Immutable. */
record WatchedReceipts(Map<String, List<Receipt>> byQueue) {
    static final WatchedReceipts NONE = new WatchedReceipts(Map.of());

    /** @param delivery the delivery number; 0 for the current one */
    record Receipt(long messageId, int delivery) {
        private boolean isValidIn(Queue queue) {
            long message = queue.find(messageId);
            return message != 0
                    && QueueMessageBlock.state(message) == QueueMessageState.LEASED
                    && (delivery == 0 || delivery == QueueMessageBlock.deliveryNumber(message));
        }
    }

    /** Reads the argument {@code watch_receipts}, and requires READ on its queues. */
    static WatchedReceipts of(CommandCall call, int countMax, NativeByteString scratch) {
        JsonObjectReader queues = call.payload().object(TransactionDescriptors.WATCH_RECEIPTS);
        DeliveryReceiptParser parser = new DeliveryReceiptParser();
        Map<String, List<Receipt>> byQueue = new LinkedHashMap<>();
        int count = 0;
        for (String queue : queues.names()) {
            call.identity().permissions().require(PermissionDomain.QUEUE, Permission.READ, scratch.set(queue));
            List<Receipt> receipts = queues.texts(queue, countMax).stream()
                    .map(text -> parser.parse(scratch.set(text)))
                    .map(parsed -> new Receipt(parsed.id(), parsed.delivery()))
                    .toList();
            count += Math.max(1, receipts.size());
            if (count > countMax) {
                throw JsonObjectReader.invalid("field 'watch_receipts' holds more than " + countMax + " elements");
            }
            byQueue.put(queue, receipts);
        }
        return new WatchedReceipts(byQueue);
    }

    List<byte[]> queueNames() {
        return byQueue.keySet().stream()
                .map(name -> name.getBytes(StandardCharsets.UTF_8))
                .toList();
    }

    /** The caller's shard transaction must hold the shards of the queues. */
    boolean areValid(ShardAccessor accessor, NativeByteString scratch) {
        for (Map.Entry<String, List<Receipt>> watched : byQueue.entrySet()) {
            scratch.set(watched.getKey());
            try {
                Queue queue = accessor.open(scratch.address(), scratch.length())
                        .queues()
                        .find(scratch.address(), scratch.length());
                if (queue == null || !watched.getValue().stream().allMatch(receipt -> receipt.isValidIn(queue))) {
                    return false;
                }
            } finally {
                accessor.close();
            }
        }
        return true;
    }
}
