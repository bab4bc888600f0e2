package io.synap.analysis.notification;

import java.net.InetAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The connections to webhooks and to the SMTP server, which the server provides. No method waits. Thread-safe. */
public interface Outside {
    CompletableFuture<List<InetAddress>> resolve(String host);

    /**
     * Sends a POST to this address, whatever the host of the URL resolves to, and follows no redirect. The result is the status.
     * Cancelling it closes the connection.
     */
    CompletableFuture<Integer> post(URI url, InetAddress address, Map<String, String> headers, byte[] body);

    /**
     * Sends plain text. Cancelling the result closes the connection.
     *
     * @param id for the Message-ID
     * @param subject one line
     */
    CompletableFuture<?> mail(String id, List<String> to, String subject, String text);
}
