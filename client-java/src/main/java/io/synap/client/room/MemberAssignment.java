package io.synap.client.room;

import io.synap.client.wire.Value;
import java.util.List;
import java.util.OptionalLong;

/**
 * A consumer group member's assignment, with the details for cooperative rebalancing. Immutable.
 *
 * @param epoch distinguishes this member from later ones of the same name; empty for a member that has joined
 *     without cooperative rebalancing
 * @param revoked the partitions that this member must release before the server assigns them to another member
 */
record MemberAssignment(Assignment assignment, OptionalLong epoch, List<Integer> revoked) {
    static MemberAssignment read(Value value) {
        return new MemberAssignment(
                Assignment.read(value),
                value.get("member_epoch").integerIfAny(),
                RoomResponseDecoder.listIfAny(value.get("revoked"), each -> Math.toIntExact(each.integer())));
    }

    long generation() {
        return assignment.generation();
    }

    boolean has(int partition) {
        return assignment.partitions().contains(partition);
    }
}
