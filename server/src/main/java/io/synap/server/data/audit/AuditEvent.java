package io.synap.server.data.audit;

import io.synap.extension.text.TextTruncation;
import io.synap.server.cluster.sharding.ShardGroupRpcCodec;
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
        ShardGroupRpcCodec.write(out, type);
        ShardGroupRpcCodec.write(out, user);
        ShardGroupRpcCodec.write(out, address);
        ShardGroupRpcCodec.write(out, details);
    }

    static AuditEvent read(DataInputStream in) throws IOException {
        return new AuditEvent(
                ShardGroupRpcCodec.readString(in),
                ShardGroupRpcCodec.readString(in),
                ShardGroupRpcCodec.readString(in),
                ShardGroupRpcCodec.readStringMap(in));
    }

    private static String shorten(String text) {
        return TextTruncation.abridge(text, TEXT_CHARS_MAX);
    }
}
