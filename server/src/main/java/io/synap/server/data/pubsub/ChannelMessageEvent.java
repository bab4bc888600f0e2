package io.synap.server.data.pubsub;

import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.Utf8;
import io.synap.server.core.value.ValueJsonCodec;
import java.util.Map;

/** A message of a channel. */
final class ChannelMessageEvent extends SubscriptionEvent {
    private final PubSubMessage message;
    private final boolean compat;
    private final NativeByteString scratch;

    /**
     * @param compat whether bytes that are not text are sent as an array of numbers, as in the
     *     hivellm/synap-compatible API
     */
    ChannelMessageEvent(PubSubMessage message, boolean compat, NativeByteString scratch) {
        super("message", null);
        this.message = message;
        this.compat = compat;
        this.scratch = scratch;
    }

    PubSubMessage message() {
        return message;
    }

    @Override
    protected void writeFields(ResultEncoder out) {
        out.name("message_id").text(Long.toString(message.originId()));
        channel(out, "topic", message.channel(), scratch);
        writePayload(out);
        out.name("metadata").beginObject();
        for (Map.Entry<String, String> header : message.headers().entrySet()) {
            out.name(header.getKey()).text(header.getValue());
        }
        out.endObject();
        out.name("timestamp").number(message.timeMillis());
    }

    private void writePayload(ResultEncoder out) {
        scratch.set(message.payload());
        if (message.isString()) {
            out.name("payload").text(scratch.address(), scratch.length());
        } else if (Utf8.isValid(scratch.address(), scratch.length())) {
            out.name("payload");
            ValueJsonCodec.writeAsJson(out, scratch.address(), scratch.length());
        } else if (compat) {
            out.name("payload").beginArray().octets(scratch.address(), scratch.length());
            out.endArray();
        } else {
            ValueJsonCodec.writeBytesFieldName(out, "payload").base64(message.payload());
        }
    }

    /** Writes a channel's name, or {@code name_base64} if it is not text. */
    static void channel(ResultEncoder out, String name, byte[] channel, NativeByteString scratch) {
        scratch.set(channel);
        ValueJsonCodec.writeNamed(out, name, scratch.address(), scratch.length());
    }
}
