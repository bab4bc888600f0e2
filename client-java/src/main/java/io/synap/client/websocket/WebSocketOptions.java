package io.synap.client.websocket;

import io.synap.client.tls.TlsFiles;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Options of the WebSocket transport. Immutable.
 *
 * @param endpoints for example ws://127.0.0.1:15500/ws, tried in this order
 * @param connectTimeout the timeout for one attempt
 * @param backoffMin the pause before the second round of attempts; it doubles each time, with jitter
 * @param backoffMax the longest pause
 * @param inFlightMax the maximum number of unanswered calls; the same number may wait to be sent
 * @param messageBytesMax the maximum size of a message to the server; at most the server's websocket.message_bytes_max
 * @param pingEvery after how long without data a ping is sent
 * @param silenceMax after how long without data the connection is closed
 * @param blockMax how long a call may block its caller's thread until there is room; if empty, until its deadline while
 * there is a connection, and not at all without one
 * @param closeMax how long closing waits for earlier calls
 * @param tls the files for endpoints with wss; they are read for each connection, so they can be replaced
 * @param authorization the value of the header Authorization for each connection; empty for none
 */
public record WebSocketOptions(
        List<URI> endpoints,
        Duration connectTimeout,
        Duration backoffMin,
        Duration backoffMax,
        int inFlightMax,
        int messageBytesMax,
        Duration pingEvery,
        Duration silenceMax,
        Optional<Duration> blockMax,
        Duration closeMax,
        TlsFiles tls,
        Supplier<String> authorization) {
    /** Sends no credentials. */
    public static final Supplier<String> ANONYMOUS = () -> "";

    /** The default of {@code closeMax}. */
    public static final Duration CLOSE_MAX = Duration.ofSeconds(5);

    public WebSocketOptions(
            List<URI> endpoints,
            Duration connectTimeout,
            Duration backoffMin,
            Duration backoffMax,
            int inFlightMax,
            int messageBytesMax,
            Duration pingEvery,
            Duration silenceMax) {
        this(
                endpoints,
                connectTimeout,
                backoffMin,
                backoffMax,
                inFlightMax,
                messageBytesMax,
                pingEvery,
                silenceMax,
                Optional.empty(),
                CLOSE_MAX);
    }

    public WebSocketOptions(
            List<URI> endpoints,
            Duration connectTimeout,
            Duration backoffMin,
            Duration backoffMax,
            int inFlightMax,
            int messageBytesMax,
            Duration pingEvery,
            Duration silenceMax,
            Optional<Duration> blockMax,
            Duration closeMax) {
        this(
                endpoints,
                connectTimeout,
                backoffMin,
                backoffMax,
                inFlightMax,
                messageBytesMax,
                pingEvery,
                silenceMax,
                blockMax,
                closeMax,
                TlsFiles.NONE,
                ANONYMOUS);
    }

    public WebSocketOptions {
        endpoints = List.copyOf(endpoints);
        if (endpoints.isEmpty()) {
            throw new IllegalArgumentException("the list of endpoints is empty");
        }
        checkInFlight(inFlightMax);
    }

    /**
     * @throws IllegalArgumentException unless it is a power of two within the session's window
     */
    public static void checkInFlight(int calls) {
        if (calls < 1 || Integer.bitCount(calls) != 1 || calls > ClientIdempotencySession.WINDOW) {
            throw new IllegalArgumentException(
                    "inFlightMax must be a power of two up to " + ClientIdempotencySession.WINDOW + ", not " + calls);
        }
    }
}
