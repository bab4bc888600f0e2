package io.synap.server.data.kv;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.family.OperationOutcome;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.ValueJson;
import java.util.List;

/**
 * Handles the commands on keys and deadlines with the results of the envelope and the short routes. Confined to one
 * event loop.
 */
final class KeyHandlers {
    private final KvServiceAdapter store;
    private final MultiKeyOperations batches;
    private final KvReplyWriter replies;

    KeyHandlers(KvServiceAdapter store, MultiKeyOperations batches, KvReplyWriter replies) {
        this.store = store;
        this.batches = batches;
        this.replies = replies;
    }

    void register(CommandRegistry registry) {
        registry.add("kv.del", this::delete)
                .add("kv.unlink", this::delete)
                .add("kv.mdel", this::deleteAll)
                .add("kv.exists", this::exists)
                .add("kv.touch", this::touch)
                .add("kv.expire", call -> expire(call, TtlArgumentParser.required(call.payload())))
                .add("kv.expireat", call -> expire(call, TtlArgumentParser.required(call.payload())))
                .add("kv.pexpire", call -> expire(call, TtlArgumentParser.inMillis(call.payload())))
                .add("kv.pexpireat", call -> expire(call, TtlArgumentParser.inMillis(call.payload())))
                .add("kv.persist", this::persist)
                .add("kv.ttl", this::deadline)
                .add("kv.pttl", this::deadline)
                .add("kv.expiretime", this::deadline)
                .add("kv.pexpiretime", this::deadline)
                .add("key.type", this::type)
                .add("key.exists", this::exists)
                .add("key.rename", call -> rename(call, false))
                .add("key.renamenx", call -> rename(call, true))
                .add("key.copy", this::copy)
                .add("key.randomkey", replies::randomKey)
                .add("memory.usage", this::usage);
    }

    /** Deletes a key; with {@code if_version} only if the key has that version. */
    private void delete(CommandCall call) {
        store.key(call);
        long version =
                call.payload().has(KvFields.DEL_IF_VERSION) ? call.payload().integer(KvFields.DEL_IF_VERSION) : -1;
        ResultEncoder out = call.out().beginObject();
        out.name("deleted").flag(store.delete(version, false));
        ValueJson.key(out, store.key);
        out.endObject();
    }

    private void deleteAll(CommandCall call) {
        call.defer(batches.deletion(batches.keys(call)));
    }

    private void exists(CommandCall call) {
        store.key(call);
        ResultEncoder out = call.out().beginObject();
        ValueJson.key(out, store.key);
        out.name("exists").flag(replies.exists()).endObject();
    }

    /** Counts the keys that exist and marks them as used. */
    private void touch(CommandCall call) {
        Iterable<JsonNode> keys = call.payload().has(KvFields.KEYS)
                ? batches.keys(call)
                : List.of(call.payload().any(KvFields.KEY));
        ResourceAccessFilter allowed = call.allowed();
        int count = 0;
        for (JsonNode key : keys) {
            store.key(key);
            allowed.require(store.key);
            count += store.read(entry -> {}) ? 1 : 0;
        }
        call.out().beginObject().name("count").number(count).endObject();
    }

    private void expire(CommandCall call, JsonObjectReader fields) {
        store.key(call);
        writeResult(call, store.expire(TtlArgumentParser.read(fields, store.now()), 0));
    }

    private void persist(CommandCall call) {
        store.key(call);
        writeResult(call, store.persist());
    }

    private static void writeResult(CommandCall call, OperationOutcome outcome) {
        call.out().beginObject().name("result").flag(outcome.done()).endObject();
    }

    private void deadline(CommandCall call) {
        store.key(call);
        ResultEncoder out = call.out().beginObject();
        boolean found = replies.deadline(out);
        out.name("exists").flag(found).endObject();
    }

    private void type(CommandCall call) {
        store.key(call);
        ResultEncoder out = call.out().beginObject();
        ValueJson.key(out, store.key);
        out.name("type").text(replies.type()).endObject();
    }

    private void rename(CommandCall call, boolean onlyIfAbsent) {
        store.source(call);
        store.destination(call);
        replies.moved(call.out(), store.rename(onlyIfAbsent));
    }

    private void copy(CommandCall call) {
        store.source(call);
        store.destination(call);
        replies.moved(call.out(), store.copy(call.payload().flag(KvFields.REPLACE)));
    }

    private void usage(CommandCall call) {
        store.key(call);
        replies.memoryUsage(call.out());
    }
}
