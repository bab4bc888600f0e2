package io.synap.server.transport.http.header;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.net.HostAndPort;
import java.net.InetAddress;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Decides which web pages may use the server over HTTP, server-sent events and WebSockets. It implements CORS, and
 * protects against CSRF and DNS rebinding. Immutable.
 *
 * <p>A browser on this machine can reach 127.0.0.1 from any page. The Origin header identifies the page. Requests for
 * images, links and the like have only Sec-Fetch-Site, which says how the page is related to the server. DNS rebinding
 * is detected by the foreign name in the Host header. Non-browser clients send no origin headers, or name the server
 * itself as the origin.
 */
public final class CorsOriginGuard {
    /** The length of "://". */
    private static final int SCHEME_SEPARATOR_LENGTH = 3;

    /** The value in the allowed origins that matches every loopback origin, on any port. */
    public static final String LOOPBACK = "loopback";

    private static final String LOCALHOST_SUFFIX = ".localhost";
    /** A host name. The quantifiers are possessive, because the group would otherwise use stack for each label. */
    private static final Pattern HOST_NAME = Pattern.compile("[A-Za-z0-9_-]++(?:\\.[A-Za-z0-9_-]++)*+");

    private final boolean allowsLoopback;
    private final List<String> allowedOrigins;
    private final List<String> serverNames;
    private final boolean exposed;

    /**
     * @param allowedOrigins the allowed origins, as browsers send them, or {@link #LOOPBACK}
     * @param serverNames the server's host names besides loopback; {@code *.} matches any subdomain
     * @param exposed whether other machines can reach the server, in which case IP addresses are accepted as hosts
     */
    public CorsOriginGuard(List<String> allowedOrigins, List<String> serverNames, boolean exposed) {
        this.allowsLoopback = allowedOrigins.contains(LOOPBACK);
        this.allowedOrigins =
                allowedOrigins.stream().filter(entry -> !entry.equals(LOOPBACK)).toList();
        this.serverNames = serverNames;
        this.exposed = exposed;
    }

    /**
     * Checks a request's host and origin.
     *
     * @param sender the client as reported by trusted proxies; null without a proxy
     * @param isRead whether the request changes nothing
     * @return the origin that may read the response; null if the request has none
     * @throws SynapException MALFORMED unless the request has exactly one host (RFC 9112, section 3.2); ORIGIN_REFUSED
     *     if the host or the origin is not allowed
     */
    @Nullable
    public String checkHostAndOrigin(
            HttpServerRequest request, TrustedProxies.@Nullable Sender sender, boolean isRead) {
        String requestedHost = checkHost(request, sender);
        String origin = request.getHeader(HeaderNames.ORIGIN);
        boolean allowed = origin == null
                ? isAllowedWithoutOrigin(request, isRead)
                : isAllowedOrigin(origin) || origin.equalsIgnoreCase(scheme(request, sender) + "://" + requestedHost);
        if (!allowed) {
            throw new SynapException(ErrorCode.ORIGIN_REFUSED, "only web pages of http.allowed_origins may do this");
        }
        return origin;
    }

    /** Checks only the host, like {@link #checkHostAndOrigin}, and returns the host that the client requested. */
    @Nullable
    public String checkHost(HttpServerRequest request, TrustedProxies.@Nullable Sender sender) {
        List<String> hosts = hostHeaderValues(request);
        if (hosts.size() > 1 || (hosts.isEmpty() && request.version() != HttpVersion.HTTP_1_0)) {
            throw new SynapException(ErrorCode.MALFORMED, "a request must have exactly one host");
        }
        String host = hosts.isEmpty() ? null : hosts.getFirst();
        String requestedHost = sender == null || sender.host() == null ? host : sender.host();
        if (!isAllowedHost(host)
                || (sender != null && !isAllowedHost(requestedHost))
                || !isAllowedTarget(request.uri())) {
            throw new SynapException(
                    ErrorCode.ORIGIN_REFUSED,
                    "the server answers only to the names of loopback, such as localhost, and to those of"
                            + " http.server_names and http.allowed_origins");
        }
        return requestedHost;
    }

    private static List<String> hostHeaderValues(HttpServerRequest request) {
        if (request.version() != HttpVersion.HTTP_2) {
            return request.headers().getAll(HeaderNames.HOST);
        }
        // Vert.x has already checked that the authority matches the Host header.
        HostAndPort authority = request.authority();
        return authority == null ? List.of() : List.of(authority.toString());
    }

    private static @Nullable String scheme(HttpServerRequest request, TrustedProxies.@Nullable Sender sender) {
        return sender == null || sender.scheme() == null ? request.scheme() : sender.scheme();
    }

    private boolean isAllowedOrigin(String origin) {
        int schemeEnd = origin.indexOf("://");
        return allowedOrigins.stream().anyMatch(entry -> matchesWildcard(entry, origin))
                || (allowsLoopback && schemeEnd > 0 && isLoopback(origin, schemeEnd + SCHEME_SEPARATOR_LENGTH));
    }

