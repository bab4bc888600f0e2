package io.synap.client.room;

import io.synap.client.wire.Value;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * The state of an exclusive group at one moment. Immutable.
 *
 * @param consumerLag the sum over all partitions
 */
public record GroupInfo(
        String group,
        String source,
        boolean ofRoom,
        String strategy,
        Duration sessionTimeout,
        long generation,
        Instant created,
        List<Member> members,
        List<CommittedOffset> partitions,
        long consumerLag) {
    /** A member of the group. */
    public record Member(String id, Duration sessionTimeout, Instant sessionDeadline, List<Integer> partitions) {}

    static GroupInfo read(Value value) {
        Value topic = value.get("topic");
        return new GroupInfo(
                value.get("group_id").text(),
                topic.isNull() ? value.get("room").text() : topic.text(),
                topic.isNull(),
                value.get("strategy").text(),
                Duration.ofMillis(value.get("session_timeout_ms").integer()),
                value.get("generation").integer(),
                RoomResponseDecoder.time(value.get("created_at")),
                RoomResponseDecoder.list(
                        value.get("members"),
                        each -> new Member(
                                each.get("member_id").text(),
                                Duration.ofMillis(each.get("session_timeout_ms").integer()),
                                RoomResponseDecoder.time(each.get("session_expires_at")),
                                RoomResponseDecoder.list(
                                        each.get("partitions"), number -> Math.toIntExact(number.integer())))),
                RoomResponseDecoder.list(value.get("partitions"), CommittedOffset::read),
                value.get("lag").integer());
    }
}
