package io.synap.server.data.kv;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.operation.OperationFlags;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.ValueJson;
import org.jspecify.annotations.Nullable;

/**
 * Handles the commands on one key with the results of REST: an object, or KEY_NOT_FOUND if the key is absent. Confined
 * to one event loop.
 */
public final class SingleKeyRestHandlers {
    private final KvServiceAdapter store;
    private final KvReplyWriter replies;
    private final NativeByteString part = new NativeByteString();

    SingleKeyRestHandlers(KvServiceAdapter store, KvReplyWriter replies) {
        this.store = store;
        this.replies = replies;
    }

    /** Sets the value and returns the old one, or null. */
    public void getSet(CommandCall call) {
        store.key(call);
        ValueJson.read(call.payload(), store.value);
        OperationOutcome outcome = store.set(KvSetOptions.PLAIN.with(OperationFlags.RETURN_OLD));
        call.version(outcome.version());
        ResultEncoder out = call.out().beginObject();
        NativeByteString old = store.old();
        if (old == null) {
            out.name("value").nullValue();
        } else {
            ValueJson.field(out, "value", old.address(), old.length());
        }
        out.name("version").number(outcome.version()).endObject();
    }

    public void getDelete(CommandCall call) {
        call.payload();
        store.key(call);
        store.delete(-1, true);
        writeValue(call, store.old());
    }

    public void range(CommandCall call) {
        store.key(call);
        RequestParameters arguments = call.arguments();
        writeValue(call, replies.range(arguments.integer("start"), arguments.integer("end"), part));
    }

    private static void writeValue(CommandCall call, @Nullable NativeByteString value) {
        if (value == null) {
            throw KvReplyWriter.notFound();
        }
        ResultEncoder out = call.out().beginObject();
        ValueJson.field(out, "value", value.address(), value.length());
        out.endObject();
    }

    /** Sets the deadline, with {@code nx}, {@code xx}, {@code gt} or {@code lt} only if the old deadline allows it. */
    public void expire(CommandCall call) {
        store.key(call);
        JsonObjectReader fields = call.payload();
        long deadline = TtlArgumentParser.read(TtlArgumentParser.required(fields), store.now());
        writeApplied(call, store.expire(deadline, rule(fields)));
    }

    private static int rule(JsonObjectReader fields) {
        int rule = (fields.flag("nx") ? OperationFlags.IF_ABSENT : 0)
                | (fields.flag("xx") ? OperationFlags.IF_PRESENT : 0)
                | (fields.flag("gt") ? OperationFlags.IF_LATER : 0)
                | (fields.flag("lt") ? OperationFlags.IF_EARLIER : 0);
        boolean alone = (rule & OperationFlags.IF_ABSENT) == 0 || rule == OperationFlags.IF_ABSENT;
        boolean later = (rule & OperationFlags.IF_LATER) != 0;
        boolean earlier = (rule & OperationFlags.IF_EARLIER) != 0;
        if (!alone || (later && earlier)) {
            throw JsonObjectReader.invalid("'nx' excludes the others, and 'gt' excludes 'lt'");
        }
        return rule;
    }

    public void persist(CommandCall call) {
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
    public void rename(CommandCall call) {
        store.key(call);
        store.destination(call);
        replies.moved(call.out(), store.rename(call.payload().flag("nx")));
    }

    public void deadline(CommandCall call) {
        store.key(call);
        ResultEncoder out = call.out().beginObject();
        if (!replies.deadline(out)) {
            throw KvReplyWriter.notFound();
        }
        out.endObject();
    }

    public void exists(CommandCall call) {
        store.key(call);
        call.out().beginObject().name("exists").flag(replies.exists()).endObject();
    }

    public void type(CommandCall call) {
        store.key(call);
        call.out().beginObject().name("type").text(replies.type()).endObject();
    }
}
