package io.synap.extension.http;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** An allowlist of outbound hosts from one setting, which protects against server-side request forgery. Immutable. */
public final class AllowedHosts {
    private static final int PORT_MAX = 65_535;

    /** IANA special-purpose address ranges, excluding private IPv4 networks, plus Azure's platform address. */
    private static final List<Range> SPECIAL_RANGES = Range.parseAll(
            "0.0.0.0/8 100.64.0.0/10 127.0.0.0/8 168.63.129.16/32 169.254.0.0/16 192.0.0.0/24 224.0.0.0/3"
                    // All IPv6 addresses outside global unicast (2000::/3), plus the ranges that embed IPv4 addresses.
                    + " ::/3 4000::/2 8000::/1 2001::/23 2002::/16");

    /** {@link URI} cannot parse the host and port of a name with an underscore, which is common for containers. */
    private static final Pattern NAME_WITH_UNDERSCORE = Pattern.compile("(?=.*_)([\\w.-]{1,253})(?::(\\d{1,5}))?");

    /** A CIDR block whose prefix has at most 32 bits. */
    private record Range(InetAddress first, int bits) {
        static List<Range> parseAll(String ranges) {
            return Stream.of(ranges.split(" ", -1))
                    .map(cidr -> cidr.split("/", 2))
                    .map(parts -> new Range(InetAddress.ofLiteral(parts[0]), Integer.parseInt(parts[1])))
                    .toList();
        }

        boolean contains(InetAddress address) {
            return address.getClass() == first.getClass() && prefix(address) == prefix(first);
        }

        private int prefix(InetAddress address) {
            return ByteBuffer.wrap(address.getAddress()).getInt() >>> (Integer.SIZE - bits);
        }
    }

    private final String setting;
    private final List<String> hosts;
    private final ErrorCode refusalCode;

    /** @param setting the setting's name, used in error messages */
    public AllowedHosts(String setting, List<String> hosts, ErrorCode refusalCode) {
        this.setting = setting;
        this.hosts = hosts;
        this.refusalCode = refusalCode;
    }

    /** Returns the URL in ASCII form, or empty unless it is a valid HTTP(S) URL without user info. */
    public static Optional<String> parseUrl(String text) {
        try {
            URI url = new URI(text);
            boolean isHttp = "http".equalsIgnoreCase(url.getScheme()) || "https".equalsIgnoreCase(url.getScheme());
            boolean isValid = isHttp
                    && !host(url).isEmpty()
                    && url.getRawUserInfo() == null
                    && port(url) != 0
                    && port(url) <= PORT_MAX;
            return isValid ? Optional.of(url.toASCIIString()) : Optional.empty();
        } catch (URISyntaxException e) {
            return Optional.empty();
        }
    }

    /** @throws SynapException if the host of the URL is not allowed, or cannot have a certificate */
    public void check(URI url) {
        if (!isListed(host(url), port(url))) {
            throw new SynapException(refusalCode, setting + " does not have the host " + host(url) + ":" + port(url));
        }
        if (url.getScheme().equalsIgnoreCase("https") && host(url).contains("_")) {
            throw new SynapException(
                    refusalCode,
                    "Java accepts no certificate for " + host(url) + "; HTTPS needs a host name without an underscore");
        }
    }

    /**
     * Filters the resolved addresses of an allowed URL. Special-purpose addresses must be listed explicitly.
     *
     * @param resolved empty if only a proxy can resolve the name
     */
    public List<InetAddress> allowedAddresses(URI url, List<InetAddress> resolved) {
        List<InetAddress> allowed = resolved.stream()
                .filter(address -> SPECIAL_RANGES.stream().noneMatch(range -> range.contains(address))
                        || isListed(address.getHostAddress(), port(url)))
                .toList();
        if (allowed.isEmpty() && !resolved.isEmpty()) {
            throw new SynapException(
                    refusalCode,
                    host(url) + " resolves to "
                            + resolved.stream().map(InetAddress::getHostAddress).toList() + "; " + setting
                            + " must have such a special address itself");
        }
        return allowed;
    }

    private boolean isListed(String host, int port) {
        String suffix = ":" + port;
        return hosts.stream().anyMatch(entry -> {
            // An IPv6 entry can have a port only if the address is in brackets.
            boolean hasPort =
                    entry.endsWith(suffix) && (entry.startsWith("[") || entry.indexOf(':') == entry.lastIndexOf(':'));
            return canonical(hasPort ? entry.substring(0, entry.length() - suffix.length()) : entry)
                    .equals(canonical(host));
        });
    }

    private static String canonical(String host) {
        try {
            return InetAddress.ofLiteral(host).getHostAddress();
        } catch (IllegalArgumentException e) {
            return host.toLowerCase(Locale.ROOT);
        }
    }

    /** Returns the URL's host, or an empty string if it has none. */
    public static String host(URI url) {
        Matcher name = NAME_WITH_UNDERSCORE.matcher(String.valueOf(url.getRawAuthority()));
        return name.matches() ? name.group(1) : Objects.requireNonNullElse(url.getHost(), "");
    }

    /** Returns the URL's port, or the default port of its scheme. */
    public static int port(URI url) {
        Matcher name = NAME_WITH_UNDERSCORE.matcher(String.valueOf(url.getRawAuthority()));
        if (name.matches() && name.group(2) != null) {
            return Integer.parseInt(name.group(2));
        }
        return url.getPort() >= 0 ? url.getPort() : url.getScheme().equalsIgnoreCase("https") ? 443 : 80;
    }
}
