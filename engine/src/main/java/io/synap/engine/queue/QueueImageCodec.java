package io.synap.engine.queue;

import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.image.ShardImageItemWriter;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationType;

/**
 * Writes and reads a queue's metadata as a shard image item. Stateless.
 *
 * <pre>
 * i32 queue number; i64 next id, next dead letter number, next deduplication number, delivery counter
 * u8 number of settings, i64 each; u8 number of counters, i64 each
 * i32 number of redrives ever started, u8 number of existing ones, for each: i32 number, and the format of
 *     {@link DeadLetterRedrive}
 * i32 number of consumers with messages in flight, for each: i32 number, bytes name
 * i64 the id below which messages were purged, i64 number of messages requeued at the tail; both are missing in
 *     images of earlier versions
 * only with a rate limit: the format of {@link DeliveryRateWindow}
 * only if the queue has had an outcome or an import: i64 next outcome number
 * only if it has had an import: the format of {@link QueueImportProgress}
 * </pre>
 */
final class QueueImageCodec {
    private static final int FIXED_BYTES_MAX = 512;

    private QueueImageCodec() {}

    static long bytesMax(Queue queue) {
        long bytes = ShardImageBuffer.itemBytes(0, queue.name().length, FIXED_BYTES_MAX) + queue.redrives.imageBytes();
        bytes += queue.rateWindow == null ? 0 : DeliveryRateWindow.IMAGE_BYTES_MAX;
        for (QueueConsumerTable.Consumer consumer : queue.consumers.all()) {
            bytes += 8 + consumer.name().length;
        }
        return bytes;
    }

    static void write(Queue queue, ShardImageBuffer target) {
        ShardImageItemWriter body = target.begin(queue.number, OperationType.QUEUE_IMAGE, queue.name());
        body.putInt(queue.number);
        body.putLong(queue.nextId);
        body.putLong(queue.nextDeadLetterNumber);
        body.putLong(queue.nextDedupNumber);
        body.putLong(queue.deliveryCounter);
        putAll(body, queue.storedSettings());
        putAll(body, queue.copyOfCounters());
        queue.redrives.write(body);
        body.putInt(queue.consumers.activeCount());
        for (QueueConsumerTable.Consumer consumer : queue.consumers.all()) {
            if (consumer.inFlight() > 0) {
                body.putInt(consumer.number);
                body.putBytes(consumer.name());
            }
        }
        body.putLong(queue.dedup.purgedBelowId());
        body.putLong(queue.tailRequeueCount);
        if (queue.rateWindow != null) {
            queue.rateWindow.write(body);
        }
        long[] importProgress = queue.importProgress.stored();
        if (queue.outcomes.nextNumber > 1 || importProgress.length > 0) {
            body.putLong(queue.outcomes.nextNumber).putLongs(importProgress);
        }
        target.end(body);
    }

    static void restore(Queue queue, long item) {
        OperationBodyReader body = new OperationBodyReader().wrap(item);
        queue.number = body.getInt();
        queue.nextId = body.getLong();
        queue.nextDeadLetterNumber = body.getLong();
        queue.nextDedupNumber = body.getLong();
        queue.deliveryCounter = body.getLong();
        queue.replaceSettings(getAll(body, queue.copyOfSettings()));
        long[] counters = getAll(body, queue.copyOfCounters());
        for (QueueCounter counter : QueueCounter.values()) {
            queue.increment(counter, counters[counter.index()]);
        }
        QueueRedriveRegistry redrives = QueueRedriveRegistry.restore(body);
        if (redrives.wasUsed()) {
            queue.redrives = redrives;
        }
        int consumers = body.getInt();
        for (int i = 0; i < consumers; i++) {
            int number = body.getInt();
            queue.ownConsumers().restore(body.getByteArray(), number);
        }
        queue.consumers.finishRestore();
        queue.hasPurgeState = body.hasMore();
        long purgedBelowId = queue.hasPurgeState ? body.getLong() : 0;
        if (purgedBelowId != 0) {
            queue.ownDedup().onPurged(purgedBelowId);
        }
        queue.tailRequeueCount = body.hasMore() ? body.getLong() : 0;
        if (queue.rateWindow != null) {
            queue.rateWindow.restore(body);
        }
        if (body.hasMore()) {
            queue.ownOutcomes().nextNumber = body.getLong();
        }
        if (body.hasMore()) {
            queue.importProgress = QueueImportProgress.restore(body);
        }
    }

    private static void putAll(ShardImageItemWriter body, long[] values) {
        body.putByte(values.length).putLongs(values);
    }

    /** Overwrites the values that the image has, and returns the array. */
    private static long[] getAll(OperationBodyReader body, long[] values) {
        int count = body.getByte();
        if (count > values.length) {
            throw new IllegalStateException("a queue of an image has settings or counters of a later version");
        }
        for (int i = 0; i < count; i++) {
            values[i] = body.getLong();
        }
        return values;
    }
}
