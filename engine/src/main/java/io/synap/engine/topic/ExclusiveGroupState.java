package io.synap.engine.topic;

import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.TopicOperation.Source;
import io.synap.protocol.oplog.TopicOperation.Strategy;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of an exclusive group at one moment.
 *
 * @param generation counts the assignments; 0 before the first
 * @param assignedMillis when the generation started, in milliseconds since 1970; 0 before the first one
 * @param members ordered by their ids
 * @param committed for each partition the offset of the next event to read; {@link #NONE} if none was committed
 * @param createdMillis milliseconds since 1970
 */
public record ExclusiveGroupState(
        Bytes name,
        Source source,
        Bytes sourceName,
        Strategy strategy,
        long sessionTimeoutMillis,
        long generation,
        long assignedMillis,
        List<MemberState> members,
        List<Long> committed,
        long createdMillis) {
    /** Stands for an offset that was never committed. */
    public static final long NONE = -1;

    /**
     * The state of one member.
     *
     * @param sessionDeadline when the member is removed unless it sends a heartbeat, in milliseconds since 1970
     * @param epoch distinguishes the member from earlier and later members with its id; 0 if it does not rebalance
     *     cooperatively
     * @param partitions the partitions that the member may read in this generation, ascending, excluding those that
     *     their previous owner has not released yet
     * @param revoked the partitions that were revoked from the member and are not released yet, ascending
     */
    public record MemberState(
            Bytes id,
            long sessionTimeoutMillis,
            long sessionDeadline,
            long epoch,
            List<Integer> partitions,
            List<Integer> revoked) {}

    public int partitions() {
        return committed.size();
    }

    /** The member with this id, null if there is none. */
    public @Nullable MemberState member(Bytes id) {
        for (MemberState member : members) {
            if (member.id.equals(id)) {
                return member;
            }
        }
        return null;
    }
}
