package io.synap.server.transport.http.header;

import io.netty.util.NetUtil;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.security.CidrRange;
import io.vertx.core.MultiMap;
import io.vertx.core.net.SocketAddress;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The reverse proxies whose {@code Forwarded} and {@code X-Forwarded-*} headers are trusted. Immutable.
 *
 * <p>Each proxy appends the address of its own client, so the list is read from the end: the last address that is not a
 * trusted proxy is the client. A client can forge the earlier entries.
 */
public final class TrustedProxies {
    /** No proxy is trusted. */
    public static final TrustedProxies NONE = new TrustedProxies(List.of());

    /**
     * The original client of a request, as reported by trusted proxies.
     *
     * @param address the client's address, without a port
     * @param scheme http or https; null if it is not reported
     * @param host the host that the client requested; null if it is not reported
     */
    public record Sender(
            String address,
            @Nullable String scheme,
            @Nullable String host) {}

    private final List<CidrRange> networks;

    /** @param networks IP addresses, and networks such as 10.0.0.0/8 */
    public TrustedProxies(List<String> networks) {
        this.networks = networks.stream().map(CidrRange::of).toList();
    }

    /** Parses an IP address, also in brackets, without asking DNS; null if the text is something else. */
    static @Nullable InetAddress address(String text) {
        byte[] bytes = NetUtil.createByteArrayFromIpAddressString(text);
        try {
            return bytes == null ? null : InetAddress.getByAddress(bytes);
        } catch (UnknownHostException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Whether a connection comes from a trusted proxy. */
    public boolean isTrusted(@Nullable SocketAddress peer) {
        InetAddress address =
                networks.isEmpty() || peer == null || peer.hostAddress() == null ? null : address(peer.hostAddress());
        return address != null && isTrusted(address);
    }

    private boolean isTrusted(InetAddress address) {
        return networks.stream().anyMatch(network -> network.contains(address.getHostAddress()));
    }

    /**
     * Returns the original client of a request that a trusted proxy has forwarded.
     *
     * @param proxy the proxy's address, which is used if the headers name no client
     * @throws SynapException MALFORMED if the headers are ambiguous or invalid
     */
    public Sender sender(MultiMap headers, String proxy) {
        List<String> forwarded = headers.getAll(HeaderNames.FORWARDED);
        List<String> addresses = headers.getAll(HeaderNames.FORWARDED_FOR);
        Sender sender = new Sender(
                addresses.isEmpty()
                        ? proxy
                        : clientAddress(List.of(String.join(",", addresses).split(",", -1))),
                normalizeScheme(singleValue(headers, HeaderNames.FORWARDED_PROTO)),
                singleValue(headers, HeaderNames.FORWARDED_HOST));
        if (forwarded.isEmpty()) {
            return sender;
        }
        // The standard Forwarded header (RFC 7239) takes precedence; X-Forwarded-* supplies the values that it lacks.
        Sender standard = senderFromForwardedHeader(ForwardedHeader.parse(String.join(",", forwarded)));
        if (!addresses.isEmpty() && !standard.address.equals(sender.address)) {
            // Most proxies write one of these headers and forward what the client has written into the other.
            throw malformed("Forwarded and X-Forwarded-For name different clients");
        }
        return new Sender(
                standard.address,
                standard.scheme == null ? sender.scheme : standard.scheme,
                standard.host == null ? sender.host : standard.host);
    }

    private Sender senderFromForwardedHeader(List<Map<String, String>> elements) {
        List<String> nodes = new ArrayList<>();
        for (Map<String, String> element : elements) {
            nodes.add(element.getOrDefault("for", ""));
        }
        Map<String, String> clientElement = elements.get(clientIndex(nodes));
        return new Sender(clientAddress(nodes), normalizeScheme(clientElement.get("proto")), clientElement.get("host"));
    }

    private String clientAddress(List<String> nodes) {
        return parseNode(nodes.get(clientIndex(nodes))).getHostAddress();
    }

    /** Returns the index of the last address that is not a trusted proxy, or 0 if all are trusted. */
    private int clientIndex(List<String> nodes) {
        int index = nodes.size() - 1;
        while (index > 0 && isTrusted(parseNode(nodes.get(index)))) {
            index--;
        }
        return index;
    }

    /** The address of a node: {@code 192.0.2.1}, {@code 192.0.2.1:80}, {@code 2001:db8::1} or {@code [2001:db8::1]:80}. */
    private static InetAddress parseNode(String text) {
        String node = text.strip();
        int bracket = node.startsWith("[") ? node.indexOf(']') : -1;
        int colon = node.indexOf(':');
        if (bracket > 0) {
            node = node.substring(1, bracket);
        } else if (colon > 0 && colon == node.lastIndexOf(':')) {
            node = node.substring(0, colon);
        }
        InetAddress address = address(node);
        if (address == null) {
            throw malformed("a proxy must name its client by an IP address");
        }
        return address;
    }

    private static @Nullable String normalizeScheme(@Nullable String text) {
        return switch (text) {
            case null -> null;
            case "http", "ws" -> "http";
            case "https", "wss" -> "https";
            default -> throw malformed("a proxy must name the protocol http or https");
        };
    }

    private static @Nullable String singleValue(MultiMap headers, CharSequence name) {
        List<String> all = headers.getAll(name);
        if (all.size() > 1 || (all.size() == 1 && all.getFirst().contains(","))) {
            throw malformed(name + " must have one value");
        }
        return all.isEmpty() ? null : all.getFirst().strip();
    }

    private static SynapException malformed(String reason) {
        return new SynapException(ErrorCode.MALFORMED, reason);
    }
}
