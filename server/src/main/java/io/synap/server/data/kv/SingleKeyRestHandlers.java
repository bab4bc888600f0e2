package io.synap.server.data.kv;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.operation.OperationFlags;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.ValueJsonCodec;
import org.jspecify.annotations.Nullable;

/**
 * Handles the commands on one key with the results of REST: an object, or KEY_NOT_FOUND if the key is absent. Confined
 * to one event loop.
 */
final class SingleKeyRestHandlers {
    private final KvServiceAdapter store;
    private final KvReplyWriter replies;
    private final NativeByteString part = new NativeByteString();

    SingleKeyRestHandlers(KvServiceAdapter store, KvReplyWriter replies) {
        this.store = store;
        this.replies = replies;
    }

    void register(CommandRegistry registry) {
        registry.add(KvValueDescriptors.GETSET_ROUTE, this::getSet)
                .add(KvValueDescriptors.GETDEL_ROUTE, this::getDelete)
                .add(KvValueDescriptors.GETRANGE_ROUTE, this::range)
                .add(KeyDescriptors.EXPIRE_ROUTE, this::expire)
                .add(KeyDescriptors.PERSIST_ROUTE, this::persist)
                .add(KeyDescriptors.RENAME_ROUTE, this::rename)
                .add(KeyDescriptors.TTL_ROUTE, this::deadline)
                .add(KeyDescriptors.EXISTS_ROUTE, this::exists)
                .add(KeyDescriptors.TYPE_ROUTE, this::type);
    }

    /** Sets the value and returns the old one, or null. */
    private void getSet(CommandCall call) {
        store.key(call);
        ValueJsonCodec.read(call.payload(), store.value);
        OperationOutcome outcome = store.set(KvSetOptions.PLAIN.with(OperationFlags.RETURN_OLD));
        call.version(outcome.version());
        ResultEncoder out = call.out().beginObject();
        NativeByteString old = store.old();
        if (old == null) {
            out.name("value").nullValue();
        } else {
            ValueJsonCodec.field(out, "value", old.address(), old.length());
        }
        out.name("version").number(outcome.version()).endObject();
    }

    private void getDelete(CommandCall call) {
        call.payload();
        store.key(call);
        store.delete(-1, true);
        writeValue(call, store.old());
    }

    private void range(CommandCall call) {
        store.key(call);
        RequestParameters arguments = call.arguments();
        writeValue(call, replies.range(arguments.integer(KvFields.START), arguments.integer(KvFields.END), part));
    }

    private static void writeValue(CommandCall call, @Nullable NativeByteString value) {
        if (value == null) {
            throw KvReplyWriter.notFound();
        }
        ResultEncoder out = call.out().beginObject();
        ValueJsonCodec.field(out, "value", value.address(), value.length());
        out.endObject();
    }

    /** Sets the deadline, with {@code nx}, {@code xx}, {@code gt} or {@code lt} only if the old deadline allows it. */
    private void expire(CommandCall call) {
        store.key(call);
        JsonObjectReader fields = call.payload();
        long deadline = TtlArgumentParser.read(TtlArgumentParser.required(fields), store.now());
        writeApplied(call, store.expire(deadline, rule(fields)));
    }

    private static int rule(JsonObjectReader fields) {
        int rule = (fields.flag(KvFields.NX) ? OperationFlags.IF_ABSENT : 0)
                | (fields.flag(KvFields.XX) ? OperationFlags.IF_PRESENT : 0)
                | (fields.flag(KvFields.GT) ? OperationFlags.IF_LATER : 0)
                | (fields.flag(KvFields.LT) ? OperationFlags.IF_EARLIER : 0);
        boolean alone = (rule & OperationFlags.IF_ABSENT) == 0 || rule == OperationFlags.IF_ABSENT;
        boolean later = (rule & OperationFlags.IF_LATER) != 0;
        boolean earlier = (rule & OperationFlags.IF_EARLIER) != 0;
        if (!alone || (later && earlier)) {
            throw JsonObjectReader.invalid("'nx' excludes the others, and 'gt' excludes 'lt'");
        }
        return rule;
    }

    private void persist(CommandCall call) {
        call.payload();
        store.key(call);
        writeApplied(call, store.persist());
    }

    /** An absent key has no version; a key that exists keeps its version if nothing was changed. */
    private static void writeApplied(CommandCall call, OperationOutcome outcome) {
        if (!outcome.applied() && outcome.version() == 0) {
            throw KvReplyWriter.notFound();
        }
        call.out().beginObject().name("applied").flag(outcome.applied()).endObject();
    }

    /** Renames the key; with {@code nx} only if the new key is absent. */
    private void rename(CommandCall call) {
        store.key(call);
        store.destination(call);
        new JsonKeyMove(
                        store,
                        replies,
                        KeyMoveService.Kind.RENAME,
                        !call.payload().flag(KvFields.RENAME_NX))
                .start(call);
    }

    private void deadline(CommandCall call) {
        store.key(call);
        ResultEncoder out = call.out().beginObject();
        if (!replies.deadline(out)) {
            throw KvReplyWriter.notFound();
        }
        out.endObject();
    }

    private void exists(CommandCall call) {
        store.key(call);
        call.out().beginObject().name("exists").flag(replies.exists()).endObject();
    }

    private void type(CommandCall call) {
        store.key(call);
        call.out().beginObject().name("type").text(replies.type()).endObject();
    }
}
