package io.synap.server.core.socket;

import io.netty.util.NetUtil;
import io.synap.extension.http.AllowedHosts;
import io.vertx.core.net.ProxyOptions;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The proxies that {@code HTTP_PROXY}, {@code HTTPS_PROXY} and {@code NO_PROXY} name. Lower case wins, as in curl. Immutable. */
public final class ProxyEnvironment {
    private static final Logger LOG = LoggerFactory.getLogger(ProxyEnvironment.class);

    /** Captures the user (1), password (2), host name (3) or IPv6 address (4), and port (5) of a proxy URL. */
    private static final Pattern PROXY = Pattern.compile(
            "(?i)(?:http://)?(?:([^:/]*)(?::([^/]*))?@)?(?:([\\w.-]+)|\\[([\\da-f:.]+)])(?::(\\d{1,5}))?/?");

    private final Optional<ProxyOptions> http;
    private final Optional<ProxyOptions> https;
    private final List<String> noProxyEntries;

    public ProxyEnvironment(Map<String, String> environment) {
        http = parse(environment, "HTTP_PROXY");
        https = parse(environment, "HTTPS_PROXY");
        noProxyEntries =
                List.of(value(environment, "NO_PROXY").toLowerCase(Locale.ROOT).split("[,\\s]+", -1));
    }

    private static String value(Map<String, String> environment, String name) {
        String lower = environment.getOrDefault(name.toLowerCase(Locale.ROOT), "");
        return (lower.isBlank() ? environment.getOrDefault(name, "") : lower).strip();
    }

    private static Optional<ProxyOptions> parse(Map<String, String> environment, String name) {
        String text = value(environment, name);
        Matcher url = PROXY.matcher(text);
        int port = url.matches() ? Integer.parseInt(Objects.requireNonNullElse(url.group(5), "80")) : 0;
        if (port == 0 || port > 65_535) {
            if (!text.isEmpty()) {
                LOG.warn("{} is ignored, because it is not like http://user:password@host:port", name);
            }
            return Optional.empty();
        }
        ProxyOptions proxy = new ProxyOptions()
                .setHost(Objects.requireNonNullElse(url.group(3), url.group(4)))
                .setPort(port);
        if (url.group(1) != null) {
            proxy.setUsername(decode(url.group(1))).setPassword(decode(Objects.requireNonNullElse(url.group(2), "")));
        }
        return Optional.of(proxy);
    }

    /** Percent-decodes a user name or password, keeping plus signs and stray percent signs literally. */
    private static String decode(String text) {
        return URLDecoder.decode(
                text.replaceAll("%(?!\\p{XDigit}{2})", "%25").replace("+", "%2B"), StandardCharsets.UTF_8);
    }

    /**
     * Returns the proxy for a URL; empty for a direct connection. Loopback addresses are never proxied, because they
     * would refer to the proxy's machine.
     *
     * @param resolved the addresses of the host, as far as they are known
     */
    public Optional<ProxyOptions> proxyFor(URI url, List<InetAddress> resolved) {
        return (url.getScheme().equalsIgnoreCase("https") ? https : http)
                .filter(_ -> !isDirect(url, resolved))
                .map(ProxyOptions::new);
    }

    private boolean isDirect(URI url, List<InetAddress> resolved) {
        String host = AllowedHosts.host(url).toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
        InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
        List<InetAddress> addresses = literal == null ? resolved : List.of(literal);
        for (String entry : noProxyEntries) {
            String suffix = "." + entry.replaceFirst("^\\*?\\.", "");
            if (entry.equals("*")
                    || ("." + host).endsWith(suffix)
                    || ("." + host + ":" + AllowedHosts.port(url)).endsWith(suffix)
                    || addresses.stream().anyMatch(address -> isInNetwork(address, entry))) {
                return true;
            }
        }
        return host.equals("localhost") || addresses.stream().anyMatch(InetAddress::isLoopbackAddress);
    }

    private static boolean isInNetwork(InetAddress address, String network) {
        String[] parts = network.split("/(?=\\d{1,3}$)", 2);
        byte[] first = NetUtil.createByteArrayFromIpAddressString(parts[0]);
        if (first == null || first.length != address.getAddress().length) {
            return false;
        }
        int hostBits = parts.length == 1 ? 0 : first.length * Byte.SIZE - Integer.parseInt(parts[1]);
        // The address is in the network if the two differ only in the host bits.
        return new BigInteger(1, first)
                        .xor(new BigInteger(1, address.getAddress()))
                        .bitLength()
                <= hostBits;
    }
}
