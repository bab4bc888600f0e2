package io.synap.client.room;

import io.synap.client.wire.Value;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;

/** The state of a topic at one moment. Immutable. */
public record TopicInfo(String topic, Instant created, List<Partition> partitions) {
    /**
     * A partition.
     *
     * @param room the room that contains the partition's events
     * @param events empty, like the other numbers, if the room was deleted
     */
    public record Partition(
            int number,
            String room,
            OptionalLong events,
            OptionalLong bytes,
            OptionalLong firstOffset,
            OptionalLong nextOffset) {}

    static TopicInfo read(Value value) {
        return new TopicInfo(
                value.get("topic").text(),
                RoomResponseDecoder.time(value.get("created_at")),
                RoomResponseDecoder.list(
                        value.get("partitions"),
                        each -> new Partition(
                                Math.toIntExact(each.get("partition_id").integer()),
                                each.get("room").text(),
                                each.get("message_count").integerIfAny(),
                                each.get("total_bytes").integerIfAny(),
                                each.get("min_offset").integerIfAny(),
                                each.get("next_offset").integerIfAny())));
    }
}
