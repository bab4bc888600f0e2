package io.synap.server.data.kv;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.LargeValueBody;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.ValueJsonCodec;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles the commands {@code kv.*} for the command envelope and the hivellm/synap-compatible routes, in that API's
 * result format. Confined to one event loop.
 */
final class KvHandlers {

    /**
     * Holds the current key and value: {@code readKey} loads the key, and later calls to the adapter and to
     * {@link #replies} act on it.
     */
    private final KvServiceAdapter adapter;

    private final MultiKeyOperations multiKey;
    private final KvReplyWriter replies;
    private final NativeByteString rangeBuffer = new NativeByteString();

    KvHandlers(KvServiceAdapter adapter, MultiKeyOperations multiKey, KvReplyWriter replies) {
        this.adapter = adapter;
        this.multiKey = multiKey;
        this.replies = replies;
    }

    void register(CommandRegistry registry) {
        registry.add(KvValueDescriptors.GET, this::get)
                .add(KvValueDescriptors.SET, call -> set(call, call.payload(), 0))
                .add(KvValueDescriptors.SETNX, call -> set(call, call.payload(), OperationFlags.IF_ABSENT))
                .add(KvValueDescriptors.SETEX, call -> set(call, TtlArgumentParser.requireDeadline(call.payload()), 0))
                .add(
                        KvValueDescriptors.PSETEX,
                        call -> set(call, TtlArgumentParser.requireDeadlineInMillis(call.payload()), 0))
                .add(KvValueDescriptors.GETSET, this::getSet)
                .add(KvValueDescriptors.GETDEL, this::getDelete)
                .add(KvValueDescriptors.GETEX, this::getAndExpire)
                .add(KvValueDescriptors.MSET, call -> multiSet(call, /* onlyIfAllAbsent= */ false))
                .add(KvValueDescriptors.MSETNX, call -> multiSet(call, /* onlyIfAllAbsent= */ true))
                .add(KvValueDescriptors.MGET, this::multiGet)
                .add(KvValueDescriptors.APPEND, this::append)
                .add(KvValueDescriptors.STRLEN, this::strlen)
                .add(KvValueDescriptors.GETRANGE, this::getRange)
                .add(KvValueDescriptors.SUBSTR, this::getRange)
                .add(KvValueDescriptors.SETRANGE, this::setRange)
                .add(KvValueDescriptors.INCR, call -> increment(call, /* isDecrement= */ false))
                .add(KvValueDescriptors.INCRBY, call -> increment(call, /* isDecrement= */ false))
                .add(KvValueDescriptors.DECR, call -> increment(call, /* isDecrement= */ true))
                .add(KvValueDescriptors.DECRBY, call -> increment(call, /* isDecrement= */ true))
                .add(KvValueDescriptors.INCRBYFLOAT, this::incrementFloat)
                .add(KeyDescriptors.SCAN, this::scan)
                .add(KeyDescriptors.KEYS, this::keys)
                .add(KeyDescriptors.DBSIZE, this::dbSize)
                .add(KeyDescriptors.FLUSHDB, this::flush)
                .add(KeyDescriptors.FLUSHALL, this::flush)
                .add(KeyDescriptors.STATS, call -> replies.writeStatistics(call));
    }

    /**
     * Handles SET and its variants.
     *
     * @param condition {@link OperationFlags#IF_ABSENT}, or 0 for none
     */
    private void set(CommandCall call, JsonObjectReader fields, int condition) {
        adapter.readKey(call);
        ValueJsonCodec.read(fields, adapter.value);
        long now = adapter.wallClockMillis();
        long expiry = TtlArgumentParser.readExpiry(fields.find(KvFields.EXPIRY), now);
        KvSetOptions options = KvSetOptions.of(fields, now)
                .withFlags(condition)
                .withDeadline(expiry)
                .validated();
        if (options.returnsOld()) {
            call.accessFilter().requireAdditional(Permission.READ, adapter.key);
        }
        OperationOutcome outcome = adapter.set(options);
        ResultEncoder out = call.out().beginObject().name("success").flag(true);
        ValueJsonCodec.writeKey(out, adapter.key);
        out.name("written").flag(outcome.done()).name("version").number(outcome.version());
        NativeByteString old = adapter.oldValue();
        if (fields.flag(KvFields.RETURN_OLD) && old != null) {
            out.name("old_value");
            ValueJsonCodec.writeUntypedAsJson(out, old.address(), old.length());
        }
        out.endObject();
    }

