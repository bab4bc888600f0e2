package io.synap.client;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;

/** Parses the address of a server. Stateless. */
final class EndpointParser {
    private static final String PATH = "/ws";
    private static final int PORT = 15500;

    private EndpointParser() {}

    static URI parse(String address) {
        try {
            URI given = new URI(address.contains("://") ? address : "ws://" + address);
            String host = given.getHost();
            if (host == null) {
                throw wrong(address);
            }
            int port = given.getPort() < 0 ? PORT : given.getPort();
            return new URI(scheme(given.getScheme(), address), null, host, port, PATH, null, null);
        } catch (URISyntaxException e) {
            throw wrong(address);
        }
    }

    private static String scheme(String given, String address) {
        return switch (given.toLowerCase(Locale.ROOT)) {
            case "ws", "http" -> "ws";
            case "wss", "https" -> "wss";
            default -> throw wrong(address);
        };
    }

    private static IllegalArgumentException wrong(String address) {
        return new IllegalArgumentException(
                "invalid endpoint: '" + address + "'; write host:port, ws://host:port, or wss://host:port for TLS");
    }
}
