package io.synap.server.transport.http;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.core.value.BoundedJsonParser;
import java.io.InputStream;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The body of a request, from its arrival until there is a reply. Confined to its event loop. */
final class RequestBody {
    private static final byte[] NONE = new byte[0];

    private byte[] content = NONE;
    private int size;
    private @Nullable JsonNode json;
    /** Null if the request has no body. */
    private @Nullable RequestBodyReader reader;

    private @Nullable RequestBodyStream stream;

    void arrivesAs(RequestBodyStream parts) {
        stream = parts;
    }

    /** The body of a route that streams it. */
    InputStream stream() {
        RequestBodyStream parts = Objects.requireNonNull(stream);
        parts.open();
        return parts;
    }

    /** Whether it is streamed, and the client has more to send. */
    boolean isArriving() {
        return stream != null && stream.isArriving();
    }

    void arrives(RequestBodyReader by) {
        reader = by;
    }

    void arrived(byte[] bytes) {
        content = bytes;
        size = bytes.length;
    }

    /** Sets what the content is as JSON, if another thread has read it. */
    void parsed(JsonNode read) {
        json = read;
    }

    byte[] content() {
        return content;
    }

    /** Its size, also after the release. */
    int size() {
        return size;
    }

    JsonNode json() {
        JsonNode read = json;
        if (read == null) {
            read = BoundedJsonParser.read(content);
            json = read;
        }
        return read;
    }

    void reserveEmbedded(long bytes) {
        Objects.requireNonNull(reader).reserveEmbedded(bytes);
    }

    /** Releases the memory, which is not needed once there is a reply. Further calls do nothing. */
    void release() {
        content = NONE;
        json = null;
        if (reader != null) {
            reader.release();
        }
        if (stream != null) {
            size = (int) Math.min(Integer.MAX_VALUE, stream.arrived());
            stream.release();
        }
    }
}
