package io.synap.server.data.kv;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.OperationFlags;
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
 * Handles the commands {@code kv.*} with the results of the hivellm/synap-compatible API, for the envelope and the
 * short routes. Confined to one event loop.
 */
final class KvHandlers {

    private final KvServiceAdapter store;
    private final MultiKeyOperations batches;
    private final KvReplyWriter replies;
    private final NativeByteString part = new NativeByteString();

    KvHandlers(KvServiceAdapter store, MultiKeyOperations batches, KvReplyWriter replies) {
        this.store = store;
        this.batches = batches;
        this.replies = replies;
    }

    void register(CommandRegistry registry) {
        registry.add(KvValueDescriptors.GET, this::get)
                .add(KvValueDescriptors.SET, call -> set(call, call.payload(), 0))
                .add(KvValueDescriptors.SETNX, call -> set(call, call.payload(), OperationFlags.IF_ABSENT))
                .add(KvValueDescriptors.SETEX, call -> set(call, TtlArgumentParser.required(call.payload()), 0))
                .add(KvValueDescriptors.PSETEX, call -> set(call, TtlArgumentParser.inMillis(call.payload()), 0))
                .add(KvValueDescriptors.GETSET, this::getSet)
                .add(KvValueDescriptors.GETDEL, this::getDelete)
                .add(KvValueDescriptors.GETEX, this::getAndExpire)
                .add(KvValueDescriptors.MSET, call -> setAll(call, false))
                .add(KvValueDescriptors.MSETNX, call -> setAll(call, true))
                .add(KvValueDescriptors.MGET, this::getAll)
                .add(KvValueDescriptors.APPEND, this::append)
                .add(KvValueDescriptors.STRLEN, this::length)
                .add(KvValueDescriptors.GETRANGE, this::range)
                .add(KvValueDescriptors.SUBSTR, this::range)
                .add(KvValueDescriptors.SETRANGE, this::setRange)
                .add(KvValueDescriptors.INCR, call -> increment(call, false))
                .add(KvValueDescriptors.INCRBY, call -> increment(call, false))
                .add(KvValueDescriptors.DECR, call -> increment(call, true))
                .add(KvValueDescriptors.DECRBY, call -> increment(call, true))
                .add(KvValueDescriptors.INCRBYFLOAT, this::incrementFloat)
                .add(KeyDescriptors.SCAN, this::scan)
                .add(KeyDescriptors.KEYS, this::keys)
                .add(KeyDescriptors.DBSIZE, this::size)
                .add(KeyDescriptors.FLUSHDB, this::flush)
                .add(KeyDescriptors.FLUSHALL, this::flush)
                .add(KeyDescriptors.STATS, call -> replies.stats(call.out()));
    }

    private void set(CommandCall call, JsonObjectReader fields, int condition) {
        store.key(call);
        ValueJsonCodec.read(fields, store.value);
        long now = store.now();
        long expiry = TtlArgumentParser.readExpiry(fields.find(KvFields.EXPIRY), now);
        KvSetOptions options =
                KvSetOptions.of(fields, now).with(condition).until(expiry).checked();
        if (options.returnsOld()) {
            call.allowed().requireToo(Permission.READ, store.key);
        }
        OperationOutcome outcome = store.set(options);
        ResultEncoder out = call.out().beginObject().name("success").flag(true);
        ValueJsonCodec.key(out, store.key);
        out.name("written").flag(outcome.done()).name("version").number(outcome.version());
        NativeByteString old = store.old();
        if (fields.flag(KvFields.GET) && old != null) {
            out.name("old_value");
            ValueJsonCodec.natural(out, old.address(), old.length());
        }
        out.endObject();
    }

    /** Returns the value as a string; with {@code version} an object with the value and its version. */
    private void get(CommandCall call) {
        store.key(call);
        LargeValueBody.Form form = "bytes".equals(call.arguments().textOrNull(KvFields.TYPE))
                ? LargeValueBody.Form.OCTETS
                : LargeValueBody.Form.TEXT;
        boolean versioned = call.arguments().flag(KvFields.WITH_VERSION);
        boolean found = store.readString(entry -> {
            if (KeyValueEntry.isLarge(entry)) {
                call.stream(
                        versioned ? replies.retainDescribed(entry) : replies.retain(entry, form, KvReplyWriter.BARE));
            } else if (versioned) {
                replies.described(call.out(), entry);
            } else {
                replies.bare(call.out(), entry, form);
            }
        });
        if (!found) {
            call.absent("Key not found");
        }
    }

    private void increment(CommandCall call, boolean down) {
        store.key(call);
        JsonObjectReader payload = call.payload();
        // Some SDKs of the hivellm/synap-compatible API use the name 'delta'.
        long amount = payload.integer(payload.has(KvFields.AMOUNT) ? KvFields.AMOUNT : KvFields.DELTA, 1);
        if (down && amount == Long.MIN_VALUE) {
            throw new SynapException(ErrorCode.OVERFLOW);
        }
        OperationOutcome outcome = store.increment(down ? -amount : amount);
        KvReplyWriter.sum(call, outcome);
    }

