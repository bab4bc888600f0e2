package io.synap.server.transport.websocket;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.DuplexChannel;

/**
 * The closing handshake of one connection (RFC 6455, section 7). Confined to its event loop.
 *
 * <p>A single server has executed a client's commands when it reads the end of the connection. A member may still have to forward
 * them, so it delays its close frame, or lingers after the end of the input. A client that half-closes gets the replies that are due.
 */
final class ClosingHandshake {
    /** The timeout for the client's close frame. */
    private static final long CLIENT_NANOS_MAX = 5_000_000_000L;

    private final ChannelHandlerContext context;
    private final WebSocketOutput output;
    private boolean started;
    private boolean clientClosed;
    private boolean finished;
    private boolean lingering;
    private int code = CloseCode.ABNORMAL;
    private long startNanos;

    ClosingHandshake(ChannelHandlerContext context, WebSocketOutput output) {
        this.context = context;
        this.output = output;
    }

    /** Sends a close frame after all earlier output. The code ABNORMAL has no frame. Only the first call counts. */
    void start(int closeCode, String reason) {
        if (!started) {
            started = true;
            code = closeCode;
            startNanos = System.nanoTime();
            if (closeCode != CloseCode.ABNORMAL) {
                output.close(closeCode, reason);
            }
        }
    }

    boolean isStarted() {
        return started;
    }

    /** The client has sent its close frame, or has broken the protocol, so that it could not be recognized. */
    void clientClosed() {
        clientClosed = true;
    }

    void clientClosed(int clientCode) {
        code = started ? code : clientCode;
        clientClosed = true;
    }

    /** The client has closed its side of the socket, or all of it. */
    void inputEnded() {
        if (finished) {
            abort();
        } else {
            linger();
        }
    }

    /** No more input arrives. Commands may still have to be forwarded, and replies to be sent. */
    void linger() {
        if (!lingering) {
            lingering = true;
            startNanos = System.nanoTime();
        }
    }

    boolean isLingering() {
        return lingering;
    }

    boolean isClientClosed() {
        return clientClosed;
    }

    /** The code for the counters. */
    int code() {
        return code;
    }

    /** Closes the connection when neither side has more to send, and all output is sent. */
    void finish() {
        if (started && (clientClosed || lingering) && !finished && output.isEmpty()) {
            finished = true;
            output.whenSent(this::endOutput);
        }
    }

    /**
     * Closes only the sending direction. If the socket were closed while the client still sends, the close frame could
     * get lost. Then the client closes the connection, or the timeout does.
     */
    private void endOutput() {
        if (!lingering && context.channel() instanceof DuplexChannel duplex && duplex.isActive()) {
            var _ = duplex.shutdownOutput();
        } else {
            abort();
        }
    }

    boolean isOverdue(long now) {
        return now - startNanos > CLIENT_NANOS_MAX;
    }

    void checkTimeout(long now) {
        if (isOverdue(now)) {
            abort();
        }
    }

    void abort() {
        var _ = context.close();
    }
}
