package io.synap.server.data.feed;

import io.synap.protocol.oplog.BinaryNameEscaper;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.ValueJsonCodec;
import io.synap.server.data.feed.ChangeFeedEntry.Detail;

/** Writes changes as JSON. Confined to one event loop. */
final class ChangeJsonWriter {
    private static final String WATCH_TOPIC = "__watch@0__:";

    private final NativeByteString scratch = new NativeByteString();

    /** Writes an element of a page. */
    void writePageElement(ResultEncoder out, ChangeFeedEntry change) {
        out.beginObject();
        writeFeedMembers(out, change);
        out.endObject();
    }

    /** Writes the members for subscribers of the feed. */
    void writeFeedMembers(ResultEncoder out, ChangeFeedEntry change) {
        out.name("family").text(change.objectType().text());
        out.name("operation").text(change.operation());
        if (change.name().length() > 0) {
            writeName(out, "name", change.name());
        }
        if (change.database() != 0) {
            out.name("database").number(change.database());
        }
        out.name("shard").number(change.shard());
        out.name("sequence").number(change.sequence());
        out.name("timestamp").number(change.timeMillis());
        detail(out, change.detail());
    }

    /** Writes the members for subscribers of keys. */
    void writeWatchMembers(ResultEncoder out, ChangeFeedEntry change) {
        writeKey(out, change);
        out.name("timestamp").number(change.timeMillis());
        detail(out, change.detail());
    }

    /** Writes the members for the hivellm/synap-compatible API: a message of a topic whose name contains the key. */
    void writeCompatMembers(ResultEncoder out, ChangeFeedEntry change) {
        out.name("message_id").text(change.shard() + "-" + change.sequence());
        out.name("topic").text(WATCH_TOPIC + BinaryNameEscaper.escape(change.name()));
        out.name("payload").beginObject();
        writeKey(out, change);
        detail(out, change.detail());
        out.endObject();
        out.name("metadata").beginObject().endObject();
        out.name("timestamp").number(change.timeMillis());
    }

    private void writeKey(ResultEncoder out, ChangeFeedEntry change) {
        if (change.name().length() > 0) {
            writeName(out, "key", change.name());
        }
        out.name("event").text(change.operation());
        out.name("version").number(change.sequence());
    }

    private void detail(ResultEncoder out, Detail detail) {
        switch (detail) {
            case Detail.None ignored -> {}
            case Detail.Value value -> {
                scratch.set(value.bytes().toArray());
                ValueJsonCodec.writeField(out, "value", scratch.address(), scratch.length());
                writeDeadline(out, value.deadlineMillis());
            }
            case Detail.LongValue value -> {
                out.name("truncated").flag(true).name("value_bytes").number(value.bytes());
                writeDeadline(out, value.deadlineMillis());
            }
            case Detail.Collection collection ->
                out.name("value_type")
                        .text(collection.type().text())
                        .name("truncated")
                        .flag(true);
            case Detail.Superseded ignored -> out.name("superseded").flag(true);
            case Detail.Migrated ignored -> out.name("truncated").flag(true);
            case Detail.InShards(long shards) -> {
                out.name("shards").beginArray();
                for (long remaining = shards; remaining != 0; remaining &= remaining - 1) {
                    out.number(Long.numberOfTrailingZeros(remaining));
                }
                out.endArray();
            }
            case Detail.RenamedTo renamed -> writeName(out, "to", renamed.target());
            case Detail.RenamedFrom renamed -> {
                writeName(out, "from", renamed.source());
                detail(out, renamed.value());
            }
            case Detail.Count count -> out.name("count").number(count.items());
            case Detail.InGroup inGroup -> writeName(out, "group", inGroup.group());
        }
    }

    private static void writeDeadline(ResultEncoder out, long millis) {
        if (millis > 0) {
            out.name("expires_at").number(millis);
        }
    }

    /** Writes a text, or {@code name_base64} if it is not UTF-8. */
    private void writeName(ResultEncoder out, String name, Bytes bytes) {
        scratch.set(bytes.toArray());
        ValueJsonCodec.writeNamed(out, name, scratch.address(), scratch.length());
    }
}