    /** Returns the value as a string; with {@code version} an object with the value and its version. */
    private void get(CommandCall call) {
        adapter.readKey(call);
        LargeValueBody.Form form = "bytes".equals(call.arguments().textOrNull(KvFields.VALUE_FORMAT))
                ? LargeValueBody.Form.OCTETS
                : LargeValueBody.Form.TEXT;
        boolean versioned = call.arguments().flag(KvFields.WITH_VERSION);
        boolean found = adapter.readString(entry -> {
            if (KeyValueEntry.isLarge(entry)) {
                call.stream(
                        versioned
                                ? replies.retainWithMetadata(entry)
                                : replies.retainLargeValue(entry, form, KvReplyWriter.VALUE_ONLY_FRAME));
            } else if (versioned) {
                replies.writeWithMetadata(call.out(), entry);
            } else {
                replies.writeValue(call.out(), entry, form);
            }
        });
        if (!found) {
            call.respondAbsent("Key not found");
        }
    }

    private void increment(CommandCall call, boolean isDecrement) {
        adapter.readKey(call);
        JsonObjectReader payload = call.payload();
        payload.refuseBoth(KvFields.AMOUNT, KvFields.DELTA);
        // Some SDKs of the hivellm/synap-compatible API use the name 'delta'.
        long amount = payload.integer(payload.has(KvFields.AMOUNT) ? KvFields.AMOUNT : KvFields.DELTA, 1);
        if (isDecrement && amount == Long.MIN_VALUE) {
            throw new SynapException(ErrorCode.OVERFLOW);
        }
        OperationOutcome outcome = adapter.increment(isDecrement ? -amount : amount);
        KvReplyWriter.writeIncrementResult(call, outcome);
    }

    private void incrementFloat(CommandCall call) {
        adapter.readKey(call);
        ValueJsonCodec.read(call.payload().requireNode(KvFields.DECIMAL_AMOUNT), adapter.value);
        replies.writeFloatIncrementResult(call, adapter.incrementFloat());
    }

    private void append(CommandCall call) {
        adapter.readKey(call);
        ValueJsonCodec.read(call.payload(), adapter.value);
        KvReplyWriter.writeNewLength(call, adapter.append());
    }

    private void setRange(CommandCall call) {
        adapter.readKey(call);
        long offset = call.payload().integer(KvFields.OFFSET);
        ValueJsonCodec.read(call.payload(), adapter.value);
        KvReplyWriter.writeNewLength(call, adapter.setRange(offset));
    }

    private void strlen(CommandCall call) {
        adapter.readKey(call);
        replies.writeLength(call.out());
    }

    /** Returns a part of the value; an empty part counts as absent. */
    private void getRange(CommandCall call) {
        adapter.readKey(call);
        RequestParameters arguments = call.arguments();
        @Nullable
        NativeByteString substring =
                replies.readRange(arguments.integer(KvFields.START), arguments.integer(KvFields.END), rangeBuffer);
        if (substring == null || substring.length() == 0) {
            call.respondAbsent("Key not found or range empty");
        } else {
            ValueJsonCodec.writeValue(call.out(), substring.address(), substring.length());
        }
    }

    private void getSet(CommandCall call) {
        adapter.readKey(call);
        ValueJsonCodec.read(call.payload(), adapter.value);
        adapter.set(KvSetOptions.PLAIN.withFlags(OperationFlags.RETURN_OLD));
        ValueJsonCodec.writeValueOrNull(call.out(), adapter.oldValue());
    }

    private void getDelete(CommandCall call) {
        adapter.readKey(call);
        // A version of -1 deletes unconditionally.
        adapter.delete(-1, /* returnOld= */ true);
        ValueJsonCodec.writeValueOrNull(call.out(), adapter.oldValue());
    }

