package io.synap.server.transport.http;

import io.synap.protocol.command.Field;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.DurabilityRequirement;
import io.synap.server.transport.http.header.HeaderNames;
import io.synap.server.transport.http.header.QueryString;
import org.jspecify.annotations.Nullable;

/** Reads the headers of a request that writes. Stateless. */
final class WriteRequestHeaders {
    private WriteRequestHeaders() {}

    /** Refuses headers that the server would have to ignore although they change the meaning of the request. */
    static void check(HttpServerExchange exchange, HttpRoute route) {
        String coding = exchange.header(HeaderNames.CONTENT_ENCODING);
        if (coding != null
                && !coding.equalsIgnoreCase("identity")
                && !route.body().isOpaque()) {
            throw new SynapException(ErrorCode.UNSUPPORTED_MEDIA_TYPE, "a body must not have a Content-Encoding");
        }
        if (exchange.header(HeaderNames.CONTENT_RANGE) != null) {
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, "Content-Range is not supported; send the whole body");
        }
        boolean conditional =
                exchange.header(HeaderNames.IF_MATCH) != null || exchange.header(HeaderNames.IF_NONE_MATCH) != null;
        if (conditional && !route.conditional()) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT,
                    "this route does not support If-Match and If-None-Match; PUT and DELETE do");
        }
    }

    static DurabilityRequirement durability(HttpServerExchange exchange) {
        QueryString parameters = exchange.query();
        parameters = withHeader(parameters, DurabilityRequirement.DISK, exchange.header(HeaderNames.DURABILITY));
        parameters = withHeader(parameters, DurabilityRequirement.REPLICAS, exchange.header(HeaderNames.REPLICAS));
        return parameters.has(DurabilityRequirement.REPLICAS)
                ? DurabilityRequirement.of(withHeader(
                        parameters, DurabilityRequirement.TIMEOUT, exchange.header(HeaderNames.REPLICAS_TIMEOUT)))
                : DurabilityRequirement.of(parameters);
    }

    /** Adds a header's value as a parameter. The header takes precedence over the query. */
    private static QueryString withHeader(QueryString query, Field field, @Nullable String header) {
        return header == null ? query : query.with(field.name(), header);
    }
}
