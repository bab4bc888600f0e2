package io.synap.server.data.stream.event;

import io.synap.engine.StorageEngine;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.IntegerArguments;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.stream.StreamEventCopyBuffer;
import io.synap.server.data.stream.StreamLimits;
import io.synap.server.data.stream.StreamService;
import io.synap.server.data.stream.event.EventJsonWriter.Data;
import io.synap.server.data.topic.TopicService;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes appends to a topic's partitions, and writes pages of their events. Each partition is a room. Confined to one
 * event loop.
 */
public final class PartitionEventCodec {
    private static final int PAGE_EVENTS_MAX = 1000;

    /** @param room the name of the partition's room; callers must not change it */
    @SuppressWarnings("ArrayRecordComponent") // The room's name is not compared.
    public record Partition(String topic, int number, byte[] room) {}

    private final StreamServiceAdapter adapter;
    private final EventJsonParser parser;

    public PartitionEventCodec(
            StreamService streamService,
            TopicService topics,
            StreamLimits streamLimits,
            CommandLimits limits,
            StorageEngine engine) {
        adapter = new StreamServiceAdapter(streamService, topics, streamLimits, limits, engine);
        parser = new EventJsonParser(streamService);
    }

    /** Maximum number of events in one request. */
    public int batchMax() {
        return adapter.batchMax();
    }

    /**
     * Encodes an append of events to a room. The returned operation is valid until the next call.
     *
     * @param traceparent the trace context for their headers; null for none
     */
    public long encode(byte[] room, List<JsonObjectReader> events, @Nullable String traceparent) {
        adapter.room.set(room);
        adapter.streamService().beginAppend(adapter.room, /* create= */ false);
        for (JsonObjectReader event : events) {
            parser.add(event, traceparent);
        }
        return adapter.streamService().endAppend();
    }

    /**
     * Replies with a page of a partition's events: {@code {topic, partition_id, events, next_offset, count}}.
     *
     * @param waitMillis how long to wait for the first event
     * @param octets whether payloads are arrays of bytes
     */
    public void respond(CommandCall call, Partition partition, long from, long waitMillis, boolean octets) {
        adapter.room.set(partition.room());
        CountingEventWriter eventWriter = new CountingEventWriter(partition, octets ? Data.OCTETS : Data.NATURAL);
        new StreamPageLongPoll(
                        adapter,
                        new StreamPageStart.Offset(from),
                        /* reverse= */ false,
                        Math.min(adapter.pageLimit(call.arguments()), PAGE_EVENTS_MAX),
                        eventWriter,
                        out -> begin(out, partition),
                        (out, next, more) -> out.endArray()
                                .name("next_offset")
                                .number(next)
                                .name("count")
                                .number(eventWriter.count)
                                .endObject())
                .respond(call, waitMillis);
    }

    /** Replies with a page of a partition's events: {@code {data, metadata}}. */
    public void page(CommandCall call, Partition partition) {
        adapter.room.set(partition.room());
        RequestParameters query = call.arguments();
        int limit = Math.min(adapter.pageLimit(query), PAGE_EVENTS_MAX);
        new StreamPageLongPoll(
                        adapter,
                        StreamEventHandlers.start(query, /* reverse= */ false).inNodeTime(adapter.access()),
                        /* reverse= */ false,
                        limit,
                        new CountingEventWriter(partition, Data.NATURAL),
                        out -> out.beginObject().name("data").beginArray(),
                        (out, next, more) -> StreamEventHandlers.endPage(out, limit, /* reverse= */ false, next, more))
                .respond(call, IntegerArguments.millis(query, CommonCommandFields.WAIT_MS));
    }

    private static void begin(ResultEncoder out, Partition partition) {
        out.beginObject().name("topic").text(partition.topic());
        out.name("partition_id").number(partition.number());
        out.name("events").beginArray();
    }

    /** Writes and counts events, with the additional members that the hivellm/synap-compatible API has in topics. */
    private final class CountingEventWriter implements StreamPageWriter.EventWriter {
        private final Partition partition;
        private final Data form;
        private int count;

        CountingEventWriter(Partition partition, Data form) {
            this.partition = partition;
            this.form = form;
        }

        @Override
        public void write(ResultEncoder out, RoomIdentity room, StreamEventCopyBuffer batch, int index) {
            out.beginObject();
            adapter.json().writeMembers(out, room, batch, index, form);
            adapter.json().writeAlias(out, StreamEventFieldFormat.EVENT, "event_type");
            out.name("topic").text(partition.topic());
            out.name("partition_id").number(partition.number());
            out.endObject();
            count++;
        }
    }
}
