package io.synap.server.data.stream.group;

import io.synap.engine.stream.ConsumerGroupCounters;
import io.synap.engine.stream.GroupConsumer;
import io.synap.engine.stream.SharedConsumerGroup;
import io.synap.protocol.oplog.SharedGroupOperation.Config;
import io.synap.server.core.dispatch.RequestedCharts;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.stream.StreamIdCodec;
import io.synap.server.data.stream.event.RoomIdentity;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A snapshot of a shared group's state. */
record SharedGroupStatus(
        String name,
        long cursor,
        String lastId,
        long lag,
        long pending,
        long available,
        long delayed,
        long dead,
        List<Consumer> consumers,
        Map<String, Long> counts,
        Config config) {
    /** The type of the group, as opposed to exclusive. */
    static final String SHARED = "shared";

    /** Maximum number of consumers that are shown. */
    private static final int CONSUMERS_MAX = 1_000;

    private record Consumer(String name, long pending, long seenAt) {}

    /** Copies the state while the shard is locked. */
    static SharedGroupStatus of(SharedConsumerGroup group, ShardAccessor access) {
        List<Consumer> consumers = new ArrayList<>();
        for (GroupConsumer consumer : group.consumers()) {
            if (consumers.size() == CONSUMERS_MAX) {
                break;
            }
            consumers.add(new Consumer(
                    RoomIdentity.text(consumer.name()), consumer.pending(), access.toWall(consumer.seenMillis())));
        }
        return new SharedGroupStatus(
                RoomIdentity.text(group.name()),
                group.cursor(),
                StreamIdCodec.text(group.lastIdMillis(), group.lastIdNumber()),
                group.offsetLag(),
                group.pendingCount(),
                group.availableCount(),
                group.delayedCount(),
                group.deadLetterCount(),
                consumers,
                counts(group.counters()),
                group.config());
    }

    private static Map<String, Long> counts(ConsumerGroupCounters counts) {
        Map<String, Long> copy = new LinkedHashMap<>();
        copy.put("delivered", counts.delivered());
        copy.put("redelivered", counts.redelivered());
        copy.put("acked", counts.acked());
        copy.put("nacked", counts.nacked());
        copy.put("rejected", counts.rejected());
        copy.put("expired", counts.expired());
        copy.put("dead_lettered", counts.deadLettered());
        copy.put("redriven", counts.redriven());
        copy.put("dropped", counts.dropped());
        return copy;
    }

    void write(ResultEncoder out, String room, RequestedCharts charts) {
        out.beginObject().name("group").text(name).name("room").text(room);
        out.name("type").text(SHARED).name("cursor").number(cursor);
        out.name("last_stream_id").text(lastId).name("lag").number(lag);
        out.name("pending").number(pending).name("available").number(available);
        out.name("delayed").number(delayed).name("dead_letters").number(dead);
        out.name("consumers").beginArray();
        for (Consumer consumer : consumers) {
            out.beginObject().name("name").text(consumer.name());
            out.name("pending").number(consumer.pending()).name("seen_at").number(consumer.seenAt());
            out.endObject();
        }
        out.endArray().name("counts").any(counts).name("settings").beginObject();
        SharedGroupSettingsJson.write(out, config);
        charts.writeTo(out.endObject()).endObject();
    }
}
