package io.synap.server.data.audit;

import io.synap.server.cluster.sharding.GroupRpcCodec;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Map;

/** An audit entry. Immutable. For parameters see {@link io.synap.server.core.security.AuditLog#record}. */
record AuditEvent(String type, String user, String address, Map<String, String> details) {
    private static final int TEXT_CHARS_MAX = 256;

    /** Texts can come from clients that have not authenticated, so they are shortened. */
    static AuditEvent of(String type, String user, String address, Map<String, String> details) {
        return new AuditEvent(type, shorten(user), shorten(address), Map.copyOf(details));
    }

    void writeTo(DataOutputStream out) throws IOException {
        GroupRpcCodec.write(out, type);
        GroupRpcCodec.write(out, user);
        GroupRpcCodec.write(out, address);
        GroupRpcCodec.write(out, details);
    }

    static AuditEvent read(DataInputStream in) throws IOException {
        return new AuditEvent(
                GroupRpcCodec.text(in), GroupRpcCodec.text(in), GroupRpcCodec.text(in), GroupRpcCodec.texts(in));
    }

    private static String shorten(String text) {
        return text.length() <= TEXT_CHARS_MAX ? text : text.substring(0, TEXT_CHARS_MAX) + "…";
    }
}
