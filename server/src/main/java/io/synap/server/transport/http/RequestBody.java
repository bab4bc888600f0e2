package io.synap.server.transport.http;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.core.value.BoundedJsonParser;
import java.io.InputStream;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The body of a request, buffered or streamed, from its arrival until the response. Confined to its event loop. */
final class RequestBody {
    private static final byte[] NONE = new byte[0];

    private byte[] content = NONE;
    private int size;
    private @Nullable JsonNode json;
    /** Null if the request has no body. */
    private @Nullable RequestBodyReader reader;

    private @Nullable RequestBodyStream stream;

    void setStream(RequestBodyStream bodyStream) {
        stream = bodyStream;
    }

    /** The body of a route that streams it. */
    InputStream stream() {
        RequestBodyStream bodyStream = Objects.requireNonNull(stream);
        bodyStream.open();
        return bodyStream;
    }

    /** Returns whether the body is streamed and the client has more to send. */
    boolean isArriving() {
        return stream != null && stream.isArriving();
    }

    void setReader(RequestBodyReader bodyReader) {
        reader = bodyReader;
    }

    /** Whether the body is in memory. Once buffering has started, the request continues only after its end. */
    boolean isBuffered() {
        return reader != null;
    }

    void setContent(byte[] bytes) {
        content = bytes;
        size = bytes.length;
    }

    /** Stores the JSON tree that a worker thread has parsed from the content. */
    void setJson(JsonNode tree) {
        json = tree;
    }

    byte[] content() {
        return content;
    }

    /** Returns the body's size, which remains available after {@link #release}. */
    int size() {
        return size;
    }

    JsonNode json() {
        JsonNode tree = json;
        if (tree == null) {
            tree = BoundedJsonParser.read(content);
            json = tree;
        }
        return tree;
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
            size = (int) Math.min(Integer.MAX_VALUE, stream.receivedBytes());
            stream.release();
        }
    }
}
