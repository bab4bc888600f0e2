package io.synap.server.data.feed;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.state.ShardPlacement;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.data.feed.ChangeFeedRpcs.PlacementChange;
import io.synap.server.data.feed.ChangeFeedRpcs.ShardLogState;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A position in the logs of all shard groups. Mutable, and confined to one event loop. In a set of shards, bit i is
 * shard i.
 *
 * <p>Each shard is read from one log at a time, so its position is a group, the ownership epoch under which that group
 * served the shard, and a sequence. Sequences keep rising across migrations. The placement {@code LEAVING} follows the
 * last change in the source's log and names the target, so the position moves there exactly when nothing is left to read.
 *
 * <p>A negative epoch is a state in which the position is not fully known. {@link #resolve} completes it.
 *
 * <p>The cursor is URL-safe base64 of a u8 version, the u64 set of shards, and varints for each shard's group, epoch and
 * sequence. The rest is a varint and a 16-byte replication history ID for each group whose history is known.
 */
final class ClusterFeedPosition {
    /** Stands for a group that has to be found. */
    static final int UNKNOWN_GROUP = 0;

    /** The sequence is known, but not whether the group served the shard at that point. */
    private static final long UNKNOWN_EPOCH = -1;
    /** The shard starts at the beginning of the group's log. */
    private static final long LOG_START = -2;
    /** The shard starts after the latest change of its owner. */
    private static final long OWNER_LATEST = -3;
    /** The shard starts at the oldest change since its owner received it. */
    private static final long OWNER_OLDEST = -4;
    /** Like {@link #OWNER_OLDEST}, after a gap that the client does not know yet. */
    private static final long LOST = -5;

    /** The high six bits differ from those of a {@link ChangeFeedPosition}, so the first character tells them apart. */
    private static final byte VERSION = 4;

    private static final String CURSOR_PREFIX = "B";
    private static final int SHARD_BYTES_MAX = 5 + 9 + FeedCursorCodec.SEQUENCE_BYTES_MAX;
    private static final int HISTORY_BYTES_MAX = 5 + 16;
    private static final int CURSOR_CHARS_MAX = 4096;

    private final long shards;
    private final int[] groups = new int[HashSlots.SHARDS];
    private final long[] epochs = new long[HashSlots.SHARDS];
    private final long[] sequences = new long[HashSlots.SHARDS];
    private final Map<Integer, ReplicationHistoryId> histories = new TreeMap<>();
    private boolean hasGap;

    private ClusterFeedPosition(long shards, int group, long epoch) {
        this.shards = shards;
        Arrays.fill(groups, group);
        Arrays.fill(epochs, epoch);
    }

    static ClusterFeedPosition latest(long shards) {
        return new ClusterFeedPosition(shards, UNKNOWN_GROUP, OWNER_LATEST);
    }

    /** Starts in the log of group 1, where every shard has begun. */
    static ClusterFeedPosition oldest(long shards) {
        return new ClusterFeedPosition(shards, ShardGroupTopology.FIRST, LOG_START);
    }

    /** Continues a position in the log of one group, which is found by its replication history. */
    static ClusterFeedPosition of(ChangeFeedPosition inGroup, long shards) {
        ClusterFeedPosition position = new ClusterFeedPosition(shards, UNKNOWN_GROUP, UNKNOWN_EPOCH);
        Arrays.setAll(position.sequences, inGroup.sequences()::get);
        position.histories.put(UNKNOWN_GROUP, inGroup.history());
        return position;
    }

    long shards() {
        return shards;
    }

    long shardsIn(int group) {
        return select(shards, shard -> groups[shard] == group);
    }

    long shardsOutside(List<Integer> listedGroups) {
        return select(shards, shard -> groups[shard] != UNKNOWN_GROUP && !listedGroups.contains(groups[shard]));
    }

    /** Returns the shards that have migrated since this position, according to the epochs that their owners reported. */
    long shardsBefore(long[] ownerEpochs) {
        return select(shards, shard -> epochs[shard] < ownerEpochs[shard]);
    }

    /** Returns the subset of the shards for which the condition holds. */
    static long select(long candidates, IntPredicate condition) {
        long selected = 0;
        for (long remaining = candidates; remaining != 0; remaining &= remaining - 1) {
            selected |= condition.test(Long.numberOfTrailingZeros(remaining)) ? Long.lowestOneBit(remaining) : 0;
        }
        return selected;
    }

    long sequence(int shard) {
        return sequences[shard];
    }

    void advance(int shard, long sequence) {
        sequences[shard] = Math.max(sequences[shard], sequence);
    }

    // --- Replication histories ---

    @Nullable
    ReplicationHistoryId history(int group) {
        return histories.get(group);
    }

    /** Returns the part that lies in a group's log, with 0 for other shards; null if its history is unknown. */
    @Nullable
    ChangeFeedPosition inGroup(int group) {
        ReplicationHistoryId history = histories.get(group);
        long selected = shardsIn(group);
        return history == null
                ? null
                : new ChangeFeedPosition(
                        history, ShardSequenceVector.of(shard -> (selected & 1L << shard) == 0 ? 0 : sequences[shard]));
    }

    /** Returns the equivalent position in one log; null if the shards are in several logs, or not resolved. */
    @Nullable
    ChangeFeedPosition inOneGroup() {
        int group = groups[Long.numberOfTrailingZeros(shards)];
        return select(shardsIn(group), shard -> epochs[shard] >= UNKNOWN_EPOCH) == shards ? inGroup(group) : null;
    }

    /** Records that the current history of a group continues the part that was listed under {@code formerGroup}. */
    void confirmHistory(int formerGroup, int group, ReplicationHistoryId history) {
        for (int shard = 0; shard < groups.length; shard++) {
            if (groups[shard] == formerGroup && epochs[shard] > OWNER_LATEST) {
                groups[shard] = group;
            }
        }
        histories.remove(formerGroup);
        histories.put(group, history);
    }

    /** Gives up the part in a history that no log continues, and the migrations that this history may have begun. */
    void discardHistory(int group) {
        histories.remove(group);
        markLost(select(shards, shard -> epochs[shard] >= UNKNOWN_EPOCH && !histories.containsKey(groups[shard])));
    }

    // --- Migrations and gaps ---

    /**
     * Compares a shard's position with a group's log, and returns whether the shard can be read there.
     *
     * @param ownerEpoch the highest epoch that any group had reported before this one was asked
     * @throws SynapException INVALID_CURSOR if the position is ahead of the log
     */
    boolean resolve(int shard, int group, ReplicationHistoryId history, ShardLogState state, long ownerEpoch) {
        if (epochs[shard] <= OWNER_LATEST && state.isServed()) {
            hasGap |= epochs[shard] == LOST;
            long start = epochs[shard] == OWNER_LATEST ? state.committedSequence() : state.oldestSequence();
            moveTo(shard, group, state.placement().epoch(), start);
        }
        if (groups[shard] != group) {
            return false;
        }
        if (epochs[shard] > state.placement().epoch()) {
            // The cutover is unfinished, unless the shard has gone on without this group.
            markLost(ownerEpoch > epochs[shard] ? 1L << shard : 0);
            return false;
        }
        histories.put(group, history);
        resolveEpoch(shard, state);
        if (groups[shard] != group) {
            return false;
        }
        if (sequences[shard] > state.executedSequence()) {
            throw new SynapException(ErrorCode.INVALID_CURSOR, "the cursor is ahead of the latest change");
        }
        markLost(sequences[shard] < state.oldestSequence() ? 1L << shard : 0);
        return groups[shard] == group;
    }

    private void resolveEpoch(int shard, ShardLogState state) {
        ShardPlacement placement = state.placement();
        if (epochs[shard] == LOG_START) {
            moveTo(shard, groups[shard], UNKNOWN_EPOCH, state.oldestSequence());
        }
        boolean isAfterLastMigration = sequences[shard] >= state.migrationSequence();
        if (state.isServed()
                && (epochs[shard] == placement.epoch() || (epochs[shard] == UNKNOWN_EPOCH && isAfterLastMigration))) {
            // The copy of an arriving shard contains no changes, so it is skipped and may be trimmed.
            epochs[shard] = placement.epoch();
            advance(shard, state.migrationSequence());
        } else if (isAfterLastMigration) {
            moveTo(shard, UNKNOWN_GROUP, epochs[shard] == UNKNOWN_EPOCH ? OWNER_OLDEST : LOST, 0);
        }
    }

    /** Follows a placement change that was read from the log of the shard's group. */
    void follow(PlacementChange change) {
        int shard = change.shard();
        ShardPlacement placement = change.placement();
        boolean isLeaving = placement.state() == ShardPlacement.State.LEAVING;
        if (!isLeaving && placement.state() != ShardPlacement.State.SERVED) {
            return;
        }
        boolean isExpected = epochs[shard] == UNKNOWN_EPOCH || epochs[shard] + (isLeaving ? 1 : 0) == placement.epoch();
        if (isExpected && !placement.isSuperseded()) {
            moveTo(shard, isLeaving ? placement.group() : groups[shard], placement.epoch(), change.sequence());
        } else {
            // A take-over has replaced the shard's data.
            markLost(1L << shard);
        }
    }

    void markLost(long lostShards) {
        for (long remaining = lostShards; remaining != 0; remaining &= remaining - 1) {
            moveTo(Long.numberOfTrailingZeros(remaining), UNKNOWN_GROUP, LOST, 0);
        }
    }

    private void moveTo(int shard, int group, long epoch, long sequence) {
        int formerGroup = groups[shard];
        groups[shard] = group;
        epochs[shard] = epoch;
        sequences[shard] = sequence;
        if (shardsIn(formerGroup) == 0) {
            histories.remove(formerGroup);
        }
    }

    /** Whether changes are missing that {@link #takeGap} has not reported. */
    boolean hasLostChanges() {
        return hasGap || select(shards, shard -> epochs[shard] == LOST) != 0;
    }

    /**
     * Returns whether a lost shard has got a position since the last call. A gap is reported only then, so that a client
     * that reloads its state receives every later change.
     */
    boolean takeGap() {
        boolean result = hasGap;
        hasGap = false;
        return result;
    }

    // --- Cursors ---

    String cursor() {
        ByteBuffer bytes = ByteBuffer.allocate(
                1 + Long.BYTES + Long.bitCount(shards) * SHARD_BYTES_MAX + histories.size() * HISTORY_BYTES_MAX);
        bytes.put(VERSION).putLong(shards);
        for (long remaining = shards; remaining != 0; remaining &= remaining - 1) {
            int shard = Long.numberOfTrailingZeros(remaining);
            FeedCursorCodec.putVarint(bytes, groups[shard]);
            FeedCursorCodec.putVarint(bytes, epochs[shard] - LOST);
            FeedCursorCodec.putVarint(bytes, sequences[shard]);
        }
        histories.forEach((group, history) -> {
            FeedCursorCodec.putVarint(bytes, group);
            bytes.putLong(history.high()).putLong(history.low());
        });
        return FeedCursorCodec.encode(bytes);
    }

    static boolean isClusterCursor(String cursor) {
        return cursor.startsWith(CURSOR_PREFIX);
    }

    /**
     * Parses a cursor for a reader of these shards. The changes of a shard that the cursor lacks count as lost.
     *
     * @throws SynapException INVALID_CURSOR if it is malformed
     */
    static ClusterFeedPosition parse(String cursor, long shards) {
        ByteBuffer bytes = FeedCursorCodec.decode(cursor, CURSOR_CHARS_MAX);
        FeedCursorCodec.require(bytes.remaining() > 1 + Long.BYTES && bytes.get() == VERSION);
        ClusterFeedPosition position = new ClusterFeedPosition(shards, UNKNOWN_GROUP, LOST);
        for (long remaining = bytes.getLong(); remaining != 0; remaining &= remaining - 1) {
            int shard = Long.numberOfTrailingZeros(remaining);
            position.groups[shard] = (int) FeedCursorCodec.getVarint(bytes, 4);
            position.epochs[shard] = FeedCursorCodec.getVarint(bytes, 9) + LOST;
            position.sequences[shard] = FeedCursorCodec.getVarint(bytes, FeedCursorCodec.SEQUENCE_BYTES_MAX);
            FeedCursorCodec.require(
                    (position.groups[shard] == UNKNOWN_GROUP) == (position.epochs[shard] <= OWNER_LATEST));
        }
        while (bytes.hasRemaining()) {
            int group = (int) FeedCursorCodec.getVarint(bytes, 4);
            FeedCursorCodec.require(group != UNKNOWN_GROUP && bytes.remaining() >= 2 * Long.BYTES);
            position.histories.put(group, new ReplicationHistoryId(bytes.getLong(), bytes.getLong()));
        }
        position.histories.keySet().removeIf(group -> position.shardsIn(group) == 0);
        return position;
    }
}
