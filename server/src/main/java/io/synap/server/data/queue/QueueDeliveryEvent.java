package io.synap.server.data.queue;

import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.value.ResultEncoder;

/**
 * A subscription event with one message or a batch. It refers to a reused buffer, so the sink must encode it before the
 * next receive.
 */
final class QueueDeliveryEvent extends SubscriptionEvent {
    /** @param compatibleApi whether the client uses the hivellm/synap-compatible API */
    record Form(QueuePayloadJsonCodec.Form payload, boolean compatibleApi) {}

    private final QueueMessageJsonWriter json;
    private final QueueMessageCopyBuffer messages;
    private final int queueMaxDeliveries;
    private final Form form;
    /** The index of the message in the buffer, or -1 for the whole batch. */
    private final int index;

    private QueueDeliveryEvent(
            String type,
            QueueMessageJsonWriter json,
            QueueMessageCopyBuffer messages,
            int queueMaxDeliveries,
            Form form,
            int index) {
        super(type, null);
        this.json = json;
        this.messages = messages;
        this.queueMaxDeliveries = queueMaxDeliveries;
        this.form = form;
        this.index = index;
    }

    static QueueDeliveryEvent single(
            QueueMessageJsonWriter json,
            QueueMessageCopyBuffer messages,
            int queueMaxDeliveries,
            Form form,
            int index) {
        return new QueueDeliveryEvent("message", json, messages, queueMaxDeliveries, form, index);
    }

    static QueueDeliveryEvent batch(
            QueueMessageJsonWriter json, QueueMessageCopyBuffer messages, int queueMaxDeliveries, Form form) {
        return new QueueDeliveryEvent("messages", json, messages, queueMaxDeliveries, form, -1);
    }

    @Override
    public int credit() {
        return index >= 0 ? 1 : messages.count();
    }

    @Override
    protected void writeFields(ResultEncoder out) {
        if (index >= 0) {
            writeMessage(out, index);
            return;
        }
        out.name("messages").beginArray();
        for (int i = 0; i < messages.count(); i++) {
            out.beginObject();
            writeMessage(out, i);
            out.endObject();
        }
        out.endArray();
    }

    private void writeMessage(ResultEncoder out, int messageIndex) {
        json.writeReceived(out, messages, messageIndex, queueMaxDeliveries, form.payload);
        if (form.compatibleApi) {
            json.writeCreatedAt(out, messages.message(messageIndex));
        }
    }
}
