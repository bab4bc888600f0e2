package io.synap.server.transport.http;

import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.tracing.RequestSpan;
import io.synap.server.transport.http.header.HeaderNames;
import io.synap.server.transport.http.header.TrustedProxies;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.ClientSSLOptions;
import org.jspecify.annotations.Nullable;

/** The address and the headers with which a request is forwarded to a leader. Stateless. */
final class ForwardedRequestOptions {
    private ForwardedRequestOptions() {}

    static RequestOptions of(
            HttpServerExchange exchange,
            Server leader,
            @Nullable ClientSSLOptions secure,
            @Nullable HttpAccessRecorder recorder) {
        HttpServerRequest request = exchange.request();
        RequestOptions options = new RequestOptions()
                .setMethod(request.method())
                .setHost(leader.host())
                .setPort(leader.ports().http())
                .setURI(request.uri())
                .setSsl(secure != null)
                .setSslOptions(secure);
        EndToEndHeaders.copy(request.headers(), options::addHeader);
        if (request.authority() != null) {
            options.putHeader(HeaderNames.HOST, request.authority().toString());
        }
        options.addHeader(HeaderNames.VIA, EndToEndHeaders.via(request.version()));
        options.putHeader(HeaderNames.MEMBER, leader.token());
        options.putHeader(HeaderNames.FORWARDED_FOR, exchange.clientAddress());
        options.putHeader(HeaderNames.FORWARDED_PROTO, HttpLeaderForwarder.scheme(exchange));
        TrustedProxies.Sender sender = exchange.connection.sender();
        if (sender != null && sender.host() != null) {
            options.putHeader(HeaderNames.FORWARDED_HOST, sender.host());
        }
        if (sender == null && recorder != null) {
            recorder.removeGeoHeaders(options.getHeaders());
        }
        options.putHeader(HeaderNames.REQUEST_ID, exchange.requestId());
        if (exchange.repeated) {
            options.putHeader(HeaderNames.REPEAT, HeaderNames.TRUE);
        }
        RequestSpan span = exchange.span();
        if (span != null) {
            options.putHeader(HeaderNames.TRACEPARENT, span.traceparent());
        }
        if (exchange.connection.isFromMember()) {
            options.putHeader(HeaderNames.FORWARDED_TWICE, HeaderNames.TRUE);
        } else {
            options.getHeaders().remove(HeaderNames.LINK).remove(HeaderNames.WAITED_MILLIS);
        }
        if (!HttpLeaderForwarder.hasBody(request)) {
            options.getHeaders().remove(HeaderNames.CONTENT_LENGTH);
        }
        if (exchange.opensSocket) {
            options.putHeader(HeaderNames.CONNECTION, HeaderNames.UPGRADE);
            options.putHeader(HeaderNames.UPGRADE, "websocket");
        }
        return options;
    }
}
