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
        void head(int status, Map<String, String> headers);

        void body(byte[] part);
    }

    CompletableFuture<List<InetAddress>> resolve(String host);

    /**
     * Sends a POST to this address, whatever the host of the URL resolves to, and follows no redirect. The result is the status.
     * Cancelling it closes the connection.
     */
    CompletableFuture<Integer> post(URI url, InetAddress address, Map<String, String> headers, byte[] body);

    /** As {@link #post} with any method, and reads the answer. The result is complete after its last part. */
    CompletableFuture<?> send(
            String method, URI url, InetAddress address, Map<String, String> headers, byte[] body, Receiver to);

    /**
     * Sends plain text. Cancelling the result closes the connection.
     *
     * @param id for the Message-ID
     * @param subject one line
     */
    CompletableFuture<?> mail(String id, List<String> to, String subject, String text);
}
