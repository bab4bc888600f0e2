package io.synap.server.transport.http;

import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.MemberSessionClient.Ticket;
import io.synap.server.core.tracing.RequestSpan;
import io.synap.server.transport.http.header.HeaderNames;
import io.synap.server.transport.http.header.RequestHeaderReader;
import io.synap.server.transport.http.header.TrustedProxies;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.ClientSSLOptions;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Builds the headers of a request that this cluster member forwards to a leader: the client's end-to-end headers (RFC
 * 9110), plus internal headers that identify the member and the original client. Stateless.
 */
final class EndToEndHeaders {
    /** The headers that are hop-by-hop (RFC 9110, section 7.6.1), or that the forwarding member sets itself. */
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
            "x-synap-member-ticket",
            "x-synap-member-heartbeat",
            "x-synap-member-fence",
            "x-synap-member-lost",
            "x-synap-member-return",
            "x-synap-member-again");

    private EndToEndHeaders() {}

    /**
     * Returns the {@code Via} value, which names the protocol version in which the request was received (RFC 9110,
     * section 7.6.3).
     */
    static String via(HttpVersion received) {
        return received == HttpVersion.HTTP_2
                ? "2 synap"
                : received == HttpVersion.HTTP_1_0 ? "1.0 synap" : "1.1 synap";
    }

    static void copy(MultiMap from, BiConsumer<String, String> to) {
        // The Connection header lists further hop-by-hop headers.
        List<String> hopByHop = RequestHeaderReader.tokens(from, HeaderNames.CONNECTION)
                .map(token -> token.toLowerCase(Locale.ROOT))
                .toList();
        for (Map.Entry<String, String> header : from) {
            String name = header.getKey().toLowerCase(Locale.ROOT);
            if (!NOT_FORWARDED.contains(name) && !hopByHop.contains(name)) {
                to.accept(header.getKey(), header.getValue());
            }
        }
    }

    /**
     * Adds the ticket, if there is one. It is a fencing token by which this member can later revoke the forwarded
     * request.
     */
    static void putTicket(RequestOptions options, Ticket ticket) {
        String text = ticket.text();
        if (text != null) {
            options.putHeader(HeaderNames.MEMBER_TICKET, text);
        }
    }

    /** The address and the headers with which a request is forwarded to a leader. */
    static RequestOptions toLeader(
            HttpServerExchange exchange,
            Server leader,
            @Nullable ClientSSLOptions sslOptions,
            @Nullable HttpAccessRecorder recorder) {
        HttpServerRequest request = exchange.request();
        RequestOptions options = new RequestOptions()
                .setMethod(request.method())
                .setHost(leader.host())
                .setPort(leader.ports().http())
                .setURI(request.uri())
                .setSsl(sslOptions != null)
                .setSslOptions(sslOptions);
        copy(request.headers(), options::addHeader);
        if (request.authority() != null) {
            options.putHeader(HeaderNames.HOST, request.authority().toString());
        }
        options.addHeader(HeaderNames.VIA, via(request.version()));
        options.putHeader(HeaderNames.MEMBER_TOKEN, leader.token());
        options.putHeader(HeaderNames.FORWARDED_FOR, exchange.clientAddress());
        options.putHeader(HeaderNames.FORWARDED_PROTO, HttpLeaderForwarder.originalClientScheme(exchange));
        TrustedProxies.Sender sender = exchange.connection.sender();
        if (sender != null && sender.host() != null) {
            options.putHeader(HeaderNames.FORWARDED_HOST, sender.host());
        }
        if (sender == null && recorder != null) {
            recorder.removeGeoHeaders(options.getHeaders());
        }
        options.putHeader(HeaderNames.REQUEST_ID, exchange.requestId());
        if (!exchange.hasClientRequestId()) {
            options.putHeader(HeaderNames.GENERATED_REQUEST_ID, HeaderNames.TRUE);
        }
        RequestSpan span = exchange.span();
        if (span != null) {
            options.putHeader(HeaderNames.TRACEPARENT, span.traceparent());
        }
        if (exchange.connection.isFromMember()) {
            options.putHeader(HeaderNames.FORWARDED_TWICE, HeaderNames.TRUE);
        } else {
            // The leader trusts these internal headers, so a client must not be able to set them.
            options.getHeaders()
                    .remove(HeaderNames.INTERNAL_LINK)
                    .remove(HeaderNames.WAITED_MILLIS)
                    .remove(HeaderNames.MEMBER_RETRY)
                    .remove(HeaderNames.GROUP_HOPS);
        }
        if (exchange.isRetry) {
            options.putHeader(HeaderNames.MEMBER_RETRY, HeaderNames.TRUE);
        }
        if (!HttpLeaderForwarder.shouldForwardBody(request)) {
            options.getHeaders().remove(HeaderNames.CONTENT_LENGTH);
        }
        if (exchange.isWebSocketUpgrade) {
            options.putHeader(HeaderNames.CONNECTION, HeaderNames.UPGRADE);
            options.putHeader(HeaderNames.UPGRADE, "websocket");
        }
        return options;
    }
}
