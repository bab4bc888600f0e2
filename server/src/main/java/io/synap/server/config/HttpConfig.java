package io.synap.server.config;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The section {@code http}: HTTP and WebSocket. */
@ConfigSection("HTTP and WebSocket.")
public record HttpConfig(
        @Setting(value = "true", about = "Serve HTTP and WebSocket.")
        boolean enabled,

        @Setting(
                value = "127.0.0.1",
                about = "Listen address. An address that is not loopback needs a user, an API key or "
                        + "auth.enabled: false.")
        String host,

        @Setting(value = "15500", range = "0..65535", about = "Port; 0 selects a free port.")
        int port,

        @Setting(value = "10000", range = "1..1000000", about = "Maximum number of connections; more get HTTP 503.")
        int connectionsMax,

        @Setting(
                value = "10mb",
                range = "1kb..1gb",
                about = "Maximum size of a request body; larger ones are answered with 413.")
        long bodyBytesMax,

        @Setting(
                value = "16kb",
                range = "1kb..1mb",
                about = "Maximum size of all request headers; larger ones are answered with 431.")
        long headerBytesMax,

        @Setting(value = "60", range = "0..86400", about = "Idle timeout of a connection in seconds; 0: none.")
        int idleTimeoutSeconds,

        @Setting(
                value = "32kb",
                range = "0..1gb",
                about = "Size from which a reply is compressed with gzip for clients that accept it; 0: never.")
        long gzipBytesMin,

        @Setting(
                value = "[loopback]",
                pattern = HttpConfig.ORIGIN,
                form = "a list of loopback and of origins as browsers send them, such as"
                        + " [loopback, https://app.example.com, https://*.example.org]",
                about = "CORS origins that can use HTTP, server-sent events and WebSockets; loopback allows pages"
                        + " served by this machine on any port, [] allows none.")
        List<String> allowedOrigins,

        @Setting(
                value = "[]",
                pattern = "(\\*\\.)?[a-z0-9_-]+(\\.[a-z0-9_-]+)*",
                form = "a list of names in lower case, without ports, such as [synap, '*.synap.svc']",
                about = "Allowed values of the Host header besides localhost, on any port.")
        List<String> serverNames,

        @Setting(
                value = "auto",
                pattern = "(?!http://[^/]*:80(/|$)|https://[^/]*:443(/|$))https?://([a-z0-9._-]+|\\[[0-9a-f:.]+])"
                        + "(:[0-9]{1,5})?(/[A-Za-z0-9._~-]+)*/?",
                form = "an address in lower case and without the default port, such as https://logs.example.com",
                about = "Public base URL for the links that the server returns; auto uses that of each request.")
        Optional<String> publicUrl,

        @Setting(
                value = "[]",
                pattern = HttpConfig.NETWORK,
                form = "a list of IP addresses and networks, such as [127.0.0.1, 10.0.0.0/8, 'fd00::/8']",
                about = "Trusted reverse proxies, whose X-Forwarded-For or Forwarded header names the client.")
        List<String> trustedProxies,

        @Setting(value = "0", range = "0..65535", about = "Port for OTLP over gRPC, usually 4317; 0: none.")
        int grpcPort) {
    /**
     * Matches {@code loopback}, or an origin as browsers send it: lower case, without a path and without the default
     * port. The host may start with a wildcard.
     */
    static final String ORIGIN = "loopback"
            + "|(?!http:.*:80$|https:.*:443$)[a-z][a-z0-9+.-]*://"
            + "([a-z0-9._-]+|\\*(\\.[a-z0-9_-]+){2,}|\\[[0-9a-f:.]+])(:[0-9]{1,5})?";

    /** Matches an IPv4 or IPv6 address with an optional CIDR prefix length. */
    static final String NETWORK = "((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])(\\.(?!/|$)|(?=/|$))){4}(/(3[0-2]|[12]?[0-9]))?"
            + "|[0-9a-fA-F]*:[0-9a-fA-F:.]*(/(12[0-8]|1[01][0-9]|[0-9]?[0-9]))?";

    /** Returns the allowed origins, plus the origin of the public URL. */
    public List<String> origins() {
        Stream<String> publicOrigin = publicUrl.stream().map(url -> url.replaceFirst("(://[^/]+).*", "$1"));
        return Stream.concat(allowedOrigins.stream(), publicOrigin).toList();
    }

    /** Whether other machines can reach the port. */
    public boolean isExposed() {
        return !SettingConflict.LOOPBACK.matcher(host).matches();
    }
}
