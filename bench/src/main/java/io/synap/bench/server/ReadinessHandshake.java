package io.synap.bench.server;

import io.synap.bench.load.LoopbackSockets;
import java.io.IOException;
import java.net.Socket;

/**
 * A protocol-specific readiness check: the bytes to send, and the expected prefix of the response. Both are Latin-1.
 * Immutable.
 */
record ReadinessHandshake(String sent, String expected) {
    /** AMQP 0-9-1, section 4.2.2: the server answers a protocol header with a method frame, whose type is 1. */
    static final ReadinessHandshake AMQP = new ReadinessHandshake("AMQP\u0000\u0000\u0009\u0001", "\u0001");

    static final ReadinessHandshake NATS = new ReadinessHandshake("", "INFO ");

    /** Uses DBSIZE, because Infinispan's reply to PING has a different RESP type than Redis's. */
    static final ReadinessHandshake RESP = new ReadinessHandshake("*1\r\n$6\r\nDBSIZE\r\n", ":");

    static final ReadinessHandshake MEMCACHED = new ReadinessHandshake("version\r\n", "VERSION ");
    /** ApiVersions in version 0; the reply begins with its length, which is less than 65,536. */
    static final ReadinessHandshake KAFKA =
            new ReadinessHandshake("\0\0\0\n" + "\0\22\0\0" + "\0\0\0\0" + "\0\0", "\0\0");

    static final ReadinessHandshake HTTP = new ReadinessHandshake("GET / HTTP/1.0\r\n\r\n", "HTTP/1.");

    /** Checks only that the server accepts connections. */
    static final ReadinessHandshake NONE = new ReadinessHandshake("", "");

    private static final int TIMEOUT_MILLIS = 2_000;

    /** Performs the handshake, and returns whether the response has the expected prefix. */
    boolean succeeds(int port) throws IOException {
        try (Socket socket = LoopbackSockets.socket(port)) {
            socket.setSoTimeout(TIMEOUT_MILLIS);
            return LoopbackSockets.exchange(socket, sent, expected.length()).equals(expected);
        }
    }
}
