package io.synap.cli.command;

import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import java.util.List;
import java.util.Map;

/** Gives hints for the usual errors when connecting to a running server. Stateless. */
final class ConnectionErrorHints {
    private static final String PORT_OR_TLS = "use the server's port for HTTP, and https://HOST:PORT if it has TLS";

    /** By a part of the reason, because Java reports all of these with the same classes. */
    private static final List<Map.Entry<String, String>> ADVICE = List.of(
            Map.entry("PKIX path", "name the authority of the server's certificate with --cacert FILE"),
            Map.entry("SSL message", "the server has no TLS on this port, so omit https://"),
            Map.entry("does not speak HTTP", PORT_OR_TLS),
            Map.entry("received no bytes", PORT_OR_TLS),
            Map.entry("without a close frame", PORT_OR_TLS),
            Map.entry("handshake timed out", "a member of a cluster waits for a leader, see 'synap cluster status'"));

    private ConnectionErrorHints() {}

    /** The failure with advice, if there is any. */
    static SynapClientException added(SynapClientException failure) {
        boolean isUnsent = failure.is(ClientFault.NOT_CONNECTED);
        // A server with TLS closes the connection when it reads a plain request.
        if (!isUnsent
                && !(failure.is(ClientFault.CONNECTION_LOST) && failure.detail().contains("received no bytes"))) {
            return failure;
        }
        return ADVICE.stream()
                .filter(each -> failure.detail().contains(each.getKey()))
                .findFirst()
                .map(each -> SynapClientException.of(
                        isUnsent ? ClientFault.NOT_CONNECTED : ClientFault.CONNECTION_LOST,
                        failure.detail() + "\nhint: " + each.getValue(),
                        failure))
                .orElse(failure);
    }
}
