package io.synap.extension.http;

import java.net.InetAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The connections to webhooks, AI providers and the SMTP server, which the server provides. No method waits. Thread-safe. */
public interface HttpAndMailTransport {
    /** Gets an answer while it arrives. No method may wait. */
    interface Receiver {
        /** @param headers with names in lower case */
        void onHeaders(int status, Map<String, String> headers);

        void onBodyChunk(byte[] chunk);
    }

    /** The addresses of the host of a URL. None if only the proxy for HTTPS can resolve it. */
    CompletableFuture<List<InetAddress>> resolve(URI url);

    /**
     * Sends a request to the first of these addresses that accepts a connection, and follows no redirect. The result is complete
     * after the last part of the answer. Cancelling it closes the connection.
     */
    CompletableFuture<?> send(
            String method, URI url, List<InetAddress> addresses, Map<String, String> headers, byte[] body, Receiver receiver);

    /**
     * Sends plain text. The result has the recipients that the server has accepted; cancelling it closes the connection. It fails with a
     * {@link DeliveryException} if the only recipient is refused.
     *
     * @param id for the Message-ID
     * @param subject one line
     */
    CompletableFuture<List<String>> mail(String id, List<String> to, String subject, String text);
}
