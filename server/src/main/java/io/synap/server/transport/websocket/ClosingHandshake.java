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
    /**
     * The server's side of the connection.
     *
     * <pre>
     * OPEN    → CLOSING   the server closes, or the input is over and no command remains to be forwarded
     * CLOSING → FINISHED  the input is over, and all output has been passed to the socket
     * any     → RELEASED  the socket has closed, and no command remains to be forwarded
     * </pre>
     */
    private enum State {
        /** Commands are executed and forwarded. */
        OPEN,
        /** Commands are cancelled, and the close frame follows the earlier output. */
        CLOSING,
        /** The server ends its output, and waits for the socket to close. */
        FINISHED,
        /** The connection has released its resources. */
        RELEASED
    }

    /**
     * The client's side of the connection. The input is over in every state but OPEN.
     *
     * <pre>
     * OPEN → CLOSED, ENDED → CLOSED_AND_ENDED  the close frame, or a protocol error, is parsed
     * OPEN → ENDED, CLOSED → CLOSED_AND_ENDED  the client closes or half-closes the socket
     * </pre>
     */
    private enum Input {
        OPEN,
        /** Further input is discarded. */
        CLOSED,
        /** The connection lingers, and still parses its queued input. */
        ENDED,
        /** The connection lingers, and discards its queued input. */
        CLOSED_AND_ENDED
    }

    /** The timeout for the client's close frame. */
    private static final long CLOSE_TIMEOUT_NANOS = 5_000_000_000L;

    private final ChannelHandlerContext context;
    private final WebSocketOutput output;
    private State state = State.OPEN;
    private Input input = Input.OPEN;
    private int code = CloseCode.ABNORMAL;
    private long startNanos;

    ClosingHandshake(ChannelHandlerContext context, WebSocketOutput output) {
        this.context = context;
        this.output = output;
    }

    /** Sends a close frame after all earlier output. The code ABNORMAL has no frame. Only the first call counts. */
    void start(int closeCode, String reason) {
        if (state == State.OPEN) {
            state = State.CLOSING;
            code = closeCode;
            startNanos = System.nanoTime();
            if (closeCode != CloseCode.ABNORMAL) {
                output.queueCloseFrame(closeCode, reason);
            }
        }
    }

    boolean isOpen() {
        return state == State.OPEN;
    }

    void markReleased() {
        state = State.RELEASED;
    }

    boolean isReleased() {
        return state == State.RELEASED;
    }

    /**
     * Stops waiting for the client's close frame: it has arrived, or could not be recognized after a protocol error.
     */
    void clientClosed() {
        input = isLingering() ? Input.CLOSED_AND_ENDED : Input.CLOSED;
    }

    void clientClosed(int clientCode) {
        code = isOpen() ? clientCode : code;
        clientClosed();
    }

    /** Called when the client has closed or half-closed the socket. */
    void inputEnded() {
        if (state == State.FINISHED) {
            abort();
        } else {
            linger();
        }
    }

    /**
     * Keeps the connection open after the end of the input, so that commands can still be forwarded and replies sent.
     */
    void linger() {
        if (!isLingering()) {
            input = isClientClosed() ? Input.CLOSED_AND_ENDED : Input.ENDED;
            startNanos = System.nanoTime();
        }
    }

    boolean isLingering() {
        return input == Input.ENDED || input == Input.CLOSED_AND_ENDED;
    }

    boolean isClientClosed() {
        return input == Input.CLOSED || input == Input.CLOSED_AND_ENDED;
    }

    /** Returns the close code, for metrics. */
    int code() {
        return code;
    }

    /** Closes the connection when neither side has more to send, and all output is sent. */
    void finish() {
        if (state == State.CLOSING && input != Input.OPEN && output.isEmpty()) {
            state = State.FINISHED;
            output.whenSent(this::endOutput);
        }
    }

    /**
     * Closes only the sending direction. If the socket were closed while the client still sends, the close frame could
     * get lost. Then the client closes the connection, or the timeout does.
     */
    private void endOutput() {
        if (!isLingering() && context.channel() instanceof DuplexChannel duplex && duplex.isActive()) {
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
