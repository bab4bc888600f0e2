package io.synap.client.room;

import io.synap.client.wire.Value;
import java.util.List;
import java.util.OptionalLong;

/**
 * A member's assignment with the details for releasing partitions. Immutable.
 *
 * @param epoch distinguishes this member from later ones of the same name; empty if the server does not support it, and
 * then partitions move without being released
 * @param revoked partitions to release; no other member gets them before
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