    /** Returns the value and changes its deadline, or removes it with {@code persist}. */
    private void getAndExpire(CommandCall call) {
        long deadline = TtlArgumentParser.read(call.payload(), adapter.wallClockMillis());
        boolean persist = call.payload().flag(KvFields.PERSIST);
        if (deadline != 0 && persist) {
            throw JsonObjectReader.invalid("'persist' and an expiry exclude each other");
        }
        if (deadline == 0 && !persist) {
            get(call);
            return;
        }
        adapter.readKey(call);
        if (adapter.readAndExpire(deadline)) {
            ValueJsonCodec.writeValueOrNull(call.out(), adapter.oldValue());
        } else {
            call.respondAbsent("Key not found");
        }
    }

    private void multiSet(CommandCall call, boolean onlyIfAllAbsent) {
        KvFields.SINGLE_PAIR.fields().forEach(field -> call.payload().refuseBoth(KvFields.PAIRS, field));
        // The result is the number of keys set, or -1 if one of them already existed.
        boolean done = multiKey.setPairs(call, call.payload(), onlyIfAllAbsent) >= 0;
        call.out().beginObject().name("success").flag(done).endObject();
    }

    private void multiGet(CommandCall call) {
        JsonNode keys = multiKey.validatedKeys(call);
        call.out().beginObject().name("values").beginArray();
        multiKey.readAndRespond(call, keys, (target, entry) -> {
            if (entry == 0) {
                target.nullValue();
            } else {
                ValueJsonCodec.writeUntypedAsJson(
                        target, replies.valueReader.address(entry), KeyValueEntry.valueLength(entry));
            }
        });
    }

    private void scan(CommandCall call) {
        JsonObjectReader payload = call.payload();
        // Clients without support for cursors expect all keys in one page, so only the limit ends a page early.
        respondWithKeyPage(call, payload.textOrNull(CommonCommandFields.CURSOR), multiKey.pageLimit(payload));
    }

    private void keys(CommandCall call) {
        respondWithKeyPage(call, null, Integer.MAX_VALUE);
    }

    /** Responds with one page of key names. If other shard groups hold some of the keys, it queries all groups. */
    private void respondWithKeyPage(CommandCall call, @Nullable String cursor, int limit) {
        KeyScanFilter filter = KeyScanFilter.of(call.payload());
        ShardAccessor accessor = adapter.access();
        if (adapter.servesAllShards()) {
            KeyScanPageWriter scan = new KeyScanPageWriter(
                    accessor,
                    call.accessFilter(),
                    filter::matchesEntry,
                    cursor,
                    limit,
                    KeyScanPageWriter.UNLIMITED_VISITS,
                    KvHandlers::writeKeyName,
                    KvHandlers::writePageTrailer);
            call.out().beginObject().name("keys").beginArray();
            boolean listsAll = limit == Integer.MAX_VALUE;
            // KEYS lists a small keyspace atomically. All other listings run in time slices.
            if (!listsAll
                    || !accessor.keys().atomicallyIfFew(() -> MultiKeyOperations.writeAllSlices(scan, call.out()))) {
                call.defer(scan);
            }
            return;
        }
        call.await(KeyspaceScatterGather.scan(accessor, call.accessFilter(), filter, cursor, limit), page -> {
            ResultEncoder out = call.out().beginObject().name("keys").beginArray();
            page.keys().forEach(key -> replies.writeKeyName(out, key));
            writePageTrailer(out, page.keys().size(), page.cursor());
        });
    }

    private static void writeKeyName(ResultEncoder out, long entry) {
        ValueJsonCodec.writeValue(out, KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry));
    }

    private static void writePageTrailer(ResultEncoder out, int count, @Nullable String cursor) {
        out.endArray().name("count").number(count);
        out.name("cursor").any(cursor).endObject();
    }

    private void dbSize(CommandCall call) {
        Consumer<Long> reply =
                size -> call.out().beginObject().name("size").number(size).endObject();
        if (adapter.servesAllShards()) {
            adapter.access().keys().atomically(() -> reply.accept(replies.keyCount()));
        } else {
            call.await(KeyspaceScatterGather.countKeys(adapter.access()), reply);
        }
    }

    private void flush(CommandCall call) {
        replies.flushAllKeysAndRespond(call);
    }
}
