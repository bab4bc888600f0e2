package io.synap.server.core.socket;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.util.AsciiString;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the response encoder of Vert.x on one HTTP/1 connection. Confined to its event loop.
 *
 * <p>Vert.x validates and hashes each header, and copies it to native memory in four parts. Here the headers that every response has
 * bypass its map, and all are copied at once. A complete response is flushed through a {@link ReplyFlushQueue}.
 */
public final class Http1ResponseEncoder extends HttpResponseEncoder {
    /** The colon, space, CR and LF of a header line. */
    private static final int HEADER_DELIMITER_BYTES = 4;

    /** Vert.x removes the encoder by this name when a connection switches to another protocol. */
    private static final String NAME = "httpEncoder";

    /** The flush queue and the header buffer of one event loop. Confined to that loop. */
    public static final class Shared {
        private final ReplyFlushQueue<Http1ResponseEncoder> flushes;
        /** Grows to the largest response header block, which the request header limits bound. */
        private byte[] headerBuffer = new byte[1024];

        public Shared(Executor eventLoop) {
            this.flushes = new ReplyFlushQueue<>(eventLoop, Http1ResponseEncoder::flushQueued);
        }
    }

    private final Shared shared;
    private List<CharSequence> defaultHeaders = List.of();
    private boolean isHeadRequest;
    private boolean wroteFullResponse;
    /** The context of the queued flush; null if none is queued. */
    private @Nullable ChannelHandlerContext queuedContext;

    private Http1ResponseEncoder(Shared shared) {
        this.shared = shared;
    }

    /** Installs an encoder before the first response. */
    public static Http1ResponseEncoder install(ChannelPipeline pipeline, Shared shared) {
        Http1ResponseEncoder encoder = new Http1ResponseEncoder(shared);
        pipeline.replace(NAME, NAME, encoder);
        return encoder;
    }

    /** Begins the next request. The response to HEAD has no body, not even the last chunk. */
    public void beginRequest(boolean isHead) {
        isHeadRequest = isHead;
    }

    /**
     * Sets the headers that the next response gets, unless it has one of the same name.
     *
     * @param namesAndValues alternating. They are not validated, so they must not contain unchecked input
     */
    public void setDefaultHeaders(List<CharSequence> namesAndValues) {
        defaultHeaders = namesAndValues;
    }

    @Override
    protected boolean isContentAlwaysEmpty(HttpResponse response) {
        return isHeadRequest || super.isContentAlwaysEmpty(response);
    }

    @Override
    protected void encodeHeaders(HttpHeaders headers, ByteBuf target) {
        int size = 0;
        for (int i = 0; i < defaultHeaders.size(); i += 2) {
            CharSequence name = defaultHeaders.get(i);
            if (!headers.contains(name)) {
                size = appendHeader(name, defaultHeaders.get(i + 1), size);
            }
        }
        defaultHeaders = List.of();
        for (Iterator<Map.Entry<CharSequence, CharSequence>> iterator = headers.iteratorCharSequence();
                iterator.hasNext(); ) {
            Map.Entry<CharSequence, CharSequence> header = iterator.next();
            size = appendHeader(header.getKey(), header.getValue(), size);
        }
        target.writeBytes(shared.headerBuffer, 0, size);
    }

    /** Appends a header line to the shared buffer, and returns the resulting size. */
    private int appendHeader(CharSequence name, CharSequence value, int size) {
        int colon = size + name.length();
        int end = colon + value.length() + HEADER_DELIMITER_BYTES;
        if (end > shared.headerBuffer.length) {
            shared.headerBuffer = Arrays.copyOf(shared.headerBuffer, 2 * end);
        }
        byte[] headerBuffer = shared.headerBuffer;
        copy(name, headerBuffer, size);
        headerBuffer[colon] = ':';
        headerBuffer[colon + 1] = ' ';
        copy(value, headerBuffer, colon + 2);
        headerBuffer[end - 2] = '\r';
        headerBuffer[end - 1] = '\n';
        return end;
    }

    private static void copy(CharSequence text, byte[] target, int offset) {
        if (text instanceof AsciiString ascii) {
            System.arraycopy(ascii.array(), ascii.arrayOffset(), target, offset, ascii.length());
            return;
        }
        String string = text.toString();
        for (int i = 0; i < string.length(); i++) {
            target[offset + i] = AsciiString.c2b(string.charAt(i));
        }
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) throws Exception {
        wroteFullResponse = message instanceof FullHttpResponse;
        super.write(context, message, promise);
    }

    @Override
    public void flush(ChannelHandlerContext context) {
        // Flush streamed responses and full write buffers immediately. Flushes of complete responses are batched per
        // event loop.
        if (!wroteFullResponse || !context.channel().isWritable()) {
            context.flush();
        } else if (queuedContext == null) {
            queuedContext = context;
            shared.flushes.add(this, System.nanoTime());
        }
    }

    /** Does the flush that waits in the queue, if there is one. */
    public void flushQueued() {
        ChannelHandlerContext context = queuedContext;
        if (context != null) {
            queuedContext = null;
            context.flush();
        }
    }

    @Override
    public void close(ChannelHandlerContext context, ChannelPromise promise) {
        flushQueued();
        var _ = context.close(promise);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        flushQueued();
    }
}
