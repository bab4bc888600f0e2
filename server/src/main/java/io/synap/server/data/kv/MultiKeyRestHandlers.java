package io.synap.server.data.kv;

import com.fasterxml.jackson.databind.JsonNode;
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

/** Handles the REST routes for multi-key and keyspace-wide commands. Confined to one event loop. */
final class MultiKeyRestHandlers {

    /** Maximum number of keys that one page visits, so that a page ends even if no key matches. */
    private static final long PAGE_VISITS_MAX = 100_000;

    private final KvServiceAdapter adapter;
    private final MultiKeyOperations multiKey;
    private final KvReplyWriter replies;

    MultiKeyRestHandlers(KvServiceAdapter adapter, MultiKeyOperations multiKey, KvReplyWriter replies) {
        this.adapter = adapter;
        this.multiKey = multiKey;
        this.replies = replies;
    }

    void register(CommandRegistry registry) {
        registry.add(KeyDescriptors.LIST_KEYS_ROUTE, this::listKeys)
                .add(KeyDescriptors.FLUSH_ROUTE, this::flush)
                .add(KvValueDescriptors.MGET_ROUTE, this::get)
                .add(KvValueDescriptors.MSET_ROUTE, this::set)
                .add(KvValueDescriptors.MSETNX_ROUTE, this::setIfAbsent);
    }

    /** Lists keys with the version and the length of each value. */
    private void listKeys(CommandCall call) {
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
        KeyScanFilter keyFilter = new KeyScanFilter(pattern, prefix);
        int limit = multiKey.pageLimit(arguments);
        ResourceAccessFilter allowed = call.accessFilter();
        KeyScanPageWriter scan = new KeyScanPageWriter(
                adapter.access(),
                allowed,
                entry -> (type == null || KeyValueEntry.type(entry).text().equals(type))
                        && keyFilter.matchesEntry(entry),
                arguments.textOrNull(CommonCommandFields.CURSOR),
                limit,
                PAGE_VISITS_MAX,
                (out, entry) -> multiKey.writeKeyInfo(out, entry, withMemory),
                (out, count, cursor) -> {
                    ListPagination.metadata(out, limit);
                    out.name("cursor").any(cursor);
                    if (prefix == null
                            && pattern == null
                            && type == null
                            && allowed.allowsAllNames()
                            && adapter.servesAllShards()) {
                        out.name("total").number(replies.keyCount());
                    }
                    out.endObject().endObject();
                });
        ListPagination.begin(call);
        call.defer(out -> {
            // Other requests use the accessor between the slices.
            adapter.access().selectDatabase(database);
            try {
                return scan.write(out);
            } finally {
                adapter.access().selectDatabase(0);
            }
        });
    }

    /** Deletes all keys if {@code confirm} is {@code all}. */
    private void flush(CommandCall call) {
        if (!"all".equals(call.arguments().textOrNull(KvFields.CONFIRM))) {
            throw JsonObjectReader.invalid("this deletes all keys; confirm it with confirm=all");
        }
        replies.flushAllKeysAndRespond(call);
    }

    private void get(CommandCall call) {
        JsonNode keys = multiKey.validatedKeys(call);
        ListPagination.begin(call);
        multiKey.readAndRespond(call, keys, this::writeFound);
    }

    private void writeFound(ResultEncoder out, long entry) {
        out.beginObject();
        ValueJsonCodec.writeKey(out, adapter.key);
        out.name("found").flag(entry != 0);
        if (entry != 0) {
            ValueJsonCodec.writeField(
                    out, "value", replies.valueReader.address(entry), KeyValueEntry.valueLength(entry));
            LargeValueJsonEnvelope.writeTrailer(out, KeyValueEntry.version(entry), replies.ttlMillis(entry));
        } else {
            out.endObject();
        }
    }

    private void set(CommandCall call) {
        int count = multiKey.setPairs(call, call.payload(), /* onlyIfAllAbsent= */ false);
        ResultEncoder out = call.out().beginObject().name("success").flag(true);
        out.name("count").number(count).endObject();
    }

    private void setIfAbsent(CommandCall call) {
        boolean done = multiKey.setPairs(call, call.payload(), /* onlyIfAllAbsent= */ true) >= 0;
        call.out().beginObject().name("success").flag(done).endObject();
    }
}
