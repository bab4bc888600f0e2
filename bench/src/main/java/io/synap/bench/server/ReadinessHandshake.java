package io.synap.bench.server;

import io.synap.bench.load.LoopbackSockets;
import java.io.IOException;
import java.net.Socket;

/**
 * The readiness check of a server without RESP: the bytes that a client must send, and the first bytes of the
 * answer. Both texts are Latin-1. Immutable.
 */
record ReadinessHandshake(String sent, String expected) {
    /** AMQP 0-9-1, section 4.2.2: the server answers a protocol header with a method frame, whose type is 1. */
    static final ReadinessHandshake AMQP = new ReadinessHandshake("AMQP\u0000\u0000\u0009\u0001", "\u0001");

    static final ReadinessHandshake NATS = new ReadinessHandshake("", "INFO ");

    /** Not PING, which Infinispan answers with another type than Redis. */
    static final ReadinessHandshake RESP = new ReadinessHandshake("*1\r\n$6\r\nDBSIZE\r\n", ":");

    static final ReadinessHandshake MEMCACHED = new ReadinessHandshake("version\r\n", "VERSION ");
    /** ApiVersions in version 0; the reply begins with its length, which is less than 65,536. */
    static final ReadinessHandshake KAFKA =
            new ReadinessHandshake("\0\0\0\n" + "\0\22\0\0" + "\0\0\0\0" + "\0\0", "\0\0");

    static final ReadinessHandshake HTTP = new ReadinessHandshake("GET / HTTP/1.0\r\n\r\n", "HTTP/1.");

    /** It is enough that the server accepts connections. */
    static final ReadinessHandshake NONE = new ReadinessHandshake("", "");

    private static final int TIMEOUT_MILLIS = 2_000;

    /** False if the server accepts the connection but answers something else, or nothing. */
    boolean heard(int port) throws IOException {
        try (Socket socket = LoopbackSockets.socket(port)) {
            socket.setSoTimeout(TIMEOUT_MILLIS);
            return LoopbackSockets.exchange(socket, sent, expected.length()).equals(expected);
        }
    }
}
