package io.synap.server.data.kv;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.ListPagination;
import io.synap.server.core.value.DatabaseParameter;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.ValueJsonCodec;

/** Handles the commands on all keys and on several keys with the results of REST. Confined to one event loop. */
final class MultiKeyRestHandlers {

    /** Maximum number of keys that one page visits, so that a page ends even if no key matches. */
    private static final long PAGE_VISITS_MAX = 100_000;

    private final KvServiceAdapter store;
    private final MultiKeyOperations batches;
    private final KvReplyWriter replies;

    MultiKeyRestHandlers(KvServiceAdapter store, MultiKeyOperations batches, KvReplyWriter replies) {
        this.store = store;
        this.batches = batches;
        this.replies = replies;
    }

    void register(CommandRegistry registry) {
        registry.add(KeyDescriptors.PAGE_ROUTE, this::page)
                .add(KeyDescriptors.FLUSH_ROUTE, this::flush)
                .add(KvValueDescriptors.MGET_ROUTE, this::get)
                .add(KvValueDescriptors.MSET_ROUTE, this::set)
                .add(KvValueDescriptors.MSETNX_ROUTE, this::setIfAbsent);
    }

    /** Lists keys with the version and the length of each value. */
    private void page(CommandCall call) {
        RequestParameters arguments = call.arguments();
        String pattern = arguments.textOrNull(KvFields.PATTERN);
        String prefix = arguments.textOrNull(CommonCommandFields.PREFIX);
        String type = arguments.textOrNull(KvFields.TYPE_FILTER);
        if (type != null && !KvFields.TYPE_FILTER.choices().contains(type)) {
            throw JsonObjectReader.invalid(
                    "'type' must be one of " + String.join(", ", KvFields.TYPE_FILTER.choices()));
        }
        int database = DatabaseParameter.of(arguments);
        boolean withMemory = arguments.flag(KvFields.WITH_MEMORY);
        KeyScanFilter names = new KeyScanFilter(pattern, prefix);
        int limit = batches.limit(arguments);
        ResourceAccessFilter allowed = call.allowed();
        KeyScanPageWriter scan = new KeyScanPageWriter(
                store.access(),
                allowed,
                entry -> (type == null || KeyValueEntry.type(entry).text().equals(type)) && names.matchesEntry(entry),
                arguments.textOrNull(CommonCommandFields.CURSOR),
                limit,
                PAGE_VISITS_MAX,
                (out, entry) -> batches.describe(out, entry, withMemory),
                (out, count, cursor) -> {
                    ListPagination.metadata(out, limit);
                    out.name("cursor").any(cursor);
                    if (prefix == null && pattern == null && type == null && allowed.isAll() && store.servesAll()) {
                        out.name("total").number(replies.keyCount());
                    }
                    out.endObject().endObject();
                });
        ListPagination.begin(call);
        call.defer(out -> {
            // Other requests use the accessor between the slices.
            store.access().select(database);
            try {
                return scan.write(out);
            } finally {
                store.access().select(0);
            }
        });
    }

    /** Deletes all keys if {@code confirm} is {@code all}. */
    private void flush(CommandCall call) {
        if (!"all".equals(call.arguments().textOrNull(KvFields.CONFIRM))) {
            throw JsonObjectReader.invalid("this deletes all keys; confirm it with confirm=all");
        }
        replies.flush(call);
    }

    private void get(CommandCall call) {
        JsonNode keys = batches.keys(call);
        ListPagination.begin(call);
        batches.read(call, keys, this::writeFound);
    }

    private void writeFound(ResultEncoder out, long entry) {
        out.beginObject();
        ValueJsonCodec.key(out, store.key);
        out.name("found").flag(entry != 0);
        if (entry != 0) {
            ValueJsonCodec.field(out, "value", replies.values.address(entry), KeyValueEntry.valueLength(entry));
            LargeValueJsonEnvelope.ending(out, KeyValueEntry.version(entry), replies.ttlMillis(entry));
        } else {
            out.endObject();
        }
    }

    private void set(CommandCall call) {
        int count = batches.set(call, pairs(call), false);
        ResultEncoder out = call.out().beginObject().name("success").flag(true);
        out.name("count").number(count).endObject();
    }

    private void setIfAbsent(CommandCall call) {
        boolean done = batches.set(call, pairs(call), true) >= 0;
        call.out().beginObject().name("success").flag(done).endObject();
    }

    /** Returns the payload after a check of the fields in its pairs. */
    private static JsonObjectReader pairs(CommandCall call) {
        JsonObjectReader fields = call.payload();
        if (fields.any(KvFields.PAIRS) instanceof ArrayNode pairs) {
            for (JsonNode pair : pairs) {
                if (pair.isObject()) {
                    JsonObjectReader.of(pair).only(KvFields.PAIR);
                }
            }
        }
        return fields;
    }
}
