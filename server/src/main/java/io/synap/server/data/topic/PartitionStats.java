package io.synap.server.data.topic;

import io.synap.engine.stream.StreamRoom;

/**
 * A copy of the state of a partition's room.
 *
 * @param firstOffset the offset of the oldest event; equal to {@code nextOffset} in an empty room
 * @param nextOffset the offset of the next event
 */
public record PartitionStats(
        long epoch,
        long firstOffset,
        long nextOffset,
        long events,
        long bytes,
        StreamRoom.Config config,
        long sealedBytes) {
    static PartitionStats of(StreamRoom room) {
        return new PartitionStats(
                room.epoch(),
                room.firstOffset(),
                room.nextOffset(),
                room.length(),
                room.bytes(),
                room.config(),
                room.sealedBytes());
    }

    /** The lag in events of a group with this committed offset. */
    public long lag(long committed) {
        return StreamRoom.countOffsetsFrom(committed, firstOffset, nextOffset, events);
    }
}
