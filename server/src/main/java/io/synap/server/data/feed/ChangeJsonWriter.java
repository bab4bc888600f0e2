package io.synap.server.data.feed;

import io.synap.protocol.operation.BinaryNameEscaper;
import io.synap.protocol.operation.Bytes;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.ValueJsonCodec;
import io.synap.server.data.feed.ChangeFeedEntry.Detail;

/** Writes changes as JSON. Confined to one event loop. */
final class ChangeJsonWriter {
    private static final String WATCH_TOPIC = "__watch@0__:";

    private final NativeByteString scratch = new NativeByteString();

    /** Writes an element of a page. */
    void element(ResultEncoder out, ChangeFeedEntry change) {
        out.beginObject();
        members(out, change);
        out.endObject();
    }

    /** Writes the members for subscribers of the feed. */
    void members(ResultEncoder out, ChangeFeedEntry change) {
        out.name("family").text(change.family().text());
        out.name("operation").text(change.operation());
        if (change.name().length() > 0) {
            text(out, "name", change.name());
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
    void watched(ResultEncoder out, ChangeFeedEntry change) {
        key(out, change);
        out.name("timestamp").number(change.timeMillis());
        detail(out, change.detail());
    }

    /** Writes the members for the hivellm/synap-compatible API: a message of a topic whose name contains the key. */
    void compatMembers(ResultEncoder out, ChangeFeedEntry change) {
        out.name("message_id").text(change.shard() + "-" + change.sequence());
        out.name("topic").text(WATCH_TOPIC + BinaryNameEscaper.of(change.name()));
        out.name("payload").beginObject();
        key(out, change);
        detail(out, change.detail());
        out.endObject();
        out.name("metadata").beginObject().endObject();
        out.name("timestamp").number(change.timeMillis());
    }

    private void key(ResultEncoder out, ChangeFeedEntry change) {
        if (change.name().length() > 0) {
            text(out, "key", change.name());
        }
        out.name("event").text(change.operation());
        out.name("version").number(change.sequence());
    }

    private void detail(ResultEncoder out, Detail detail) {
        switch (detail) {
            case Detail.None ignored -> {}
            case Detail.Value value -> {
                scratch.set(value.bytes().toArray());
                ValueJsonCodec.field(out, "value", scratch.address(), scratch.length());
                deadline(out, value.deadlineMillis());
            }
            case Detail.LongValue value -> {
                out.name("truncated").flag(true).name("value_bytes").number(value.bytes());
                deadline(out, value.deadlineMillis());
            }
            case Detail.Collection of ->
                out.name("value_type").text(of.type().text()).name("truncated").flag(true);
            case Detail.Superseded ignored -> out.name("superseded").flag(true);
            case Detail.RenamedTo renamed -> text(out, "to", renamed.target());
            case Detail.RenamedFrom renamed -> {
                text(out, "from", renamed.source());
                detail(out, renamed.value());
            }
            case Detail.Count count -> out.name("count").number(count.items());
            case Detail.InGroup in -> text(out, "group", in.group());
        }
    }

    private static void deadline(ResultEncoder out, long millis) {
        if (millis > 0) {
            out.name("expires_at").number(millis);
        }
    }

    /** Writes a text, or {@code name_base64} if it is not UTF-8. */
    private void text(ResultEncoder out, String name, Bytes bytes) {
        scratch.set(bytes.toArray());
        ValueJsonCodec.named(out, name, scratch.address(), scratch.length());
    }
}
