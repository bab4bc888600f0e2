package io.synap.cli.command;

import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Locale;

/** The address of a server. Immutable. */
public record ServerAddress(boolean secure, String host, int port) {
    public static final int PORT_DEFAULT = 15500;

    private static final int PORT_MAX = 65_535;
    private static final int PROBE_MILLIS = 3000;

    /** @throws IllegalArgumentException if the text is not an address */
    public static ServerAddress parse(String text) {
        return parse(text, PORT_DEFAULT);
    }

    /** As {@link #parse(String)}, with another default port. */
    public static ServerAddress parse(String text, int portDefault) {
        String errorMessage = "'" + text + "' is not a server address; use host:port";
        URI uri;
        try {
            uri = new URI(text.contains("://") ? text : "http://" + text);
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException(errorMessage, e);
        }
        String host = uri.getHost();
        // Java would interpret a bare port, such as 15500, as an IP address.
        if (host == null || uri.getPort() > PORT_MAX || host.matches("[0-9]{2,5}")) {
            throw new IllegalArgumentException(errorMessage);
        }
        String scheme = uri.getScheme().toLowerCase(Locale.ROOT);
        return new ServerAddress(
                List.of("https", "wss", "rediss").contains(scheme),
                host,
                uri.getPort() < 0 ? portDefault : uri.getPort());
    }

    /**
     * Returns the first server that accepts TCP connections. This probe reports an unreachable server immediately
     * instead of after the deadline.
     */
    public static ServerAddress firstListening(List<String> servers) {
        StringBuilder reasons = new StringBuilder();
        for (String server : servers) {
            ServerAddress address = parse(server);
            try (Socket socket = new Socket()) {
                socket.connect(new InetSocketAddress(address.bareHost(), address.port), PROBE_MILLIS);
                return address;
            } catch (IOException e) {
                reasons.append(reasons.isEmpty() ? "" : "; ")
                        .append("no server at ")
                        .append(address)
                        .append(" (")
                        .append(e instanceof UnknownHostException ? "no such host" : e.getMessage())
                        .append(')');
            }
        }
        throw SynapClientException.of(ClientFault.NOT_CONNECTED, reasons.toString(), null);
    }

    /** The host without the brackets of an IPv6 address. */
    public String bareHost() {
        return host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
    }

    public URI http(String path) {
        return URI.create((secure ? "https" : "http") + "://" + this + path);
    }

    @Override
    public String toString() {
        return host + ":" + port;
    }
}
