package io.synap.client.websocket;

/** The opcodes of frames (RFC 6455, section 5.2). */
final class WebSocketOpcode {
    static final int CONTINUATION = 0;
    static final int TEXT = 1;
    static final int BINARY = 2;
    static final int CLOSE = 8;
    static final int PING = 9;
    static final int PONG = 10;

    private WebSocketOpcode() {}
}
