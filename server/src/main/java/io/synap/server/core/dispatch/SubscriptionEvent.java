package io.synap.server.core.dispatch;

import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.core.value.ProtoFrameCodec;
import io.synap.server.core.value.ProtoResultEncoder;
import io.synap.server.core.value.ResultEncoder;
import org.jspecify.annotations.Nullable;

/**
 * An event for any number of subscribers. It is encoded once; the sink adds the name of each subscription. Confined to
 * one event loop.
 */
public abstract class SubscriptionEvent {
    private final String type;
    private final @Nullable String cursor;
    private byte @Nullable [] json;
    private byte @Nullable [] proto;

    /**
     * @param type the member {@code type} of the frame, and the name of the server-sent event
     * @param cursor the client sends it as {@code cursor} to continue after this event; null if that is not possible
     */
    protected SubscriptionEvent(String type, @Nullable String cursor) {
        this.type = type;
        this.cursor = cursor;
    }

    public final String type() {
        return type;
    }

    public final @Nullable String cursor() {
        return cursor;
    }

    /** Its credit cost; 0 for events about the subscription itself. */
    public int credit() {
        return 1;
    }

    /** Writes the members of its object after {@code type} and {@code cursor}. */
    protected abstract void members(ResultEncoder out);

    /** Writes all its members into an open object. */
    public final void write(ResultEncoder out) {
        out.name("type").text(type);
        if (cursor != null) {
            out.name("cursor").text(cursor);
        }
        members(out);
    }

    /** All its members as JSON, without braces. The caller must not change the array. */
    public final byte[] json() {
        byte[] encoded = json;
        if (encoded == null) {
            JsonResultEncoder out = new JsonResultEncoder(256);
            write(out);
            encoded = out.toArray();
            json = encoded;
        }
        return encoded;
    }

    /** The fields 2 and higher of protobuf's Event. The caller must not change the array. */
    public final byte[] proto() {
        byte[] encoded = proto;
        if (encoded == null) {
            ProtoResultEncoder out = ProtoResultEncoder.ofEvent(256);
            members(out);
            encoded = ProtoFrameCodec.event(type, cursor, out);
            proto = encoded;
        }
        return encoded;
    }
}
