package io.synap.server.data.queue;

import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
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

    private final QueueServiceAdapter store;
    private final QueueMessageJsonWriter json;
    private final QueueAckHandlers settle;
    private final CommandMetricsRecorder.Counter receives;

    QueueSubscriptionSource(
            QueueServiceAdapter store, QueueMessageJsonWriter json, QueueAckHandlers settle, CommandRegistry registry) {
        this.store = store;
        this.json = json;
        this.settle = settle;
        this.receives = registry.counter(QueueDescriptors.RECEIVE.name());
    }

    void register(CommandRegistry registry) {
        registry.add(QueueDescriptors.SUBSCRIBE, call -> call.live().subscribe(call, this::open))
                .add(QueueDescriptors.UNSUBSCRIBE, UnsubscribeHandlers::close);
    }

    SubscriptionHandle open(CommandCall call, SubscriptionSink sink) {
        boolean published = call.dialect() == ApiDialect.SHORT;
        RequestParameters arguments = call.arguments();
        store.readQueue(call);
        if (published) {
            // The path names the consumer after the queue.
            call.name(1, store.consumer, DeliveryFields.CONSUMER.name(), QueueFields.CONSUMER_ID.name());
        } else {
            store.readConsumer(call);
        }
        if (store.consumer.length() == 0 || store.consumer.length() > QueueLimits.CONSUMER_NAME_BYTES_MAX) {
            throw JsonObjectReader.invalid("a consumer's name has 1 to 256 bytes");
        }
        if (!store.commands().exists(store.queue)) {
            throw new SynapException(ErrorCode.QUEUE_NOT_FOUND);
        }
        long prefetchMax = QueueFields.SUBSCRIPTION_PREFETCH.max();
        int prefetch = (int) IntegerArguments.inRange(
                arguments,
                QueueFields.SUBSCRIPTION_PREFETCH,
                arguments.has(CommonCommandFields.CREDIT) ? prefetchMax : PREFETCH_DEFAULT);
        QueuePayloadJsonCodec.Form form = QueuePayloadJsonCodec.Form.of(
                arguments.textOrNull(QueueFields.TYPE),
                published ? QueuePayloadJsonCodec.Form.OCTETS : QueuePayloadJsonCodec.Form.TEXT);
        QueueSubscription.Options options = new QueueSubscription.Options(
                Bytes.of(store.queue.toArray()),
                Bytes.of(store.consumer.toArray()),
                prefetch,
                Math.min(prefetch, (int) IntegerArguments.inRange(arguments, QueueFields.BATCH, 1)),
                QueueReceiveHandlers.lease(arguments),
                arguments.flag(DeliveryFields.NO_ACK),
                new QueueDeliveryEvent.Form(form, published));
        return new QueueSubscription(this, options, sink);
    }

    QueueServiceAdapter store() {
        return store;
    }

    QueueAckHandlers settle() {
        return settle;
    }

    boolean queueExists(QueueSubscription.Options options) {
        store.commands().access().tick();
        return store.commands().exists(store.queue.set(options.queue().toArray()));
    }

    /**
     * Receives messages for a subscription into {@link QueueServiceAdapter#receiver} and returns their number.
     *
     * @throws io.synap.server.core.dispatch.WalFullException if the log is full
     */
    int receive(QueueSubscription.Options options, int messagesMax) {
        long start = System.nanoTime();
        store.commands().access().tick();
        store.queue.set(options.queue().toArray());
        store.consumer.set(options.consumer().toArray());
        int received = store.receive(store.queue, store.consumer, messagesMax, options.leaseMillis(), options.noAck());
        if (received > 0) {
            receives.done(
                    CommandMetricsRecorder.Status.OK,
                    System.nanoTime() - start,
                    options.queue().toArray(),
                    null);
        }
        return received;
    }

    /** Sends the messages that {@link #receive} received last. */
    void send(QueueSubscription.Options options, SubscriptionSink sink) {
        QueueMessageCopyBuffer messages = store.receiver().messages();
        if (options.batch() > 1) {
            sink.send(QueueDeliveryEvent.all(json, messages, store.maxDeliveries(), options.form()));
            return;
        }
        for (int i = 0; i < messages.count(); i++) {
            sink.send(QueueDeliveryEvent.one(json, messages, store.maxDeliveries(), options.form(), i));
        }
    }

    /** Ends a batch of operations; returns the log position that must be synced before the client sees their results. */
    long endBatch() {
        store.commands().access().endBatch();
        return store.commands().access().takeAwaited();
    }

    void describe(QueueSubscription.Options options, ResultEncoder out) {
        QueueAdminHandlers.writeName(
                out, "queue", store.queue.set(options.queue().toArray()));
        store.consumer.set(options.consumer().toArray());
        QueueAdminHandlers.writeName(out, "consumer", store.consumer);
        QueueAdminHandlers.writeName(out, "consumer_id", store.consumer);
        out.name("prefetch").number(options.prefetch()).name("batch").number(options.batch());
    }
}
