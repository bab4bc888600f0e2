package io.synap.client.room;

import io.synap.client.wire.Value;
import java.time.Duration;
import java.util.List;

/**
 * The partitions that a member of an exclusive group reads. Immutable.
 *
 * @param source the name of the topic or room
 * @param generation the generation of the group; it changes with every new assignment of partitions
 */
public record Assignment(
        String group,
        String member,
        String source,
        boolean ofRoom,
        long generation,
        Duration sessionTimeout,
        List<Integer> partitions) {
    /** The room that contains the partition's events. */
    public String room(int partition) {
        return ofRoom ? source : source + "/" + partition;
    }

    static Assignment read(Value value) {
        Value topic = value.get("topic");
        return new Assignment(
                value.get("group_id").text(),
                value.get("member_id").text(),
                topic.isNull() ? value.get("room").text() : topic.text(),
                topic.isNull(),
                value.get("generation").integer(),
                Duration.ofMillis(value.get("session_timeout_ms").integer()),
                RoomResponseDecoder.list(value.get("partitions"), each -> Math.toIntExact(each.integer())));
    }
}
