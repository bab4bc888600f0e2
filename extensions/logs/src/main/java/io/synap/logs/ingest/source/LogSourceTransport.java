package io.synap.logs.ingest.source;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Network I/O for log sources, provided by the server. Thread-safe. */
public interface LogSourceTransport {
    /** An open port. */
    interface Port extends AutoCloseable {
        /** The number of refused connections, or of datagrams that the kernel dropped, since the port was opened. */
        long droppedCount();

        /** Ends the connections, and waits for their receivers. */
        @Override
        void close();
    }

    /**
     * The response to a GET.
     *
     * @param headers keyed by lower-case name
     * @param body the requested range, at index 0 of its backing array; empty unless the status is 200 or 206
     * @param more whether the body continues after that range
     */
    record Response(int status, Map<String, String> headers, ByteBuffer body, boolean more) {}

    /** @param receiver reads a connection to its end, on a thread for that connection */
    Port listenTcp(String host, int port, Consumer<InputStream> receiver) throws IOException;

    /** @param receiver gets the sender and the bytes of each datagram, on one thread */
    Port listenUdp(String host, int port, BiConsumer<InetAddress, byte[]> receiver) throws IOException;

    /** Resolves the URL's host. Returns an empty list if only the HTTPS proxy can resolve it. */
    List<InetAddress> resolve(URI url) throws IOException;

    /**
     * Sends a GET to the first of these addresses that accepts a connection, and follows no redirect. Cancelling the result
     * closes the connection.
     *
     * @param from the first byte of the body that is wanted; the bytes before it are skipped if the server sends them
     */
    CompletableFuture<Response> get(
            URI url, List<InetAddress> addresses, Map<String, String> headers, long from, int bytesMax);

    /**
     * Reserves a file descriptor from the budget shared with the process's connections.
     *
     * @return a callback that releases the reservation
     * @throws IOException if the open file limit is reached
     */
    Runnable reserveFile() throws IOException;
}
