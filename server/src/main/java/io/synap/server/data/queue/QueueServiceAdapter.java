package io.synap.server.data.queue;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.server.core.command.DeliveryFields;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.WalFullException;
import io.synap.server.core.value.NativeByteString;
import org.jspecify.annotations.Nullable;

/**
 * Adapts the queue service for the handlers: it reads names into {@link #queue} and {@link #consumer}, and turns
 * rejections into exceptions. Confined to one event loop.
 */
final class QueueServiceAdapter {
    /** The log space to allow for an operation's prefix and fixed-size fields. */
    private static final int OVERHEAD_BYTES = EncodedOperation.PREFIX_BYTES_MAX + 128;

    /** The log space to allow for a receive, in addition to the queue and consumer names. */
    private static final int RECEIVE_LOG_BYTES = 512;

    private static final String CONSUMER_DEFAULT = "http";

    final NativeByteString queue = new NativeByteString();
    final NativeByteString consumer = new NativeByteString();

    private final QueueBatchReceiver receiver;
    private final QueueService queueService;

    private int maxDeliveries;

    QueueServiceAdapter(QueueBatchReceiver receiver) {
        this.receiver = receiver;
        this.queueService = receiver.queueService();
    }

    QueueService queueService() {
        return queueService;
    }

    QueueBatchReceiver receiver() {
        return receiver;
    }

    long now() {
        return queueService.access().now();
    }

    /** Begins a command: reads the name of its queue, and drops the messages that an earlier command has left in the receiver. */
    void readQueue(CommandCall call) {
        receiver.messages().clear();
        call.key(queue, QueueFields.QUEUE.name(), QueueFields.NAME.name());
        if (queue.length() > EncodedOperation.KEY_BYTES_MAX) {
            throw new SynapException(ErrorCode.KEY_TOO_LARGE);
        }
        call.accessFilter().requireQueue(queueService.access(), queue);
        call.setMetricSubject(queue);
    }

    /** Reads the name of the consumer, which is optional. */
    void readConsumer(CommandCall call) {
        if (call.arguments().has(DeliveryFields.CONSUMER) || call.arguments().has(QueueFields.CONSUMER_ID)) {
            call.name(1, consumer, DeliveryFields.CONSUMER.name(), QueueFields.CONSUMER_ID.name());
        } else {
            consumer.set(CONSUMER_DEFAULT);
        }
    }

    /** Receives messages, as {@link QueueBatchReceiver#receive} does. */
    int receive(NativeRange queueName, NativeRange consumerName, int messagesMax, long leaseMillis, boolean noAck) {
        // Read the setting first, because the shard can migrate at any time after the messages were received.
        maxDeliveries = (int) QueueStatsSnapshot.setting(queueService, queueName, QueueSetting.MAX_DELIVERIES);
        ensureLogCapacity(RECEIVE_LOG_BYTES + (long) consumerName.length());
        return receiver.receive(queueName, consumerName, messagesMax, leaseMillis, noAck);
    }

    /**
     * Returns {@code max_deliveries} of the queue of the last receive. It applies to messages without a limit of their
     * own.
     */
    int maxDeliveries() {
        return maxDeliveries;
    }

    QueueStatsSnapshot statsWithWorkers(int listedMax) {
        return QueueStatsSnapshot.withWorkers(queueService, queue, listedMax);
    }

    QueueStatsSnapshot stats() {
        return QueueStatsSnapshot.of(queueService, queue);
    }

    /**
     * Checks that the log has capacity for an operation with the queue's name and {@code bytes} more.
     *
     * @throws WalFullException if not; the command is then retried later
     */
    void ensureLogCapacity(long bytes) {
        if (!queueService.access().hasLogSpace(bytes + queue.length() + OVERHEAD_BYTES)) {
            throw new WalFullException();
        }
    }

    /** Like {@link #ensureLogCapacity}, for the operation that is being built. */
    void ensureLogCapacityForOperation() {
        ensureLogCapacity(queueService.operationBytes());
    }

    /** Whether the queue does not exist and the client expects an empty result instead of an error. */
    static boolean isAbsent(@Nullable ErrorCode rejection, CommandCall call) {
        return rejection == ErrorCode.QUEUE_NOT_FOUND && call.treatsMissingAsEmpty();
    }
}
