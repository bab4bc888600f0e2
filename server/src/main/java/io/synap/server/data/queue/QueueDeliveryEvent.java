package io.synap.server.data.queue;

import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.value.ResultEncoder;

/**
 * One message or a batch for a subscription. Valid until the next messages are received; the sink encodes it
 * earlier.
 */
final class QueueDeliveryEvent extends SubscriptionEvent {
    /** @param published whether the client uses the hivellm/synap-compatible API */
    record Form(QueuePayloadJsonCodec.Form payload, boolean published) {}

    private final QueueMessageJsonWriter json;
    private final QueueMessageCopyBuffer messages;
    private final int queueMaxDeliveries;
    private final Form form;
    /** The message, or -1 for all of them. */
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

    static QueueDeliveryEvent one(
            QueueMessageJsonWriter json,
            QueueMessageCopyBuffer messages,
            int queueMaxDeliveries,
            Form form,
            int index) {
        return new QueueDeliveryEvent("message", json, messages, queueMaxDeliveries, form, index);
    }

    static QueueDeliveryEvent all(
            QueueMessageJsonWriter json, QueueMessageCopyBuffer messages, int queueMaxDeliveries, Form form) {
        return new QueueDeliveryEvent("messages", json, messages, queueMaxDeliveries, form, -1);
    }

    @Override
    public int credit() {
        return index >= 0 ? 1 : messages.count();
    }

    @Override
    protected void members(ResultEncoder out) {
        if (index >= 0) {
            message(out, index);
            return;
        }
        out.name("messages").beginArray();
        for (int i = 0; i < messages.count(); i++) {
            out.beginObject();
            message(out, i);
            out.endObject();
        }
        out.endArray();
    }

    private void message(ResultEncoder out, int at) {
        json.received(out, messages, at, queueMaxDeliveries, form.payload);
        if (form.published) {
            json.created(out, messages.message(at));
        }
    }
}
