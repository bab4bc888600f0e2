package io.synap.server.data.queue;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.queue.Queue;
import io.synap.engine.queue.QueueMessageBlock;
import io.synap.engine.queue.QueueMessageExtensionSection;
import io.synap.engine.queue.QueueMessageState;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.UnackedDeliveryTracker;
import io.synap.server.core.node.UnackedDeliveryTracker.Checkpoint;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.function.IntPredicate;

/**
 * Executes an operation on existing messages, and tells the {@link UnackedDeliveryTracker} which deliveries it has
 * settled or extended. Operations are passed as native addresses. Confined to the thread of its accessor.
 */
final class TrackedQueueWriter {
    private final ShardAccessor access;
    private final OperationBodyReader body = new OperationBodyReader();

    TrackedQueueWriter(ShardAccessor access) {
        this.access = access;
    }

    OperationOutcome write(long operation) {
        // Note the subscriptions' deliveries before the write, because a requeued message can be redelivered before the
        // outcome is processed. The result is null if the queue has no subscription.
        Checkpoint deliveries = access.deliveries()
                .checkpoint(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation));
        if (deliveries == null) {
            return access.write(operation, ShardAccessor.noSink());
        }
        return switch (EncodedOperation.type(operation)) {
            case OperationType.QUEUE_ACK, OperationType.QUEUE_NACK, OperationType.QUEUE_REJECT ->
                settle(operation, deliveries);
            case OperationType.QUEUE_REMOVE -> remove(operation, deliveries);
            case OperationType.QUEUE_EXTEND -> extend(operation, deliveries);
            default -> access.write(operation, ShardAccessor.noSink());
        };
    }

    private OperationOutcome settle(long operation, Checkpoint deliveries) {
        OperationOutcome outcome = access.write(operation, ShardAccessor.noSink());
        // The receipt of a cancelled message gets MESSAGE_NOT_FOUND, and ends its delivery too.
        reportSettled(
                outcome,
                deliveries,
                item -> outcome.itemError(item) == null || outcome.itemError(item) == ErrorCode.MESSAGE_NOT_FOUND);
        return outcome;
    }

    /** A cancelled delivery stays with its subscription, which settles it or returns it when it ends. */
    private OperationOutcome remove(long operation, Checkpoint deliveries) {
        Set<Long> cancelled = leasedKeyedIds(operation);
        OperationOutcome outcome = access.write(operation, ShardAccessor.noSink());
        reportSettled(
                outcome,
                deliveries,
                item -> outcome.itemError(item) == null && !cancelled.contains(outcome.itemNumber(item)));
        return outcome;
    }

    /** Reads before the write, because locking a shard can fail. */
    private Set<Long> leasedKeyedIds(long removal) {
        long name = EncodedOperation.keyAddress(removal);
        int length = EncodedOperation.keyLength(removal);
        Set<Long> ids = new HashSet<>();
        try {
            Queue queue = access.open(name, length).queues().find(name, length);
            // The ids follow a byte of flags.
            var _ = body.wrap(removal).getByte();
            while (queue != null && body.hasMore()) {
                long id = body.getLong();
                long message = queue.find(id);
                if (message != 0
                        && QueueMessageBlock.state(message) == QueueMessageState.LEASED
                        && QueueMessageExtensionSection.hasKey(message)) {
                    ids.add(id);
                }
            }
        } finally {
            access.close();
        }
        return ids;
    }

    private OperationOutcome extend(long operation, Checkpoint deliveries) {
        OperationOutcome outcome = access.write(operation, ShardAccessor.noSink());
        // The extended form sets an annotation. The value of the other form starts with the lease duration.
        if (!EncodedOperation.hasFlag(operation, OperationFlags.EXTENDED)) {
            long deadline = access.now() + RawMemory.getLong(EncodedOperation.valueAddress(operation));
            long[] ids = idsOf(outcome, item -> outcome.itemError(item) == null);
            access.onCommit(() -> deliveries.onLeasesExtended(ids, deadline));
        }
        return outcome;
    }

    private void reportSettled(OperationOutcome outcome, Checkpoint deliveries, IntPredicate isSettled) {
        // The cached outcome of a deduplicated retry is skipped, because other consumers may have leased those
        // messages since.
        if (!outcome.deduplicated()) {
            long[] ids = idsOf(outcome, isSettled);
            access.onCommit(() -> deliveries.removeSettled(ids));
        }
    }

    /** The message IDs of the items that pass the filter. */
    private static long[] idsOf(OperationOutcome outcome, IntPredicate filter) {
        long[] ids = new long[outcome.count()];
        int count = 0;
        for (int i = 0; i < ids.length; i++) {
            if (filter.test(i)) {
                ids[count++] = outcome.itemNumber(i);
            }
        }
        return count == ids.length ? ids : Arrays.copyOf(ids, count);
    }
}
