package io.synap.server.data.queue;

import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.command.DeliveryFields;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.IntegerArguments;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.dispatch.UnsubscribeHandlers;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;

/** Opens subscriptions to queues and receives messages for them. Confined to one event loop. */
final class QueueSubscriptionSource {

    private static final int PREFETCH_DEFAULT = 100;

    private final QueueServiceAdapter adapter;
    private final QueueMessageJsonWriter json;
    private final QueueAckHandlers ackHandlers;
    private final CommandMetricsRecorder.Counter receiveCounter;

    QueueSubscriptionSource(
            QueueServiceAdapter adapter,
            QueueMessageJsonWriter json,
            QueueAckHandlers ackHandlers,
            CommandRegistry registry) {
        this.adapter = adapter;
        this.json = json;
        this.ackHandlers = ackHandlers;
        this.receiveCounter = registry.counter(QueueDescriptors.RECEIVE.name());
    }

    void register(CommandRegistry registry) {
        registry.add(
                        QueueDescriptors.SUBSCRIBE,
                        call -> call.subscriberSession().subscribe(call, this::open))
                .add(QueueDescriptors.UNSUBSCRIBE, UnsubscribeHandlers::close);
    }

    SubscriptionHandle open(CommandCall call, SubscriptionSink sink) {
        boolean compatibleApi = call.dialect() == ApiDialect.SHORT;
        RequestParameters arguments = call.arguments();
        adapter.readQueue(call);
        if (compatibleApi) {
            // The consumer is the second path variable, after the queue.
            call.name(1, adapter.consumer, DeliveryFields.CONSUMER.name(), QueueFields.CONSUMER_ID.name());
        } else {
            adapter.readConsumer(call);
        }
        if (adapter.consumer.length() == 0 || adapter.consumer.length() > QueueLimits.CONSUMER_NAME_BYTES_MAX) {
            throw JsonObjectReader.invalid("a consumer name must have 1 to 256 bytes");
        }
        if (!adapter.queueService().exists(adapter.queue)) {
            throw new SynapException(ErrorCode.QUEUE_NOT_FOUND);
        }
        // A client with credit-based flow control limits deliveries itself, so its prefetch defaults to the maximum.
        long prefetchMax = QueueFields.SUBSCRIPTION_PREFETCH.max();
        int prefetch = (int) IntegerArguments.inRange(
                arguments,
                QueueFields.SUBSCRIPTION_PREFETCH,
                arguments.has(CommonCommandFields.CREDIT) ? prefetchMax : PREFETCH_DEFAULT);
        QueuePayloadJsonCodec.Form form = QueuePayloadJsonCodec.Form.of(
                arguments.textOrNull(QueueFields.RESPONSE_PAYLOAD_FORMAT),
                compatibleApi ? QueuePayloadJsonCodec.Form.OCTETS : QueuePayloadJsonCodec.Form.TEXT);
        QueueSubscription.Options options = new QueueSubscription.Options(
                Bytes.of(adapter.queue.toArray()),
                Bytes.of(adapter.consumer.toArray()),
                prefetch,
                Math.min(prefetch, (int) IntegerArguments.inRange(arguments, QueueFields.SUBSCRIPTION_BATCH_SIZE, 1)),
                QueueReceiveHandlers.leaseMillis(arguments),
                arguments.flag(DeliveryFields.NO_ACK),
                new QueueDeliveryEvent.Form(form, compatibleApi));
        return new QueueSubscription(this, options, sink);
    }

    QueueServiceAdapter adapter() {
        return adapter;
    }

    QueueAckHandlers ackHandlers() {
        return ackHandlers;
    }

    /**
     * Refreshes the accessor's clock, loads the queue name into the adapter, and returns whether the queue has a limit
     * across consumers.
     *
     * @throws SynapException QUEUE_NOT_FOUND
     */
    boolean hasDeliveryLimit(QueueSubscription.Options options) {
        adapter.queueService().access().refreshClockAndBudget();
        boolean[] hasLimit = {false};
        adapter.queueService()
                .withLockedQueue(
                        adapter.queue.set(options.queue().toArray()), queue -> hasLimit[0] = queue.hasDeliveryLimit());
        return hasLimit[0];
    }

    /**
     * Receives messages for a subscription into {@link QueueServiceAdapter#receiver} and returns their number.
     *
     * @throws io.synap.server.core.dispatch.WalFullException if the log is full
     */
    int receive(QueueSubscription.Options options, int messagesMax) {
        long startNanos = System.nanoTime();
        adapter.queueService().access().refreshClockAndBudget();
        adapter.queue.set(options.queue().toArray());
        adapter.consumer.set(options.consumer().toArray());
        int received =
                adapter.receive(adapter.queue, adapter.consumer, messagesMax, options.leaseMillis(), options.noAck());
        if (received > 0) {
            receiveCounter.record(
                    CommandMetricsRecorder.Status.OK,
                    System.nanoTime() - startNanos,
                    options.queue().toArray(),
                    null);
        }
        return received;
    }

    /** Sends the messages that {@link #receive} received last. */
    void send(QueueSubscription.Options options, SubscriptionSink sink) {
        QueueMessageCopyBuffer messages = adapter.receiver().messages();
        if (options.batch() > 1) {
            sink.send(QueueDeliveryEvent.batch(json, messages, adapter.maxDeliveries(), options.form()));
            return;
        }
        for (int i = 0; i < messages.count(); i++) {
            sink.send(QueueDeliveryEvent.single(json, messages, adapter.maxDeliveries(), options.form(), i));
        }
    }

    /** Ends a batch of operations; returns the log position that must be synced before the client sees their results. */
    long endBatch() {
        adapter.queueService().access().endBatch();
        return adapter.queueService().access().takeAwaitedPosition();
    }

    void describe(QueueSubscription.Options options, ResultEncoder out) {
        QueueAdminHandlers.writeName(
                out, "queue", adapter.queue.set(options.queue().toArray()));
        adapter.consumer.set(options.consumer().toArray());
        QueueAdminHandlers.writeName(out, "consumer", adapter.consumer);
        QueueAdminHandlers.writeName(out, "consumer_id", adapter.consumer);
        out.name("prefetch").number(options.prefetch()).name("batch").number(options.batch());
    }
}
