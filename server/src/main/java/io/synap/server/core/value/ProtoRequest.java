package io.synap.server.core.value;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.protocol.wire.ProtobufReader;
import io.synap.protocol.wire.ProtobufTags;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** One request of a frame. Its arguments are parsed when they are needed. Confined to one thread at a time. */
public final class ProtoRequest {
    private final byte[] frame;
    private final int from;
    private final int to;
    private final long id;
    private final String command;
    private final long number;
    private long attempt;
    private IdempotencySessionId retryId = IdempotencySessionId.NONE;
    private final @Nullable String traceparent;
    private final @Nullable String durability;
    private final long replicas;
    private final long replicasTimeoutMillis;
    private @Nullable JsonObjectReader payload;

    ProtoRequest(byte[] frame, int from, int to) {
        this.frame = frame;
        this.from = from;
        this.to = to;
        ProtobufReader in = new ProtobufReader(frame, from, to, ProtoFrame.POLICY);
        long parsedId = 0;
        long parsedNumber = 0;
        String parsedCommand = "";
        String parsedTraceparent = null;
        String parsedDurability = null;
        long parsedReplicas = 0;
        long parsedTimeoutMillis = 0;
        while (in.hasMore()) {
            int tag = in.readTag();
            switch (tag) {
                case ProtobufTags.REQUEST_ID -> parsedId = in.readVarint();
                case ProtobufTags.REQUEST_COMMAND -> parsedCommand = in.readCachedString();
                case ProtobufTags.REQUEST_NUMBER -> parsedNumber = in.readVarint();
                case ProtobufTags.REQUEST_TRACEPARENT -> parsedTraceparent = in.readString();
                case ProtobufTags.REQUEST_DURABILITY -> parsedDurability = in.readCachedString();
                case ProtobufTags.REQUEST_REPLICAS -> parsedReplicas = in.readVarint();
                case ProtobufTags.REQUEST_REPLICAS_TIMEOUT -> parsedTimeoutMillis = in.readVarint();
                case ProtobufTags.REQUEST_ATTEMPT -> attempt = in.readVarint();
                case ProtobufTags.REQUEST_RETRY_ID -> retryId = ProtoFrame.id(in.readBytes(), "a retry ID");
                default -> in.skipField(tag);
            }
        }
        id = parsedId;
        number = parsedNumber;
        command = parsedCommand;
        traceparent = parsedTraceparent;
        durability = parsedDurability;
        replicas = parsedReplicas;
        replicasTimeoutMillis = parsedTimeoutMillis;
    }

    /** The required durability of its writes: {@code fsync} or {@code default}; null if unspecified. */
    public @Nullable String durability() {
        return durability;
    }

    /** The number of replicas that must acknowledge the request's writes before the response is sent. */
    public long replicas() {
        return replicas;
    }

    /** The timeout for replica acks; 0 if unspecified. */
    public long replicasTimeoutMillis() {
        return replicasTimeoutMillis;
    }

    /** Parses the arguments of a large frame now, on a worker thread, so that the event loop does not have to. */
    void parseEagerly() {
        try {
            payload = parsePayload();
        } catch (SynapException e) {
            // The event loop parses the arguments again, and the client receives the error then.
            payload = null;
        }
    }

    /** The client's id for the request; 0 if there is none. */
    public long id() {
        return id;
    }

    /** The request's sequence number in its idempotency session; 0 if there is none. */
    public long number() {
        return number;
    }

    /** The number of times that the client has sent the request; 0 if unspecified. */
    public long attempt() {
        return attempt;
    }

    /** The ID that all attempts of the request share; NONE if there is none. */
    public IdempotencySessionId retryId() {
        return retryId;
    }

    /** The trace context; null if there is none. */
    public @Nullable String traceparent() {
        return traceparent;
    }

    /** The command's name; empty if there is none. */
    public String command() {
        return command;
    }

    /**
     * The arguments.
     *
     * @throws SynapException MALFORMED
     */
    public JsonObjectReader payload() {
        JsonObjectReader parsed = payload;
        if (parsed == null) {
            parsed = parsePayload();
            payload = parsed;
        }
        return parsed;
    }

    private JsonObjectReader parsePayload() {
        return JsonObjectReader.of(parseTree());
    }

    /** The request as the client has encoded it. */
    byte[] encoded() {
        return Arrays.copyOfRange(frame, from, to);
    }

    ObjectNode parseTree() {
        return new ProtoArgumentParser(new ProtobufReader(frame, from, to, ProtoFrame.POLICY)).parsePayload();
    }
}
