package io.synap.server.data.audit;

import io.synap.engine.stream.StreamEventFieldCursor;
import io.synap.extension.text.TextTruncation;
import io.synap.protocol.memory.RawMemory;
import io.synap.server.core.security.AuditLog;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/** An audit entry. Immutable. For parameters see {@link AuditLog#record}. */
record AuditEvent(String type, String user, String address, Map<String, String> details) {
    // Fields of a stored event besides its details. A merged act has its count among the details.
    static final String ADDRESS = "address";
    static final String COUNT = "count";

    private static final int TEXT_CHARS_MAX = 256;

    /** The acts of one source are merged if they are frequent. */
    record Source(String type, String user, String address) {}

    /** Texts can come from clients that have not authenticated, so they are shortened. */
    static AuditEvent of(String type, String user, String address, Map<String, String> details) {
        return new AuditEvent(type, shorten(user), shorten(address), Map.copyOf(details));
    }

    /** Whether events of this type need no credentials or permission, so that any client can cause them. */
    static boolean isRefusal(String type) {
        return type.equals("login.failed") || type.endsWith(".refused");
    }

    /** Returns a field of a stored event; empty if it lacks the field. */
    static String storedText(StreamEventFieldCursor fields, int field) {
        return fields.seek(field)
                ? new String(RawMemory.toArray(fields.valueAddress(), fields.valueLength()), StandardCharsets.UTF_8)
                : "";
    }

    /** Whether this is the execution of a destructive or administrative command. */
    boolean isAct() {
        return details.containsKey(AuditLog.RESTORE_UNTIL_MS);
    }

    Source source() {
        return new Source(type, user, address);
    }

    /** Returns a numeric detail; 0 if it is absent. */
    long number(String name) {
        return Long.parseLong(details.getOrDefault(name, "0"));
    }

    private static String shorten(String text) {
        return TextTruncation.abridge(text, TEXT_CHARS_MAX);
    }
}