    private void incrementFloat(CommandCall call) {
        store.key(call);
        ValueJsonCodec.read(call.payload().any(KvFields.DECIMAL_AMOUNT), store.value);
        replies.decimalSum(call, store.incrementFloat());
    }

    private void append(CommandCall call) {
        store.key(call);
        ValueJsonCodec.read(call.payload(), store.value);
        KvReplyWriter.length(call, store.append());
    }

    private void setRange(CommandCall call) {
        store.key(call);
        long offset = call.payload().integer(KvFields.OFFSET);
        ValueJsonCodec.read(call.payload(), store.value);
        KvReplyWriter.length(call, store.setRange(offset));
    }

    private void length(CommandCall call) {
        store.key(call);
        replies.length(call.out());
    }

    /** Returns a part of the value; an empty part counts as absent. */
    private void range(CommandCall call) {
        store.key(call);
        RequestParameters arguments = call.arguments();
        @Nullable
        NativeByteString found =
                replies.range(arguments.integer(KvFields.START), arguments.integer(KvFields.END), part);
        if (found == null || found.length() == 0) {
            call.absent("Key not found or range empty");
        } else {
            ValueJsonCodec.bare(call.out(), found.address(), found.length());
        }
    }

    private void getSet(CommandCall call) {
        store.key(call);
        ValueJsonCodec.read(call.payload(), store.value);
        store.set(KvSetOptions.PLAIN.with(OperationFlags.RETURN_OLD));
        ValueJsonCodec.bareOrNull(call.out(), store.old());
    }

    private void getDelete(CommandCall call) {
        store.key(call);
        store.delete(-1, true);
        ValueJsonCodec.bareOrNull(call.out(), store.old());
    }

    /** Returns the value and changes its deadline, or removes it with {@code persist}. */
    private void getAndExpire(CommandCall call) {
        long deadline = TtlArgumentParser.read(call.payload(), store.now());
        boolean persist = call.payload().flag(KvFields.PERSIST);
        if (deadline != 0 && persist) {
            throw JsonObjectReader.invalid("'persist' and a deadline exclude each other");
        }
        if (deadline == 0 && !persist) {
            get(call);
            return;
        }
        store.key(call);
        if (store.readAndExpire(deadline)) {
            ValueJsonCodec.bareOrNull(call.out(), store.old());
        } else {
            call.absent("Key not found");
        }
    }

    private void setAll(CommandCall call, boolean onlyIfAllAbsent) {
        boolean done = batches.set(call, call.payload(), onlyIfAllAbsent) >= 0;
        call.out().beginObject().name("success").flag(done).endObject();
    }

    private void getAll(CommandCall call) {
        JsonNode keys = batches.keys(call);
        call.out().beginObject().name("values").beginArray();
        batches.read(call, keys, (target, entry) -> {
            if (entry == 0) {
                target.nullValue();
            } else {
                ValueJsonCodec.natural(target, replies.values.address(entry), KeyValueEntry.valueLength(entry));
            }
        });
    }

    private void scan(CommandCall call) {
        JsonObjectReader payload = call.payload();
        // Clients without support for cursors expect all keys in one page, so only the limit ends a page early.
        list(call, payload.textOrNull(CommonCommandFields.CURSOR), batches.limit(payload));
    }

    private void keys(CommandCall call) {
        list(call, null, Integer.MAX_VALUE);
    }

    private void list(CommandCall call, @Nullable String cursor, int limit) {
        KeyScanFilter filter = KeyScanFilter.of(call.payload());
        ShardAccessor access = store.access();
        if (store.servesAll()) {
            KeyScanPageWriter scan = new KeyScanPageWriter(
                    access,
                    call.allowed(),
                    filter::matchesEntry,
                    cursor,
                    limit,
                    KeyScanPageWriter.WHOLE,
                    KvHandlers::writeName,
                    KvHandlers::endNames);
            call.out().beginObject().name("keys").beginArray();
            boolean listsAll = limit == Integer.MAX_VALUE;
            if (!listsAll || !access.keys().atomicallyIfFew(() -> MultiKeyOperations.readAtOnce(scan, call.out()))) {
                call.defer(scan);
            }
            return;
        }
        call.await(KeyspaceScatterGather.scan(access, call.allowed(), filter, cursor, limit), page -> {
            ResultEncoder out = call.out().beginObject().name("keys").beginArray();
            page.keys().forEach(key -> replies.key(out, key));
            endNames(out, page.keys().size(), page.cursor());
        });
    }

    private static void writeName(ResultEncoder out, long entry) {
        ValueJsonCodec.bare(out, KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry));
    }

    private static void endNames(ResultEncoder out, int count, @Nullable String cursor) {
        out.endArray().name("count").number(count);
        out.name("cursor").any(cursor).endObject();
    }

    private void size(CommandCall call) {
        Consumer<Long> reply =
                size -> call.out().beginObject().name("size").number(size).endObject();
        if (store.servesAll()) {
            store.access().keys().atomically(() -> reply.accept(replies.keyCount()));
        } else {
            call.await(KeyspaceScatterGather.count(store.access()), reply);
        }
    }

    private void flush(CommandCall call) {
        replies.flush(call);
    }
}
