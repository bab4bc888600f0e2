package io.synap.logs.mining.pattern;

import io.synap.extension.text.TextTruncation;
import io.synap.logs.parse.KeywordSet;
import java.util.List;
import java.util.Map;

/** The attribute names that structured access logs use for the HTTP method, path and status. Stateless. */
public final class HttpRequestAttributes {
    public static final List<String> STATUSES = List.of(
            "status",
            "status_code",
            "statusCode",
            "StatusCode",
            "res.statusCode",
            "http.status_code",
            "http.response.status_code",
            "http.status",
            "http_status",
            "response_code");
    public static final List<String> PATHS = List.of(
            "http.route",
            "route",
            "path",
            "url",
            "uri",
            "req.url",
            "url.path",
            "http.target",
            "http.path",
            "request_uri",
            "RequestPath",
            "endpoint");
    public static final List<String> METHODS =
            List.of("method", "req.method", "http.request.method", "http.method", "request_method", "RequestMethod");

    private static final KeywordSet GENERIC = new KeywordSet(
            "http request response access log incoming handled completed complete finished served processed errored");
    private static final int PATH_CHARS_MAX = 1_000;

    private HttpRequestAttributes() {}

    /** Whether a message says only that there was a request, as "handled request" does. */
    public static boolean isGeneric(String message) {
        for (int from = 0, to = 0; to <= message.length(); to++) {
            if (to == message.length() || message.charAt(to) == ' ' || message.charAt(to) == '_') {
                if (!GENERIC.contains(message, from, to)) {
                    return false;
                }
                from = to + 1;
            }
        }
        return true;
    }

    /** Appends the request to a generic message, so that it is grouped as a line of an access log is. */
    static String withRequest(String message, Map<String, String> fields) {
        if (fields.size() < 3 || !isGeneric(message)) {
            return message;
        }
        String method = first(fields, METHODS);
        String path = TextTruncation.truncate(first(fields, PATHS), PATH_CHARS_MAX);
        String status = first(fields, STATUSES);
        return method.isEmpty() || path.isEmpty() || status.isEmpty()
                ? message
                : message + " " + method + " " + path.replace(" ", "%20").replace("\"", "%22") + " " + status;
    }

    /** Returns the first non-blank value among the named fields; empty if there is none. */
    public static String first(Map<String, String> fields, List<String> names) {
        for (String name : names) {
            String value = fields.get(name);
            if (value != null && !value.isBlank()) {
                return value;
            }
        }
        return "";
    }
}
