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
 * Decides which web pages may use the server over HTTP, server-sent events and WebSockets. Immutable.
 *
 * <p>A browser on this machine can reach 127.0.0.1 from any page. The header Origin names the page, except in requests
 * for images, links and the like, where Sec-Fetch-Site only says how the page is related to the server. If the name of
 * a page resolves to loopback (DNS rebinding), the name in Host reveals it. Programs send no such headers, or name the
 * server itself as the origin.
 */
public final class CorsOriginGuard {
    /** As an allowed origin: every page that this machine serves, on any port. */
    public static final String LOOPBACK = "loopback";

    private static final String LOCAL_DOMAIN = ".localhost";
    /** Possessive, because the group needs stack for each label otherwise. */
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_-]++(?:\\.[A-Za-z0-9_-]++)*+");

    private final boolean loopback;
    private final List<String> origins;
    private final List<String> names;
    private final boolean exposed;

    /**
     * @param origins {@link #LOOPBACK}, and others in the form that browsers send
     * @param names the names by which clients reach the server, besides those of loopback; {@code *.} stands for any
     *     beginning
     * @param exposed whether other machines can reach the server, by its IP addresses too
     */
    public CorsOriginGuard(List<String> origins, List<String> names, boolean exposed) {
        this.loopback = origins.contains(LOOPBACK);
        this.origins = origins.stream().filter(each -> !each.equals(LOOPBACK)).toList();
        this.names = names;
        this.exposed = exposed;
    }

    /**
     * Checks whom a request says it is for and where it comes from.
     *
     * @param sender what trusted proxies say; null if there are none
     * @param reading whether the request changes nothing
     * @return the page that may see the answer; null when the request names none
     * @throws SynapException MALFORMED when it does not name exactly one host (RFC 9112, section 3.2),
     *     ORIGIN_REFUSED when that is a foreign one, or the page is not allowed
     */
    @Nullable
    public String check(HttpServerRequest request, TrustedProxies.@Nullable Sender sender, boolean reading) {
        String asked = checkHost(request, sender);
        String origin = request.getHeader(HeaderNames.ORIGIN);
        boolean allowed = origin == null
                ? mayWithoutOrigin(request, reading)
                : isAllowed(origin) || origin.equalsIgnoreCase(scheme(request, sender) + "://" + asked);
        if (!allowed) {
            throw new SynapException(ErrorCode.ORIGIN_REFUSED, "only web pages of http.allowed_origins may do this");
        }
        return origin;
    }

    /** The part of {@link #check} that is about the host. Returns the one that the client has asked for. */
    @Nullable
    public String checkHost(HttpServerRequest request, TrustedProxies.@Nullable Sender sender) {
        List<String> hosts = hosts(request);
        if (hosts.size() > 1 || (hosts.isEmpty() && request.version() != HttpVersion.HTTP_1_0)) {
            throw new SynapException(ErrorCode.MALFORMED, "a request must have exactly one host");
        }
        String host = hosts.isEmpty() ? null : hosts.getFirst();
        String asked = sender == null || sender.host() == null ? host : sender.host();
        if (!isOurs(host) || (sender != null && !isOurs(asked)) || !isOurTarget(request.uri())) {
            throw new SynapException(
                    ErrorCode.ORIGIN_REFUSED,
                    "the server answers only to the names of loopback, such as localhost, and to those of"
                            + " http.server_names and http.allowed_origins");
        }
        return asked;
    }

    private static List<String> hosts(HttpServerRequest request) {
        if (request.version() != HttpVersion.HTTP_2) {
            return request.headers().getAll(HeaderNames.HOST);
        }
        // Vert.x has compared it with Host.
        HostAndPort authority = request.authority();
        return authority == null ? List.of() : List.of(authority.toString());
    }

    private static @Nullable String scheme(HttpServerRequest request, TrustedProxies.@Nullable Sender sender) {
        return sender == null || sender.scheme() == null ? request.scheme() : sender.scheme();
    }

    private boolean isAllowed(String origin) {
        int scheme = origin.indexOf("://");
        return origins.stream().anyMatch(each -> matches(each, origin))
                || (loopback && scheme > 0 && isLoopback(origin, scheme + 3));
    }

    /** Whether a text is that of a pattern, in which {@code *} stands for one or more names that end with a dot. */
    private static boolean matches(String pattern, String text) {
        int star = pattern.indexOf("*.");
        if (star < 0) {
            return pattern.equalsIgnoreCase(text);
        }
        int rest = pattern.length() - star - 1;
        int end = text.length() - rest;
        return end > star
                && text.regionMatches(true, 0, pattern, 0, star)
                && text.regionMatches(true, end, pattern, star + 1, rest)
                && NAME.matcher(text.substring(star, end)).matches();
    }

    /**
     * Whether the request comes from no page, or can do no harm: a link that was followed, an image on a related page.
     */
    private boolean mayWithoutOrigin(HttpServerRequest request, boolean reading) {
        String site = request.getHeader(HeaderNames.FETCH_SITE);
        return site == null
                || site.equals("none")
                || site.equals("same-origin")
                || (reading
                        && ((loopback && site.equals("same-site"))
                                || "document".equals(request.getHeader(HeaderNames.FETCH_DESTINATION))));
    }

    /** Whether the host in the request line, which takes precedence over Host, is this server. */
    private boolean isOurTarget(@Nullable String target) {
        int scheme = target == null || target.startsWith("/") ? -1 : target.indexOf("://");
        if (target == null || scheme < 0) {
            return true;
        }
        int end = scheme + 3;
        while (end < target.length() && "/?#".indexOf(target.charAt(end)) < 0) {
            end++;
        }
        return isOurs(target.substring(scheme + 3, end));
    }

    /**
     * Whether a host is this server, or that of an allowed page, whose proxy forwards it. With the page the port counts
     * too, because another host of the network could use its name.
     */
    private boolean isOurs(@Nullable String host) {
        return host == null
                || isLoopback(host, 0)
                || origins.stream().anyMatch(each -> matches(each.substring(each.indexOf("://") + 3), host))
                || isNamed(host);
    }

    /** Whether a host, whatever its port, is a configured name, or an IP address under which others reach the server. */
    private boolean isNamed(String host) {
        int end = nameEnd(host, 0);
        if (!isNumber(host, end + 1)) {
            return false;
        }
        String name = host.substring(0, end);
        // DNS cannot give another page an IP address as its name. But any page reaches loopback by 0.0.0.0.
        InetAddress address = exposed ? TrustedProxies.address(name) : null;
        return (address != null && !address.isAnyLocalAddress())
                || names.stream().anyMatch(each -> matches(each, name));
    }

    /** Whether a request is for localhost or the like, where other programs serve pages too. */
    public static boolean isLoopback(HttpServerRequest request) {
        return hosts(request).stream().allMatch(host -> isLoopback(host, 0));
    }

    private static boolean isLoopback(String text, int from) {
        int end = nameEnd(text, from);
        boolean named = isName(text, from, end, "127.0.0.1")
                || isName(text, from, end, "localhost")
                || isName(text, from, end, "[::1]")
                || isLocalDomain(text, from, end)
                || isOtherLoopback(text, from, end);
        // The rest must be a port: "localhost:1@evil.example" names another host.
        return named && isNumber(text, end + 1);
    }

    private static boolean isNumber(String text, int from) {
        for (int at = from; at < text.length(); at++) {
            if (text.charAt(at) < '0' || text.charAt(at) > '9') {
                return false;
            }
        }
        return true;
    }

    private static int nameEnd(String text, int from) {
        int colon = text.indexOf(':', text.startsWith("[", from) ? text.indexOf(']', from) : from);
        return colon < 0 ? text.length() : colon;
    }

    private static boolean isName(String text, int from, int end, String name) {
        return end - from == name.length() && text.regionMatches(true, from, name, 0, name.length());
    }

    /** Names that browsers resolve to this machine without DNS (RFC 6761, section 6.3). */
    private static boolean isLocalDomain(String text, int from, int end) {
        int start = end - LOCAL_DOMAIN.length();
        return start > from && text.regionMatches(true, start, LOCAL_DOMAIN, 0, LOCAL_DOMAIN.length());
    }

    /** The other addresses of 127.0.0.0/8: digits and dots only, so no domain name matches. */
    private static boolean isOtherLoopback(String text, int from, int end) {
        if (!text.startsWith("127.", from)) {
            return false;
        }
        int at = from;
        while (at < end && (Character.digit(text.charAt(at), 10) >= 0 || text.charAt(at) == '.')) {
            at++;
        }
        return at == end;
    }
}
