package io.synap.extension.http;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The ids in a header {@code traceparent} of W3C Trace Context. Both are empty if it is missing or invalid. Immutable. */
public record Traceparent(String traceId, String parentId) {
    private static final Traceparent NONE = new Traceparent("", "");

    /** Only versions after 00 can have further fields. An id of zeros is no id. */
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
