package io.synap.extension.http;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The ids of a W3C Trace Context {@code traceparent} header. Both are empty if the header is missing or invalid.
 * Immutable.
 */
public record Traceparent(String traceId, String parentId) {
    private static final Traceparent NONE = new Traceparent("", "");

    /** Only versions above 00 may have additional fields. All-zero ids are invalid. */
    private static final Pattern FORM = Pattern.compile(
            "(?!ff|00.{54})[\\da-f]{2}-(?!0{32})([\\da-f]{32})-(?!0{16})([\\da-f]{16})-[\\da-f]{2}(?:-|\\z)",
            Pattern.DOTALL);

    public static Traceparent of(@Nullable String header) {
        if (header == null || header.isEmpty()) {
            return NONE;
        }
        Matcher parts = FORM.matcher(header);
        return parts.lookingAt() ? new Traceparent(parts.group(1), parts.group(2)) : NONE;
    }

    public boolean isValid() {
        return !traceId.isEmpty();
    }
}