    /** Returns whether the text matches a pattern in which {@code *.} stands for one or more DNS labels. */
    private static boolean matchesWildcard(String pattern, String text) {
        int star = pattern.indexOf("*.");
        if (star < 0) {
            return pattern.equalsIgnoreCase(text);
        }
        int suffixLength = pattern.length() - star - 1;
        int end = text.length() - suffixLength;
        return end > star
                && text.regionMatches(true, 0, pattern, 0, star)
                && text.regionMatches(true, end, pattern, star + 1, suffixLength)
                && HOST_NAME.matcher(text.substring(star, end)).matches();
    }

    /**
     * Returns whether a request without an Origin header is allowed: it is not cross-origin, or it is a harmless read,
     * such as a followed link or a same-site image.
     */
    private boolean isAllowedWithoutOrigin(HttpServerRequest request, boolean isRead) {
        String site = request.getHeader(HeaderNames.FETCH_SITE);
        return site == null
                || site.equals("none")
                || site.equals("same-origin")
                || (isRead
                        && ((allowsLoopback && site.equals("same-site"))
                                || "document".equals(request.getHeader(HeaderNames.FETCH_DESTINATION))));
    }

    /** Whether the host in the request line, which takes precedence over Host, is this server. */
    private boolean isAllowedTarget(@Nullable String target) {
        int schemeEnd = target == null || target.startsWith("/") ? -1 : target.indexOf("://");
        if (target == null || schemeEnd < 0) {
            return true;
        }
        int end = schemeEnd + SCHEME_SEPARATOR_LENGTH;
        while (end < target.length() && "/?#".indexOf(target.charAt(end)) < 0) {
            end++;
        }
        return isAllowedHost(target.substring(schemeEnd + SCHEME_SEPARATOR_LENGTH, end));
    }

    /**
     * Returns whether a host is this server, or an allowed origin whose proxy passes the Host header through. For an
     * origin the port must match too, because another host in the network could use its name.
     */
    private boolean isAllowedHost(@Nullable String host) {
        return host == null
                || isLoopback(host, 0)
                || allowedOrigins.stream()
                        .anyMatch(entry ->
                                matchesWildcard(entry.substring(entry.indexOf("://") + SCHEME_SEPARATOR_LENGTH), host))
                || isServerNameOrAddress(host);
    }

    /** Whether a host, whatever its port, is a configured name, or an IP address under which others reach the server. */
    private boolean isServerNameOrAddress(String host) {
        int end = hostNameEnd(host, 0);
        if (!hasOnlyDigitsFrom(host, end + 1)) {
            return false;
        }
        String name = host.substring(0, end);
        // An IP address cannot be used for DNS rebinding. 0.0.0.0 is refused, because any page can reach loopback
        // through it.
        InetAddress address = exposed ? TrustedProxies.address(name) : null;
        return (address != null && !address.isAnyLocalAddress())
                || serverNames.stream().anyMatch(entry -> matchesWildcard(entry, name));
    }

    /** Returns whether the request's host is a loopback name or address. */
    public static boolean isLoopback(HttpServerRequest request) {
        return hostHeaderValues(request).stream().allMatch(host -> isLoopback(host, 0));
    }

    private static boolean isLoopback(String text, int from) {
        int end = hostNameEnd(text, from);
        boolean isLoopbackName = rangeEqualsIgnoreCase(text, from, end, "127.0.0.1")
                || rangeEqualsIgnoreCase(text, from, end, "localhost")
                || rangeEqualsIgnoreCase(text, from, end, "[::1]")
                || isLocalhostSubdomain(text, from, end)
                || isIpv4Loopback(text, from, end);
        // The rest must be a port: "localhost:1@evil.example" names another host.
        return isLoopbackName && hasOnlyDigitsFrom(text, end + 1);
    }

    private static boolean hasOnlyDigitsFrom(String text, int from) {
        for (int index = from; index < text.length(); index++) {
            if (text.charAt(index) < '0' || text.charAt(index) > '9') {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns the end of the host name: the index of the colon before the port, or the text's length. Colons inside
     * IPv6 brackets are skipped.
     */
    private static int hostNameEnd(String text, int from) {
        int colon = text.indexOf(':', text.startsWith("[", from) ? text.indexOf(']', from) : from);
        return colon < 0 ? text.length() : colon;
    }

    private static boolean rangeEqualsIgnoreCase(String text, int from, int end, String name) {
        return end - from == name.length() && text.regionMatches(true, from, name, 0, name.length());
    }

    /** Names that browsers resolve to this machine without DNS (RFC 6761, section 6.3). */
    private static boolean isLocalhostSubdomain(String text, int from, int end) {
        int start = end - LOCALHOST_SUFFIX.length();
        return start > from && text.regionMatches(true, start, LOCALHOST_SUFFIX, 0, LOCALHOST_SUFFIX.length());
    }

    /**
     * Returns whether the host is in 127.0.0.0/8. Only digits and dots are allowed, so that a domain such as
     * 127.evil.example does not match.
     */
    private static boolean isIpv4Loopback(String text, int from, int end) {
        if (!text.startsWith("127.", from)) {
            return false;
        }
        int index = from;
        while (index < end && (Character.digit(text.charAt(index), 10) >= 0 || text.charAt(index) == '.')) {
            index++;
        }
        return index == end;
    }
}
