package io.synap.server.data.transaction;

import io.synap.protocol.command.Field;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ValueJsonCodec;
import java.lang.ref.Reference;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Why a transaction has aborted. Confined to one event loop. */
final class FailedCondition {
    /** Longer names are left out, so that the reply stays small enough for a session to store it. */
    private static final int NAME_BYTES_MAX = 1024;

    private final String message;
    private final Map<String, @Nullable Object> fields = new LinkedHashMap<>();

    /** @param type the argument that states the condition */
    FailedCondition(Field type, String message) {
        this.message = message;
        fields.put("type", type.name());
    }

    /** @param value a name as {@link Bytes}, a number, or null */
    FailedCondition with(String field, @Nullable Object value) {
        fields.put(field, value);
        return this;
    }

    /** Returns the reply of the aborted transaction, as JSON. */
    byte[] toReply() {
        JsonResultEncoder out = new JsonResultEncoder(256);
        out.beginObject().name("success").flag(false).name("aborted").flag(true);
        out.name("message").text(message).name("failed_condition").beginObject();
        NativeByteString text = new NativeByteString();
        try {
            fields.forEach((field, value) -> {
                if (!(value instanceof Bytes name)) {
                    out.name(field).any(value);
                } else if (name.length() <= NAME_BYTES_MAX) {
                    ValueJsonCodec.writeNamed(
                            out, field, text.set(name.toArray()).address(), name.length());
                }
            });
        } finally {
            Reference.reachabilityFence(text);
        }
        return out.endObject().endObject().toArray();
    }
}
