package io.synap.server.call.kv;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.synap.engine.kv.Entry;
import io.synap.server.call.CommandCall;
import io.synap.server.call.ListPage;
import io.synap.server.call.Slice;
import io.synap.server.command.AllowedNames;
import io.synap.server.command.Shape;
import io.synap.server.value.Fields;
import io.synap.server.value.Parameters;
import io.synap.server.value.ValueJson;
import io.synap.server.value.ValueOutput;

/** Handles the commands on all keys and on several keys with the results of REST. Confined to one event loop. */
public final class KeyCollection {

    /** Maximum number of keys that one page visits, so that a page ends even if no key matches. */
    private static final long PAGE_VISITS_MAX = 100_000;

    private static final Shape PAIR = Shape.of("key:string value?:any value_base64?:string ttl?:integer ttl_ms?:integer"
            + " expire_at?:integer expire_at_ms?:integer at?:integer at_ms?:integer");

    private final KvStore store;
    private final KvBatches batches;
    private final KvReplies replies;

    KeyCollection(KvStore store, KvBatches batches, KvReplies replies) {
        this.store = store;
        this.batches = batches;
        this.replies = replies;
    }

    /** Lists keys with the version and the length of each value. */
    public void page(CommandCall call) {
        Parameters arguments = call.arguments();
        String pattern = arguments.textOrNull("pattern");
        String prefix = arguments.textOrNull("prefix");
        int limit = batches.limit(arguments);
        AllowedNames allowed = call.allowed();
        KeyScan scan = new KeyScan(
                store.access(),
                allowed,
                new KeyFilter(pattern, prefix),
                arguments.textOrNull("cursor"),
                limit,
                PAGE_VISITS_MAX,
                batches::describe,
                (out, count, cursor) -> {
                    ListPage.metadata(out, limit);
                    out.name("cursor").any(cursor);
                    if (prefix == null && pattern == null && allowed.isAll() && store.servesAll()) {
                        out.name("total").number(replies.keyCount());
                    }
                    out.endObject().endObject();
                });
        ListPage.begin(call);
        call.defer(scan);
    }

    /** Deletes all keys if {@code confirm} is {@code all}. */
    public void flush(CommandCall call) {
        if (!"all".equals(call.arguments().textOrNull("confirm"))) {
            throw Fields.invalid("this deletes all keys; confirm it with confirm=all");
        }
        replies.flush(call);
    }

    public void get(CommandCall call) {
        JsonNode keys = batches.keys(call);
        ValueOutput out = ListPage.begin(call);
        Slice reading = batches.reading(keys, this::writeFound);
        if (!reading.write(out)) {
            call.defer(reading);
        }
    }

    private void writeFound(ValueOutput out, long entry) {
        out.beginObject();
        ValueJson.key(out, store.key);
        out.name("found").flag(entry != 0);
        if (entry != 0) {
            ValueJson.field(out, "value", replies.values.address(entry), Entry.valueLength(entry));
            ValueFrame.ending(out, Entry.version(entry), replies.ttlMillis(entry));
        } else {
            out.endObject();
        }
    }

    public void set(CommandCall call) {
        int count = batches.set(call, pairs(call), false);
        ValueOutput out = call.out().beginObject().name("success").flag(true);
        out.name("count").number(count).endObject();
    }

    public void setIfAbsent(CommandCall call) {
        boolean done = batches.set(call, pairs(call), true) >= 0;
        call.out().beginObject().name("success").flag(done).endObject();
    }

    /** Returns the payload after a check of the fields in its pairs. */
    private static Fields pairs(CommandCall call) {
        Fields fields = call.payload();
        if (fields.any("pairs") instanceof ArrayNode pairs) {
            for (JsonNode pair : pairs) {
                if (pair.isObject()) {
                    PAIR.check(Fields.of(pair));
                }
            }
        }
        return fields;
    }
}
