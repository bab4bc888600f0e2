package io.synap.extension.http;

import java.net.InetAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The server's outbound transport for webhooks, AI providers and SMTP. All methods are non-blocking. Thread-safe. */
public interface HttpAndMailTransport {
    /** Receives a streamed HTTP response. Callbacks must not block. */
    interface Receiver {
        /** @param headers keyed by lower-case name */
        void onHeaders(int status, Map<String, String> headers);

        void onBodyChunk(byte[] chunk);
    }

    /** Resolves the URL's host. The list is empty if only the HTTPS proxy can resolve it. */
    CompletableFuture<List<InetAddress>> resolve(URI url);

    /**
     * Sends a request to the first address that accepts a connection, without following redirects. The future completes
     * after the last response chunk. Cancelling it closes the connection.
     */
    CompletableFuture<?> send(
            String method,
            URI url,
            List<InetAddress> addresses,
            Map<String, String> headers,
            byte[] body,
            Receiver receiver);

    /**
     * Sends a plain-text email. The future yields the accepted recipients, or fails with {@link DeliveryException} if
     * the only recipient is rejected. Cancelling it closes the connection.
     *
     * @param id used in the Message-ID header
     * @param subject a single line
     */
    CompletableFuture<List<String>> mail(String id, List<String> to, String subject, String text);
}
