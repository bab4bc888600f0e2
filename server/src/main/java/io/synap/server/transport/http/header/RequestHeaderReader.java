package io.synap.server.transport.http.header;

import io.synap.server.core.logging.RequestIdGenerator;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.value.JsonObjectReader;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpServerRequest;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads request headers that can be repeated or invalid. Stateless. */
public final class RequestHeaderReader {
    private RequestHeaderReader() {}

    /** The values of a header, joined by commas; null if it is absent. */
    public static @Nullable String joined(HttpServerRequest request, CharSequence name) {
        String first = request.getHeader(name);
        List<String> all = first == null ? List.of() : request.headers().getAll(name);
        return all.size() > 1 ? String.join(", ", all) : first;
    }

    /** Returns the request ID that the client has chosen; null if it has sent none. */
    public static @Nullable String clientRequestId(HttpServerRequest request) {
        String id = request.getHeader(HeaderNames.REQUEST_ID);
        return id == null || request.headers().contains(HeaderNames.GENERATED_REQUEST_ID) ? null : id;
    }

    public static OperationRequester requester(HttpServerRequest request) {
        String id = clientRequestId(request);
        String user = request.getHeader(HeaderNames.USER_ID);
        if (user != null && !RequestIdGenerator.isValid(user)) {
            throw JsonObjectReader.invalid("X-User-Id is 1 to 128 letters, digits and -_.:/+=@");
        }
        return new OperationRequester(id != null && RequestIdGenerator.isValid(id) ? id : "", user == null ? "" : user);
    }

    /** Returns the {@code traceparent} header; null if it is absent or repeated. */
    public static @Nullable String traceparent(HttpServerRequest request) {
        String value = request.getHeader(HeaderNames.TRACEPARENT);
        return value == null
                        || request.headers().getAll(HeaderNames.TRACEPARENT).size() > 1
                ? null
                : value;
    }

    /** The elements of a comma-separated header, from all its occurrences. */
    public static Stream<String> tokens(MultiMap headers, CharSequence name) {
        return headers.getAll(name).stream()
                .flatMap(value -> Stream.of(value.split(",", -1)))
                .map(String::strip);
    }
}
