package io.synap.server.transport.http;

import io.synap.server.transport.http.header.HeaderNames;
import io.synap.server.transport.http.header.RequestHeaderReader;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpVersion;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;

/** Copies the headers that a proxy forwards. Stateless. */
final class EndToEndHeaders {
    /** They are hop-by-hop headers (RFC 9110, section 7.6.1), or are written again. */
    private static final Set<String> NOT_FORWARDED = Set.of(
            "connection",
            "keep-alive",
            "proxy-connection",
            "te",
            "transfer-encoding",
            "upgrade",
            "expect",
            "forwarded",
            "x-forwarded-for",
            "x-forwarded-proto",
            "x-forwarded-host",
            "x-synap-member",
            "x-synap-member-again");

    private EndToEndHeaders() {}

    /** A gateway names the version in which it has received a request (RFC 9110, section 7.6.3). */
    static String via(HttpVersion received) {
        return received == HttpVersion.HTTP_2
                ? "2 synap"
                : received == HttpVersion.HTTP_1_0 ? "1.0 synap" : "1.1 synap";
    }

    static void copy(MultiMap from, BiConsumer<String, String> to) {
        // The header Connection names further ones.
        List<String> named = RequestHeaderReader.tokens(from, HeaderNames.CONNECTION)
                .map(each -> each.toLowerCase(Locale.ROOT))
                .toList();
        for (Map.Entry<String, String> header : from) {
            String name = header.getKey().toLowerCase(Locale.ROOT);
            if (!NOT_FORWARDED.contains(name) && !named.contains(name)) {
                to.accept(header.getKey(), header.getValue());
            }
        }
    }
}
