package io.synap.server.data.queue;

import io.synap.engine.family.DataTypeStore;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.server.core.command.DeliveryFields;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.IntegerArguments;
import io.synap.server.core.dispatch.LongPollReply;
import io.synap.server.core.node.WaitingReceive;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import java.util.List;

/** Handles the commands that receive messages, with optional long polling. Confined to one event loop. */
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

    /** The parsed arguments of a command, which stay valid during a long poll. */
    private record Options(
            int messagesMax,
            long leaseMillis,
            long waitMillis,
            boolean noAck,
            QueuePayloadJsonCodec.Form payloadForm,
            Form form) {}

    private final QueueServiceAdapter adapter;

    private final CommandLimits limits;
    private final QueueMessageJsonWriter json;

    QueueReceiveHandlers(QueueServiceAdapter adapter, CommandLimits limits, QueueMessageJsonWriter json) {
        this.adapter = adapter;
        this.limits = limits;
        this.json = json;
    }

    void register(CommandRegistry registry) {
        registry.add(QueueDescriptors.RECEIVE, this::receive)
                .add(QueueDescriptors.CONSUME, call -> consume(call, Form.OBJECT))
                .add(QueueDescriptors.CONSUME_ROUTE, this::consumeFields);
    }

    private void receive(CommandCall call) {
        adapter.readQueue(call);
        RequestParameters arguments = call.arguments();
        long max = IntegerArguments.inRange(arguments, QueueFields.RECEIVE_COUNT_MAX, 1, limits.batchMax());
        adapter.readConsumer(call);
        receiveOrLongPoll(call, options(arguments, (int) max, QueuePayloadJsonCodec.Form.TEXT, Form.LIST));
    }

    /**
     * Receives one message for the REST route of the hivellm/synap-compatible API, whose reply has the message's fields
     * at the top level.
     */
    private void consumeFields(CommandCall call) {
        consume(call, Form.FIELDS);
    }

    private void consume(CommandCall call, Form form) {
        adapter.readQueue(call);
        // The route has the consumer name as its second path variable. Here, consumer_id overrides consumer.
        if (form == Form.FIELDS || call.arguments().has(QueueFields.CONSUMER_ID)) {
            call.name(1, adapter.consumer, QueueFields.CONSUMER_ID.name(), DeliveryFields.CONSUMER.name());
        } else {
            adapter.readConsumer(call);
        }
        receiveOrLongPoll(call, options(call.arguments(), 1, QueuePayloadJsonCodec.Form.OCTETS, form));
    }

    private static Options options(
            RequestParameters arguments, int max, QueuePayloadJsonCodec.Form payloadForm, Form form) {
        long leaseMillis = leaseMillis(arguments);
        long waitMillis = IntegerArguments.millis(arguments, CommonCommandFields.WAIT_MS);
        return new Options(
                max,
                leaseMillis,
                waitMillis,
                arguments.flag(DeliveryFields.NO_ACK),
                QueuePayloadJsonCodec.Form.of(arguments.textOrNull(QueueFields.RESPONSE_PAYLOAD_FORMAT), payloadForm),
                form);
    }

    /** The length of the lease in milliseconds; 0 for the queue's setting. */
    static long leaseMillis(RequestParameters arguments) {
        boolean inSeconds = arguments.has(QueueSettingFields.ACK_DEADLINE_SECS);
        if (!arguments.has(QueueSettingFields.LEASE_MS) && !inSeconds) {
            return 0;
        }
        long leaseMillis = inSeconds
                ? QueueSettingsJsonParser.secondsToMillis(arguments.integer(QueueSettingFields.ACK_DEADLINE_SECS))
                : arguments.integer(QueueSettingFields.LEASE_MS);
        if (!QueueSetting.LEASE_MILLIS.allows(leaseMillis)) {
            throw JsonObjectReader.invalid("the lease must be from 1 to " + QueueSetting.MILLIS_MAX + " milliseconds");
        }
        return leaseMillis;
    }

    private void receiveOrLongPoll(CommandCall call, Options options) {
        if (options.waitMillis > 0 && adapter.queueService().mustAwaitTurn(adapter.queue)) {
            longPoll(call, options, /* awaitsTurn= */ true);
            return;
        }
        int received = 0;
        boolean queueAbsent = false;
        try {
            received = receiveAvailable(adapter.queue, adapter.consumer, options);
        } catch (SynapException e) {
            // Clients of the compatible API expect a missing queue to look empty.
            queueAbsent = QueueServiceAdapter.isAbsent(e.code(), call);
            if (!queueAbsent) {
                throw e;
            }
        }
        if (received > 0 || queueAbsent || options.waitMillis == 0) {
            if (received == 0) {
                // Count the empty receive as a miss in the metrics.
                call.markMiss();
            }
            writeResult(call.out(), options);
            return;
        }
        longPoll(call, options, /* awaitsTurn= */ false);
    }

    private void longPoll(CommandCall call, Options options, boolean awaitsTurn) {
        // The names are copied, because the next command overwrites the adapter's buffers.
        NativeByteString queue = new NativeByteString().set(adapter.queue.toArray());
        NativeByteString consumer = new NativeByteString().set(adapter.consumer.toArray());
        WaitingReceive receive = adapter.queueService().waitingReceive(consumer, awaitsTurn);
        LongPollReply poll = new LongPollReply() {
            @Override
            public boolean write(ResultEncoder out, boolean isLastAttempt) {
                boolean done = receiveAvailable(queue, consumer, options) > 0 || isLastAttempt;
                if (done) {
                    writeResult(out, options);
                }
                return done;
            }

            @Override
            public WaitingReceive receive() {
                return receive;
            }
        };
        call.poll(DataTypeStore.Kind.QUEUE, List.of(queue.toArray()), options.waitMillis, poll);
    }

    private int receiveAvailable(NativeByteString queue, NativeByteString consumer, Options options) {
        adapter.queueService().admitConsumer(queue, consumer, options.noAck);
        return adapter.receive(queue, consumer, options.messagesMax, options.leaseMillis, options.noAck);
    }

    private void writeResult(ResultEncoder out, Options options) {
        QueueMessageCopyBuffer messages = adapter.receiver().messages();
        out.beginObject();
        switch (options.form) {
            case LIST -> json.writeReceivedBatch(out, messages, adapter.maxDeliveries(), options.payloadForm);
            case OBJECT -> {
                out.name("message");
                if (messages.count() == 0) {
                    out.nullValue();
                } else {
                    out.beginObject().name("id").text(QueueMessageJsonWriter.id(messages.message(0)));
                    json.writeReceived(out, messages, 0, adapter.maxDeliveries(), options.payloadForm);
                    out.endObject();
                }
            }
            case FIELDS -> {
                if (messages.count() == 0) {
                    QueueMessageJsonWriter.writeNullFields(out);
                } else {
                    json.writeReceived(out, messages, 0, adapter.maxDeliveries(), options.payloadForm);
                }
            }
        }
        out.endObject();
    }
}
