package io.synap.server.data.queue;

import io.synap.engine.family.DataTypeStore;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.QueueSetting;
import io.synap.server.core.command.DeliveryFields;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.IntegerArguments;
import io.synap.server.core.dispatch.LongPollReply;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import java.util.List;

/** Handles the commands that receive messages and can wait for them. Confined to one event loop. */
final class QueueReceiveHandlers {
    /** The form of the result. */
    private enum Form {
        /** {@code {"messages":[…]}}. */
        LIST,
        /** {@code {"message":…}}, null if there is none. */
        OBJECT,
        /** The message's fields, all null if there is none. */
        FIELDS
    }

    /** The arguments of a command; they stay valid while it waits. */
    private record Options(
            int messagesMax,
            long leaseMillis,
            long waitMillis,
            boolean noAck,
            QueuePayloadJsonCodec.Form payload,
            Form form) {}

    private final QueueServiceAdapter store;

    private final CommandLimits limits;
    private final QueueMessageJsonWriter json;

    QueueReceiveHandlers(QueueServiceAdapter store, CommandLimits limits, QueueMessageJsonWriter json) {
        this.store = store;
        this.limits = limits;
        this.json = json;
    }

    void register(CommandRegistry registry) {
        registry.add(QueueDescriptors.RECEIVE, this::receive)
                .add(QueueDescriptors.CONSUME, call -> consume(call, Form.OBJECT))
                .add(QueueDescriptors.CONSUME_ROUTE, this::consumeFields);
    }

    private void receive(CommandCall call) {
        store.readQueue(call);
        RequestParameters arguments = call.arguments();
        long max = IntegerArguments.inRange(arguments, QueueFields.MAX, 1, limits.batchMax());
        store.readConsumer(call);
        receive(call, options(arguments, (int) max, QueuePayloadJsonCodec.Form.TEXT, Form.LIST));
    }

    /** Receives one message for the short routes. */
    private void consumeFields(CommandCall call) {
        consume(call, Form.FIELDS);
    }

    private void consume(CommandCall call, Form form) {
        store.readQueue(call);
        call.name(1, store.consumer, QueueFields.CONSUMER_ID.name(), DeliveryFields.CONSUMER.name());
        receive(call, options(call.arguments(), 1, QueuePayloadJsonCodec.Form.OCTETS, form));
    }

    private static Options options(
            RequestParameters arguments, int max, QueuePayloadJsonCodec.Form payload, Form form) {
        long lease = lease(arguments);
        long wait = IntegerArguments.millis(arguments, CommonCommandFields.WAIT_MS);
        return new Options(
                max,
                lease,
                wait,
                arguments.flag(DeliveryFields.NO_ACK),
                QueuePayloadJsonCodec.Form.of(arguments.textOrNull(QueueFields.TYPE), payload),
                form);
    }

    /** The length of the lease in milliseconds; 0 for the queue's setting. */
    static long lease(RequestParameters arguments) {
        boolean inSeconds = arguments.has(QueueFields.ACK_DEADLINE_SECS);
        if (!arguments.has(QueueFields.LEASE_MS) && !inSeconds) {
            return 0;
        }
        long lease = inSeconds
                ? QueueSettingsJsonParser.millis(arguments.integer(QueueFields.ACK_DEADLINE_SECS))
                : arguments.integer(QueueFields.LEASE_MS);
        if (!QueueSetting.LEASE_MILLIS.allows(lease)) {
            throw JsonObjectReader.invalid("the lease must be from 1 to " + QueueSetting.MILLIS_MAX + " milliseconds");
        }
        return lease;
    }

    private void receive(CommandCall call, Options options) {
        int received = 0;
        boolean absent = false;
        try {
            received = receive(store.queue, store.consumer, options);
        } catch (SynapException refused) {
            absent = QueueServiceAdapter.isAbsent(refused.code(), call);
            if (!absent) {
                throw refused;
            }
        }
        if (received > 0 || absent || options.waitMillis == 0) {
            if (received == 0) {
                call.missed();
            }
            write(call.out(), options);
            return;
        }
        NativeByteString queue = new NativeByteString().set(store.queue.toArray());
        NativeByteString consumer = new NativeByteString().set(store.consumer.toArray());
        LongPollReply poll = (out, last) -> {
            boolean done = receive(queue, consumer, options) > 0 || last;
            if (done) {
                write(out, options);
            }
            return done;
        };
        call.poll(DataTypeStore.Kind.QUEUE, List.of(queue.toArray()), options.waitMillis, poll);
    }

    private int receive(NativeByteString queue, NativeByteString consumer, Options options) {
        store.commands().admit(queue, consumer, options.noAck);
        return store.receive(queue, consumer, options.messagesMax, options.leaseMillis, options.noAck);
    }

    private void write(ResultEncoder out, Options options) {
        QueueMessageCopyBuffer messages = store.receiver().messages();
        out.beginObject();
        switch (options.form) {
            case LIST -> json.receivedAll(out, messages, store.maxDeliveries(), options.payload);
            case OBJECT -> {
                out.name("message");
                if (messages.count() == 0) {
                    out.nullValue();
                } else {
                    out.beginObject().name("id").text(QueueMessageJsonWriter.id(messages.message(0)));
                    json.received(out, messages, 0, store.maxDeliveries(), options.payload);
                    out.endObject();
                }
            }
            case FIELDS -> {
                if (messages.count() == 0) {
                    QueueMessageJsonWriter.nothing(out);
                } else {
                    json.received(out, messages, 0, store.maxDeliveries(), options.payload);
                }
            }
        }
        out.endObject();
    }
}
