package io.synap.server.transport.websocket;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.DuplexChannel;

/** The closing handshake of one connection (RFC 6455, section 7). Confined to its event loop. */
final class ClosingHandshake {
    /** The timeout for the client's close frame. */
    private static final long CLIENT_NANOS_MAX = 5_000_000_000L;

    private final ChannelHandlerContext context;
    private final WebSocketOutput output;
    private boolean started;
    private boolean clientClosed;
    private boolean finished;
    private int code = CloseCode.ABNORMAL;
    private long startNanos;

    ClosingHandshake(ChannelHandlerContext context, WebSocketOutput output) {
        this.context = context;
        this.output = output;
    }

    /** Sends a close frame after all earlier output. Does nothing if one was sent already. */
    void start(int closeCode, String reason) {
        if (!started) {
            started = true;
            code = closeCode;
            startNanos = System.nanoTime();
            output.close(closeCode, reason);
        }
    }

    boolean isStarted() {
        return started;
    }

    /** The client has sent its close frame, or has broken the protocol, so that it could not be recognized. */
    void clientClosed() {
        clientClosed = true;
    }

    boolean isClientClosed() {
        return clientClosed;
    }

    /** The code for the counters. */
    int code() {
        return code;
    }

    /** Closes the connection when both sides have sent their close frame and all output is sent. */
    void finish() {
        if (clientClosed && !finished && output.isEmpty()) {
            finished = true;
            output.whenSent(this::endOutput);
        }
    }

    /**
     * Closes only the sending direction. If the socket were closed while the client still sends, the close frame could
     * get lost. Then the client closes the connection, or the timeout does.
     */
    private void endOutput() {
        if (context.channel() instanceof DuplexChannel duplex && duplex.isActive()) {
            var _ = duplex.shutdownOutput();
        } else {
            abort();
        }
    }

    void checkTimeout(long now) {
        if (now - startNanos > CLIENT_NANOS_MAX) {
            abort();
        }
    }

    void abort() {
        var _ = context.close();
    }
}
