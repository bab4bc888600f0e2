package io.synap.server.transport.websocket;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.DuplexChannel;

/**
 * The closing handshake of one connection (RFC 6455, section 7). Confined to its event loop.
 *
 * <p>A standalone server has executed all of a client's commands by the time it reads the end of the input. A cluster
 * member may still have to forward them, so it delays its close frame, or lingers after the end of the input. A client
 * that half-closes still gets its pending replies.
 */
final class ClosingHandshake {
    /** The timeout for the client's close frame. */
    private static final long CLOSE_TIMEOUT_NANOS = 5_000_000_000L;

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
                output.queueCloseFrame(closeCode, reason);
            }
        }
    }

    boolean isStarted() {
        return started;
    }

    /**
     * Stops waiting for the client's close frame: it has arrived, or could not be recognized after a protocol error.
     */
    void clientClosed() {
        clientClosed = true;
    }

    void clientClosed(int clientCode) {
        code = started ? code : clientCode;
        clientClosed = true;
    }

    /** Called when the client has closed or half-closed the socket. */
    void inputEnded() {
        if (finished) {
            abort();
        } else {
            linger();
        }
    }

    /**
     * Keeps the connection open after the end of the input, so that commands can still be forwarded and replies sent.
     */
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

    /** Returns the close code, for metrics. */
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
        return now - startNanos > CLOSE_TIMEOUT_NANOS;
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
