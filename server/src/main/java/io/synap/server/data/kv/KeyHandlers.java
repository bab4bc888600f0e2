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
 * Handles the commands on keys and TTLs, with the result format of the command envelope and the
 * hivellm/synap-compatible routes. Confined to one event loop.
 */
final class KeyHandlers {
    /**
     * Holds the current key: {@code readKey} loads it, and later calls to the adapter and to {@link #replies} act on
     * it.
     */
    private final KvServiceAdapter adapter;

    private final MultiKeyOperations multiKey;
    private final KvReplyWriter replies;

    KeyHandlers(KvServiceAdapter adapter, MultiKeyOperations multiKey, KvReplyWriter replies) {
        this.adapter = adapter;
        this.multiKey = multiKey;
        this.replies = replies;
    }

    void register(CommandRegistry registry) {
        registry.add(KeyDescriptors.DEL, this::delete)
                .add(KeyDescriptors.UNLINK, this::delete)
                .add(KeyDescriptors.MDEL, multiKey::deleteAndRespond)
                .add(KeyDescriptors.EXISTS, this::exists)
                .add(KeyDescriptors.TOUCH, this::touch)
                .add(KeyDescriptors.EXPIRE, call -> expire(call, TtlArgumentParser.requireDeadline(call.payload())))
                .add(KeyDescriptors.EXPIREAT, call -> expire(call, TtlArgumentParser.requireDeadline(call.payload())))
                .add(
                        KeyDescriptors.PEXPIRE,
                        call -> expire(call, TtlArgumentParser.requireDeadlineInMillis(call.payload())))
                .add(
                        KeyDescriptors.PEXPIREAT,
                        call -> expire(call, TtlArgumentParser.requireDeadlineInMillis(call.payload())))
                .add(KeyDescriptors.PERSIST, this::persist)
                .add(KeyDescriptors.TTL, this::replyWithExpiry)
                .add(KeyDescriptors.PTTL, this::replyWithExpiry)
                .add(KeyDescriptors.EXPIRETIME, this::replyWithExpiry)
                .add(KeyDescriptors.PEXPIRETIME, this::replyWithExpiry)
                .add(KeyDescriptors.KEY_TYPE, this::type)
                .add(KeyDescriptors.KEY_EXISTS, this::exists)
                .add(KeyDescriptors.KEY_RENAME, call -> rename(call, /* onlyIfAbsent= */ false))
                .add(KeyDescriptors.KEY_RENAMENX, call -> rename(call, /* onlyIfAbsent= */ true))
                .add(KeyDescriptors.KEY_COPY, this::copy)
                .add(KeyDescriptors.KEY_RANDOMKEY, replies::respondWithRandomKey)
                .add(KeyDescriptors.MEMORY_USAGE, this::memoryUsage);
    }

    /** Deletes a key; with {@code if_version} only if the key has that version. */
    private void delete(CommandCall call) {
        adapter.readKey(call);
        // A version of -1 deletes unconditionally.
        long version = call.arguments().integer(KvFields.DEL_IF_VERSION, -1);
        ResultEncoder out = call.out().beginObject();
        out.name("deleted").flag(adapter.delete(version, /* returnOld= */ false));
        ValueJsonCodec.writeKey(out, adapter.key);
        out.endObject();
    }

    private void exists(CommandCall call) {
        adapter.readKey(call);
        ResultEncoder out = call.out().beginObject();
        ValueJsonCodec.writeKey(out, adapter.key);
        out.name("exists").flag(replies.exists()).endObject();
    }

    /** Counts the keys that exist and marks them as used. */
    private void touch(CommandCall call) {
        if (!call.payload().has(KvFields.KEYS)) {
            touchAndReply(call, List.of(call.payload().requireNode(KvFields.KEY)));
            return;
        }
        JsonNode keys = multiKey.validatedKeys(call);
        multiKey.runAtomically(keys, /* writes= */ false, () -> touchAndReply(call, keys));
    }

    private void touchAndReply(CommandCall call, Iterable<JsonNode> keys) {
        ResourceAccessFilter allowed = call.accessFilter();
        int count = 0;
        for (JsonNode key : keys) {
            adapter.readKey(key);
            allowed.require(adapter.key);
            count += adapter.readEntry(entry -> {}) ? 1 : 0;
        }
        call.out().beginObject().name("count").number(count).endObject();
    }

    private void expire(CommandCall call, JsonObjectReader fields) {
        adapter.readKey(call);
        writeResult(call, adapter.expire(TtlArgumentParser.read(fields, adapter.wallClockMillis()), 0));
    }

    private void persist(CommandCall call) {
        adapter.readKey(call);
        writeResult(call, adapter.persist());
    }

    private static void writeResult(CommandCall call, OperationOutcome outcome) {
        call.out().beginObject().name("result").flag(outcome.done()).endObject();
    }

    private void replyWithExpiry(CommandCall call) {
        adapter.readKey(call);
        ResultEncoder out = call.out().beginObject();
        boolean found = replies.writeExpiryFields(out);
        out.name("exists").flag(found).endObject();
    }

    private void type(CommandCall call) {
        adapter.readKey(call);
        ResultEncoder out = call.out().beginObject();
        ValueJsonCodec.writeKey(out, adapter.key);
        out.name("type").text(replies.readTypeName()).endObject();
    }

    private void rename(CommandCall call, boolean onlyIfAbsent) {
        move(call, KeyMoveService.Kind.RENAME, !onlyIfAbsent);
    }

    private void copy(CommandCall call) {
        move(call, KeyMoveService.Kind.COPY, call.payload().flag(KvFields.REPLACE));
    }

    private void move(CommandCall call, KeyMoveService.Kind kind, boolean replaces) {
        adapter.readSource(call);
        adapter.readDestination(call);
        new JsonKeyMove(adapter, replies, kind, replaces).start(call);
    }

    private void memoryUsage(CommandCall call) {
        adapter.readKey(call);
        replies.writeMemoryUsage(call.out());
    }
}
