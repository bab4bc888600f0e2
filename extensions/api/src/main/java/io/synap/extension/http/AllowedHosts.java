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

/** The hosts that one setting allows the server to call. Immutable. */
public final class AllowedHosts {
    private static final int PORT_MAX = 65_535;

    /** The ranges of IANA's registry of special addresses, without the private ones; and the platform address of Azure. */
    private static final List<Range> SPECIAL_RANGES =
            Range.parseAll("0.0.0.0/8 100.64.0.0/10 127.0.0.0/8 168.63.129.16/32 169.254.0.0/16 192.0.0.0/24 224.0.0.0/3"
                    // Of IPv6 only 2000::/3 is ordinary, without the ranges that contain an address of IPv4.
                    + " ::/3 4000::/2 8000::/1 2001::/23 2002::/16");

    /** {@link URI} has no host and no port if the name has an underscore, as the names of containers often do. */
    private static final Pattern NAME_WITH_UNDERSCORE = Pattern.compile("(?=.*_)([\\w.-]{1,253})(?::(\\d{1,5}))?");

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

    /** @param setting its name, for the message of a refusal */
    public AllowedHosts(String setting, List<String> hosts, ErrorCode refusalCode) {
        this.setting = setting;
        this.hosts = hosts;
        this.refusalCode = refusalCode;
    }

    /** The text in ASCII, if it is a URL of HTTP or HTTPS without a user. */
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
     * Those of the addresses of an allowed URL to which the server may connect.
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
            // An address of IPv6 has a port only after brackets.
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

    /** Empty if the URL has none. */
    public static String host(URI url) {
        Matcher name = NAME_WITH_UNDERSCORE.matcher(String.valueOf(url.getRawAuthority()));
        return name.matches() ? name.group(1) : Objects.requireNonNullElse(url.getHost(), "");
    }

    /** Also of a URL that names none. */
    public static int port(URI url) {
        Matcher name = NAME_WITH_UNDERSCORE.matcher(String.valueOf(url.getRawAuthority()));
        if (name.matches() && name.group(2) != null) {
            return Integer.parseInt(name.group(2));
        }
        return url.getPort() >= 0 ? url.getPort() : url.getScheme().equalsIgnoreCase("https") ? 443 : 80;
    }
}
