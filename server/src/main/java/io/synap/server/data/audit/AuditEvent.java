package io.synap.server.data.audit;

import io.synap.extension.text.TextTruncation;
import java.util.Map;

/** An audit entry. Immutable. For parameters see {@link io.synap.server.core.security.AuditLog#record}. */
record AuditEvent(String type, String user, String address, Map<String, String> details) {
    private static final int TEXT_CHARS_MAX = 256;

    /** Texts can come from clients that have not authenticated, so they are shortened. */
    static AuditEvent of(String type, String user, String address, Map<String, String> details) {
        return new AuditEvent(type, shorten(user), shorten(address), Map.copyOf(details));
    }

    /** Whether events of this type need no credentials or permission, so that any client can cause them. */
    static boolean isRefusal(String type) {
        return type.equals("login.failed") || type.endsWith(".refused");
    }

    private static String shorten(String text) {
        return TextTruncation.abridge(text, TEXT_CHARS_MAX);
    }
}
