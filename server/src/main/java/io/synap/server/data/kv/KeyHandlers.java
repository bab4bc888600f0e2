package io.synap.server.data.kv;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.family.OperationOutcome;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.ValueJsonCodec;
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
        registry.add(KeyDescriptors.DEL, this::delete)
                .add(KeyDescriptors.UNLINK, this::delete)
                .add(KeyDescriptors.MDEL, batches::delete)
                .add(KeyDescriptors.EXISTS, this::exists)
                .add(KeyDescriptors.TOUCH, this::touch)
                .add(KeyDescriptors.EXPIRE, call -> expire(call, TtlArgumentParser.required(call.payload())))
                .add(KeyDescriptors.EXPIREAT, call -> expire(call, TtlArgumentParser.required(call.payload())))
                .add(KeyDescriptors.PEXPIRE, call -> expire(call, TtlArgumentParser.inMillis(call.payload())))
                .add(KeyDescriptors.PEXPIREAT, call -> expire(call, TtlArgumentParser.inMillis(call.payload())))
                .add(KeyDescriptors.PERSIST, this::persist)
                .add(KeyDescriptors.TTL, this::deadline)
                .add(KeyDescriptors.PTTL, this::deadline)
                .add(KeyDescriptors.EXPIRETIME, this::deadline)
                .add(KeyDescriptors.PEXPIRETIME, this::deadline)
                .add(KeyDescriptors.KEY_TYPE, this::type)
                .add(KeyDescriptors.KEY_EXISTS, this::exists)
                .add(KeyDescriptors.KEY_RENAME, call -> rename(call, false))
                .add(KeyDescriptors.KEY_RENAMENX, call -> rename(call, true))
                .add(KeyDescriptors.KEY_COPY, this::copy)
                .add(KeyDescriptors.KEY_RANDOMKEY, replies::randomKey)
                .add(KeyDescriptors.MEMORY_USAGE, this::usage);
    }

    /** Deletes a key; with {@code if_version} only if the key has that version. */
    private void delete(CommandCall call) {
        store.key(call);
        long version =
                call.payload().has(KvFields.DEL_IF_VERSION) ? call.payload().integer(KvFields.DEL_IF_VERSION) : -1;
        ResultEncoder out = call.out().beginObject();
        out.name("deleted").flag(store.delete(version, false));
        ValueJsonCodec.key(out, store.key);
        out.endObject();
    }

    private void exists(CommandCall call) {
        store.key(call);
        ResultEncoder out = call.out().beginObject();
        ValueJsonCodec.key(out, store.key);
        out.name("exists").flag(replies.exists()).endObject();
    }

    /** Counts the keys that exist and marks them as used. */
    private void touch(CommandCall call) {
        if (!call.payload().has(KvFields.KEYS)) {
            touch(call, List.of(call.payload().any(KvFields.KEY)));
            return;
        }
        JsonNode keys = batches.keys(call);
        if (!batches.atomically(keys, false, () -> touch(call, keys))) {
            touch(call, keys);
        }
    }

    private void touch(CommandCall call, Iterable<JsonNode> keys) {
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
        ValueJsonCodec.key(out, store.key);
        out.name("type").text(replies.type()).endObject();
    }

    private void rename(CommandCall call, boolean onlyIfAbsent) {
        move(call, KeyMoveService.Kind.RENAME, !onlyIfAbsent);
    }

    private void copy(CommandCall call) {
        move(call, KeyMoveService.Kind.COPY, call.payload().flag(KvFields.REPLACE));
    }

    private void move(CommandCall call, KeyMoveService.Kind kind, boolean replaces) {
        store.source(call);
        store.destination(call);
        new JsonKeyMove(store, replies, kind, replaces).start(call);
    }

    private void usage(CommandCall call) {
        store.key(call);
        replies.memoryUsage(call.out());
    }
}
