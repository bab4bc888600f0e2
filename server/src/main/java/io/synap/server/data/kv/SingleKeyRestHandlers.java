package io.synap.server.data.kv;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.ValueJsonCodec;
import org.jspecify.annotations.Nullable;

/**
 * Handles the REST routes for single keys. The result is an object, or KEY_NOT_FOUND if the key is absent. Confined to
 * one event loop.
 */
final class SingleKeyRestHandlers {
    /**
     * Holds the current key: {@code readKey} loads it, and later calls to the adapter and to {@link #replies} act on
     * it.
     */
    private final KvServiceAdapter adapter;

    private final KvReplyWriter replies;
    private final NativeByteString rangeBuffer = new NativeByteString();

    SingleKeyRestHandlers(KvServiceAdapter adapter, KvReplyWriter replies) {
        this.adapter = adapter;
        this.replies = replies;
    }

    void register(CommandRegistry registry) {
        registry.add(KvValueDescriptors.GETSET_ROUTE, this::getSet)
                .add(KvValueDescriptors.GETDEL_ROUTE, this::getDelete)
                .add(KvValueDescriptors.GETRANGE_ROUTE, this::range)
                .add(KeyDescriptors.EXPIRE_ROUTE, this::expire)
                .add(KeyDescriptors.PERSIST_ROUTE, this::persist)
                .add(KeyDescriptors.RENAME_ROUTE, this::rename)
                .add(KeyDescriptors.TTL_ROUTE, this::replyWithExpiry)
                .add(KeyDescriptors.EXISTS_ROUTE, this::exists)
                .add(KeyDescriptors.TYPE_ROUTE, this::type);
    }

    /** Sets the value and returns the old one, or null. */
    private void getSet(CommandCall call) {
        adapter.readKey(call);
        ValueJsonCodec.read(call.payload(), adapter.value);
        OperationOutcome outcome = adapter.set(KvSetOptions.PLAIN.withFlags(OperationFlags.RETURN_OLD));
        call.version(outcome.version());
        ResultEncoder out = call.out().beginObject();
        NativeByteString old = adapter.oldValue();
        if (old == null) {
            out.name("value").nullValue();
        } else {
            ValueJsonCodec.writeField(out, "value", old.address(), old.length());
        }
        out.name("version").number(outcome.version()).endObject();
    }

    /** Deletes the key whatever its version, and returns its value. The request body is parsed only to validate it. */
    private void getDelete(CommandCall call) {
        call.payload();
        adapter.readKey(call);
        adapter.delete(-1, /* returnOld= */ true);
        writeValue(call, adapter.oldValue());
    }

    private void range(CommandCall call) {
        adapter.readKey(call);
        RequestParameters arguments = call.arguments();
        writeValue(
                call,
                replies.readRange(arguments.integer(KvFields.START), arguments.integer(KvFields.END), rangeBuffer));
    }

    private static void writeValue(CommandCall call, @Nullable NativeByteString value) {
        if (value == null) {
            throw KvReplyWriter.notFound();
        }
        ResultEncoder out = call.out().beginObject();
        ValueJsonCodec.writeField(out, "value", value.address(), value.length());
        out.endObject();
    }

    /** Sets the deadline, with {@code nx}, {@code xx}, {@code gt} or {@code lt} only if the old deadline allows it. */
    private void expire(CommandCall call) {
        adapter.readKey(call);
        JsonObjectReader fields = call.payload();
        long deadline = TtlArgumentParser.read(TtlArgumentParser.requireDeadline(fields), adapter.wallClockMillis());
        writeApplied(call, adapter.expire(deadline, conditions(fields)));
    }

    private static int conditions(JsonObjectReader fields) {
        int conditions = (fields.flag(KvFields.NX) ? OperationFlags.IF_ABSENT : 0)
                | (fields.flag(KvFields.XX) ? OperationFlags.IF_PRESENT : 0)
                | (fields.flag(KvFields.GT) ? OperationFlags.IF_LATER : 0)
                | (fields.flag(KvFields.LT) ? OperationFlags.IF_EARLIER : 0);
        boolean isNxValid = (conditions & OperationFlags.IF_ABSENT) == 0 || conditions == OperationFlags.IF_ABSENT;
        boolean later = (conditions & OperationFlags.IF_LATER) != 0;
        boolean earlier = (conditions & OperationFlags.IF_EARLIER) != 0;
        if (!isNxValid || (later && earlier)) {
            throw JsonObjectReader.invalid("'nx' excludes the others, and 'gt' excludes 'lt'");
        }
        return conditions;
    }

    /** Removes the key's TTL. The request body is parsed only to validate it. */
    private void persist(CommandCall call) {
        call.payload();
        adapter.readKey(call);
        writeApplied(call, adapter.persist());
    }

    /** Writes whether the TTL was changed, or throws KEY_NOT_FOUND. Only an absent key has version 0. */
    private static void writeApplied(CommandCall call, OperationOutcome outcome) {
        if (!outcome.applied() && outcome.version() == 0) {
            throw KvReplyWriter.notFound();
        }
        call.out().beginObject().name("applied").flag(outcome.applied()).endObject();
    }

    /** Renames the key; with {@code nx} only if the new key is absent. */
    private void rename(CommandCall call) {
        adapter.readKey(call);
        adapter.readDestination(call);
        new JsonKeyMove(
                        adapter,
                        replies,
                        KeyMoveService.Kind.RENAME,
                        !call.payload().flag(KvFields.RENAME_NX))
                .start(call);
    }

    private void replyWithExpiry(CommandCall call) {
        adapter.readKey(call);
        ResultEncoder out = call.out().beginObject();
        if (!replies.writeExpiryFields(out)) {
            throw KvReplyWriter.notFound();
        }
        out.endObject();
    }

    private void exists(CommandCall call) {
        adapter.readKey(call);
        call.out().beginObject().name("exists").flag(replies.exists()).endObject();
    }

    private void type(CommandCall call) {
        adapter.readKey(call);
        call.out().beginObject().name("type").text(replies.readTypeName()).endObject();
    }
}
