package io.synap.server.transport.http.grpc;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.util.ReferenceCountUtil;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells a gRPC client that has connected to the HTTP port which setting it needs. On a connection without TLS, this
 * handler responds to the HTTP/2 preface with GOAWAY, and removes itself on any other request. Confined to its event
 * loop.
 */
public final class GrpcPortHint extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(GrpcPortHint.class);
    private static final String HINT = "http.port serves no gRPC, and HTTP/2 only with TLS;"
            + " for OTLP use http.grpc_port, or OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf";
    private static final AtomicBoolean LOGGED = new AtomicBoolean();

    private boolean refused;

    /** Returns the hint, and logs it once, because not every SDK shows it. Thread-safe. */
    public static String report(String client) {
        if (!LOGGED.getAndSet(true)) {
            LOG.warn("the client {} is refused: {}", client, HINT);
        }
        return HINT;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (!refused
                && message instanceof HttpRequest request
                && request.method().name().equals("PRI")) {
            refused = true;
            goAway(context, report(String.valueOf(context.channel().remoteAddress())));
        }
        if (refused) {
            ReferenceCountUtil.release(message);
        } else {
            context.pipeline().remove(this);
            context.fireChannelRead(message);
        }
    }

    private static void goAway(ChannelHandlerContext context, String reason) {
        ByteBuf frames = context.alloc().buffer();
        Http2CodecUtil.writeFrameHeader(frames, 0, Http2FrameTypes.SETTINGS, new Http2Flags(), 0);
        Http2CodecUtil.writeFrameHeader(
                frames, 2 * Integer.BYTES + reason.length(), Http2FrameTypes.GO_AWAY, new Http2Flags(), 0);
        // The GOAWAY payload consists of the last stream ID, the error code and the debug data.
        frames.writeInt(0)
                .writeInt((int) Http2Error.HTTP_1_1_REQUIRED.code())
                .writeCharSequence(reason, StandardCharsets.US_ASCII);
        // Bypasses the HTTP/1 encoder. The client or the header timeout closes the connection, because closing it here
        // could discard the frames.
        var _ = context.pipeline().firstContext().writeAndFlush(frames);
    }
}
