package io.synap.logs.analysis.signal;

import io.synap.extension.http.EndpointNormalizer;
import io.synap.extension.text.TextTruncation;
import io.synap.logs.mining.pattern.HttpRequestAttributes;
import io.synap.logs.parse.ParsedLogEntry;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP request parsed from a log record. Immutable.
 *
 * @param route the method and path, with {@code :id} for variable segments; empty if there is no path
 * @param hasOwnMessage whether the message has content beyond an access log line
 */
public record LoggedRequest(String route, int status, boolean hasOwnMessage) {
    private static final Pattern IN_MESSAGE = Pattern.compile(
            "\\b(GET|POST|PUT|PATCH|DELETE|HEAD) (/[^\\s\"]*+)(?: HTTP/[\\d.]++)?[^\\d]{1,20}+([1-5]\\d\\d)(?![\\w.]|"
                    + " ms)");
    private static final int SEARCHED_CHARS_MAX = 500;
    private static final int TAIL_CHARS_MAX = 30;
    private static final int METHOD_CHARS_MAX = 16;

    /** Null if the entry has no HTTP status. */
    public static @Nullable LoggedRequest of(ParsedLogEntry entry) {
        String status = firstAttribute(entry, HttpRequestAttributes.STATUSES);
        String message = entry.message();
        if (status.length() == 3 && status.chars().allMatch(c -> c >= '0' && c <= '9') && status.charAt(0) <= '5') {
            String path = firstAttribute(entry, HttpRequestAttributes.PATHS);
            return new LoggedRequest(
                    route(firstAttribute(entry, HttpRequestAttributes.METHODS), path),
                    Integer.parseInt(status),
                    path.isEmpty() || !(message.contains(path) || HttpRequestAttributes.isGeneric(message)));
        }
        if (!message.contains(" /")) {
            return null;
        }
        Matcher matcher = IN_MESSAGE.matcher(message).region(0, Math.min(message.length(), SEARCHED_CHARS_MAX));
        return matcher.find()
                ? new LoggedRequest(
                        route(matcher.group(1), matcher.group(2)),
                        Integer.parseInt(matcher.group(3)),
                        message.length() - matcher.end() > TAIL_CHARS_MAX)
                : null;
    }

    /** The first of these attributes that the entry has; empty if it has none. */
    static String firstAttribute(ParsedLogEntry entry, List<String> names) {
        return HttpRequestAttributes.first(entry.fields(), names);
    }

    private static String route(String method, String target) {
        return target.isEmpty()
                ? ""
                : (TextTruncation.truncate(method, METHOD_CHARS_MAX) + " "
                                + EndpointNormalizer.of("", EndpointNormalizer.path(target)))
                        .strip();
    }
}
