package io.synap.server.data.stream.event;

import io.synap.engine.stream.RoomConsumerGroups;
import io.synap.engine.stream.SharedConsumerGroup;
import io.synap.engine.stream.StoredStreamEvent;
import io.synap.engine.stream.StreamRoom;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.stream.StreamIdCodec;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a room's state.
 *
 * @param bytes size of the events, as the retention counts it
 * @param consumed number of events that shared groups have delivered, counted once per group
 * @param oldestEventMillis when the oldest event was appended, milliseconds since 1970; null in an empty room
 */
public record RoomStatsSnapshot(
        RoomIdentity identity,
        long length,
        long firstOffset,
        long nextOffset,
        String lastId,
        long bytes,
        long sealedBytes,
        long entriesAdded,
        long consumed,
        long createdMillis,
        @Nullable Long oldestEventMillis,
        StreamRoom.Config config,
        boolean internal) {

    /** Copies the state while the shard is locked. */
    public static RoomStatsSnapshot of(StreamRoom room, ShardAccessor access) {
        long first = room.firstEvent();
        return new RoomStatsSnapshot(
                RoomIdentity.of(room),
                room.length(),
                room.firstOffset(),
                room.nextOffset(),
                StreamIdCodec.text(room.lastIdMillis(), room.lastIdNumber()),
                room.bytes(),
                room.sealedBytes(),
                room.entriesAdded(),
                consumed(room.groups()),
                access.toWall(room.createdMillis()),
                first == 0 ? null : access.toWall(StoredStreamEvent.appendTimeMillis(first)),
                room.config(),
                access.isInternalRoom(room.name()));
    }

    private static long consumed(@Nullable RoomConsumerGroups groups) {
        long consumed = 0;
        if (groups != null) {
            for (SharedConsumerGroup group : groups.all()) {
                consumed += group.counters().delivered() - group.counters().redelivered();
            }
        }
        return consumed;
    }

    /** Writes the representation of the REST API. */
    public void write(ResultEncoder out) {
        out.beginObject()
                .name("room")
                .text(identity.name())
                .name("epoch")
                .number(identity.epoch())
                .name("length")
                .number(length)
                .name("first_offset")
                .number(firstOffset)
                .name("next_offset")
                .number(nextOffset)
                .name("last_stream_id")
                .text(lastId)
                .name("bytes")
                .number(bytes);
        RoomSettingsJson.writeHistory(out, config, bytes, sealedBytes);
        out.name("entries_added")
                .number(entriesAdded)
                .name("created_at")
                .number(createdMillis)
                .name("oldest_event_at")
                .any(oldestEventMillis);
        RoomSettingsJson.write(out, config);
        if (internal) {
            out.name("internal").flag(true);
        }
        out.endObject();
    }

    /** Writes the representation of the hivellm/synap-compatible API. */
    public void writeStats(ResultEncoder out, int subscribers) {
        out.beginObject()
                .name("name")
                .text(identity.name())
                .name("message_count")
                .number(length)
                .name("min_offset")
                .number(firstOffset)
                .name("max_offset")
                .number(Math.max(0, nextOffset - 1))
                .name("subscriber_count")
                .number(subscribers)
                .name("total_published")
                .number(entriesAdded)
                .name("total_consumed")
                .number(consumed)
                .name("dropped")
                .number(entriesAdded - length)
                .name("created_at")
                .number(createdMillis)
                .name("generation")
                .number(identity.epoch())
                .endObject();
    }
}
