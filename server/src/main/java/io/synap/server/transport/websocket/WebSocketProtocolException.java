package io.synap.server.transport.websocket;

/** A client has broken the protocol. The connection is closed with this code. The exception has no stack trace. */
final class WebSocketProtocolException extends RuntimeException {
    private final int code;

    WebSocketProtocolException(int code, String reason) {
        super(reason, null, false, false);
        this.code = code;
    }

    int code() {
        return code;
    }

    String reason() {
        return String.valueOf(getMessage());
    }
}
