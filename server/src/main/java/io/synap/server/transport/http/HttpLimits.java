package io.synap.server.transport.http;

/**
 * Limits of the HTTP server, for one client and for all. Thread-safe, immutable.
 *
 * @param bodyBytesMax largest request body; larger ones get 413
 * @param pendingBodyBytesMax all bodies that one event loop holds; above it, requests get 503
 * @param connectionsMax connections; further ones get 503 and are closed
 * @param headerBytesMax all headers of a request; larger ones get 431
 * @param uriBytesMax the first line of a request; longer ones get 414
 * @param headerTimeoutMillis from the opening of a connection to the end of its first headers
 * @param bodyTimeoutMillis from the end of the headers to the end of the body
 * @param idleTimeoutMillis between requests, and without progress while a reply is sent
 * @param gzipBytesMin replies from which size are compressed; 0 for none
 */
public record HttpLimits(
        int bodyBytesMax,
        long pendingBodyBytesMax,
        int connectionsMax,
        int headerBytesMax,
        int uriBytesMax,
        long headerTimeoutMillis,
        long bodyTimeoutMillis,
        long idleTimeoutMillis,
        int gzipBytesMin) {
    private static final int MIB = 1024 * 1024;

    public static final HttpLimits DEFAULTS = new HttpLimits(
            10 * MIB,
            64L * MIB,
            10_000,
            16 * 1024,
            // A key of the largest size with every byte percent-encoded, and some space for the rest.
            3 * 65_535 + 8 * 1024,
            10_000,
            60_000,
            60_000,
            32 * 1024);
}
