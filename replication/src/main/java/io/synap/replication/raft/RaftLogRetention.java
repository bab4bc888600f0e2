package io.synap.replication.raft;

import java.time.Duration;
import java.util.Collection;
import java.util.function.LongBinaryOperator;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.protocol.RaftPeer;

/**
 * Decides how much of the Raft log can be purged. The newest entries, given by {@code BYTES_MIN} and
 * {@code ENTRIES_MIN}, are always retained. Older entries are retained while a lagging member needs them, up to
 * {@code BYTES_MAX} and {@code ENTRIES_MAX}. Stateless.
 */
final class RaftLogRetention {
    /**
     * The time that a server has to join after its full sync. It is not yet a member, but needs the entries that arrive
     * while its Raft node starts, or it would need another full sync at once.
     */
    static final Duration FULL_SYNC_GRACE = Duration.ofHours(1);

    private static final long BYTES_MIN = 32 << 20;
    private static final long ENTRIES_MIN = 10_000;
    private static final long BYTES_MAX = 256 << 20;
    private static final long ENTRIES_MAX = 100_000;

    private RaftLogRetention() {}

    /**
     * Returns the last entry that can be purged; negative if there is none.
     *
     * @param lastPurgeableIndex the log's {@link RaftProvider.Storage#lastPurgeableIndex}
     * @param commits the known commit indexes of the members
     * @param servedFullSync whether this server has served a full sync within {@link #FULL_SYNC_GRACE}
     */
    static long purgeIndex(
            LongBinaryOperator lastPurgeableIndex,
            Collection<RaftPeer> members,
            Collection<CommitInfoProto> commits,
            boolean servedFullSync) {
        long lastUnneededIndex = servedFullSync ? -1 : lastPurgeableIndex.applyAsLong(BYTES_MIN, ENTRIES_MIN);
        return Math.max(
                Math.min(lastUnneededIndex, lastIndexThatNoMemberNeeds(members, commits)),
                lastPurgeableIndex.applyAsLong(BYTES_MAX, ENTRIES_MAX));
    }

    /** Returns the last entry that no member needs to catch up, as far as their commit indexes are known. */
    static long lastIndexThatNoMemberNeeds(Collection<RaftPeer> members, Collection<CommitInfoProto> commits) {
        long lastUnneededIndex = Long.MAX_VALUE;
        for (RaftPeer member : members) {
            long commitIndex = commits.stream()
                    .filter(commitInfo ->
                            commitInfo.getServer().getId().equals(member.getId().toByteString()))
                    .mapToLong(CommitInfoProto::getCommitIndex)
                    .min()
                    .orElse(0);
            // Keep one more entry, because AppendEntries refers to the entry before its first entry.
            lastUnneededIndex = Math.min(lastUnneededIndex, commitIndex - 1);
        }
        return lastUnneededIndex;
    }
}
