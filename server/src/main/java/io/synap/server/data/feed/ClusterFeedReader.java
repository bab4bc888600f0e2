package io.synap.server.data.feed;

import io.synap.protocol.error.SynapException;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.data.feed.ChangeFeedEntry.Detail;
import io.synap.server.data.feed.ChangeFeedRpcs.Change;
import io.synap.server.data.feed.ChangeFeedRpcs.ChangeSet;
import io.synap.server.data.feed.ChangeFeedRpcs.PlacementChange;
import io.synap.server.data.feed.ChangeFeedRpcs.ReadResponse;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * A reader of the changes of all shard groups, which a {@link ClusterFeedPoller} serves. Confined to the poller's event
 * loop. In a set of shards, bit i is shard i.
 *
 * <p>The reader is <em>open</em> once every shard has been found in a log. Only an open reader receives changes.
 */
abstract class ClusterFeedReader extends ChangeFeedReaderIndex.Entry {
    private static final long STALL_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(LeaderTracker.LEADER_WAIT_MILLIS_MAX);

    final ClusterFeedPosition position;

    /** For each group, the last polling round whose batch has reached this reader's position. */
    final Map<Integer, Long> lastServedRounds = new HashMap<>();

    /** The groups that do not know the history of a cursor that names no group. */
    private final Set<Integer> unrelatedGroups = new HashSet<>();

    /** The shards that were found in the log of their group. */
    private long resolvedShards;
    /** The shards that were read up to the end of their owner's log. */
    private long caughtUpShards;
    /** The shards that were resolved again within {@link #stalledNanos}. */
    private long availableShards;

    /** The time without pauses since all shards were available. */
    private long stalledNanos;

    private long lastCheckNanos;
    private boolean isOpen;
    private boolean isDone;

    ClusterFeedReader(ChangeFeedFilter filter, ClusterFeedPosition position) {
        super(filter);
        this.position = position;
    }

    /** Whether the reader waits for its client, and needs no polls until {@link ClusterFeedPoller#wake}. */
    abstract boolean isPaused();

    /** The number of further changes that the reader accepts. One change set may exceed it. */
    abstract int capacity();

    /** Adds a change. The {@link #position} passes an operation only with its last change. */
    abstract void add(ChangeFeedEntry change);

    /** Called on an open reader before the changes of each round, so that it reports a gap before any later cursor. */
    abstract void beforeChanges();

    /** Called on an open reader after the changes of each round. */
    abstract void afterChanges();

    abstract void onFailure(SynapException reason);

    final boolean isOpen() {
        return isOpen;
    }

    final boolean isResolved() {
        return resolvedShards == position.shards();
    }

    final boolean isCaughtUp() {
        return (caughtUpShards & resolvedShards) == position.shards();
    }

    final boolean isDone() {
        return isDone;
    }

    final void markDone() {
        isDone = true;
    }

    final long readableShards(int group) {
        return isOpen ? resolvedShards & position.shardsIn(group) : 0;
    }

    /** Records that a group does not continue the part of the position that is listed under {@code listedGroup}. */
    final void onHistoryRejected(int listedGroup, int group, List<Integer> allGroups) {
        unrelatedGroups.add(group);
        if (listedGroup == group || unrelatedGroups.containsAll(allGroups)) {
            position.discardHistory(listedGroup);
            resolvedShards &= ~position.shardsIn(ClusterFeedPosition.UNKNOWN_GROUP);
        }
    }

    /** Compares shards with the log of a group, and returns whether that has resolved or unresolved any. */
    final boolean resolve(long shards, int group, ReadResponse response, long[] ownerEpochs) {
        long before = resolvedShards;
        // Another group's response may have claimed a shard since the request.
        long checked = shards & (position.shardsIn(group) | position.shardsIn(ClusterFeedPosition.UNKNOWN_GROUP));
        ReplicationHistoryId history = response.batch().end().history();
        long found = ClusterFeedPosition.select(
                checked,
                shard -> position.resolve(
                        shard, group, history, response.states().get(shard), ownerEpochs[shard]));
        resolvedShards = (resolvedShards & ~checked) | found;
        caughtUpShards &= before;
        availableShards |= found;
        isOpen |= isResolved();
        return resolvedShards != before;
    }

    /**
     * Consumes a change set of a group.
     *
     * @param matching the changes of the set that pass this reader's filter
     * @return those of the shards that remain in that group
     */
    final long consume(long shards, int group, ChangeSet changeSet, List<Change> matching) {
        List<Change> unseen = matching.stream()
                .filter(change ->
                        isUnseen(shards, change.entry().shard(), change.entry().sequence()))
                .toList();
        long flushedShards = 0;
        for (int i = 0; i < unseen.size(); i++) {
            ChangeFeedEntry entry = unseen.get(i).entry();
            ChangeFeedEntry next = i + 1 < unseen.size() ? unseen.get(i + 1).entry() : null;
            if (next == null || next.shard() != entry.shard() || next.sequence() != entry.sequence()) {
                position.advance(entry.shard(), entry.sequence());
            }
            if (!unseen.get(i).hasName() && entry.objectType() == ChangedObjectType.KV) {
                // A flush or swap becomes one change for the shards of this group.
                flushedShards |= 1L << entry.shard();
                if (next != null && next.operation().equals(entry.operation()) && next.database() == entry.database()) {
                    continue;
                }
                entry = entry.withDetail(new Detail.InShards(flushedShards));
                flushedShards = 0;
            }
            add(filter().visibleChange(entry));
        }
        long remaining = shards;
        for (PlacementChange placement : changeSet.placements()) {
            if (isUnseen(remaining, placement.shard(), placement.sequence())) {
                position.follow(placement);
                remaining &= position.shardsIn(group);
            }
        }
        resolvedShards &= ~(shards & ~remaining);
        advance(remaining, changeSet.end());
        return remaining;
    }

    private boolean isUnseen(long shards, int shard, long sequence) {
        return (shards & 1L << shard) != 0 && sequence > position.sequence(shard);
    }

    /** Moves shards to the end of a batch, after all its change sets were consumed. */
    final void finishBatch(long shards, ReadResponse response) {
        advance(shards, response.batch().end());
        caughtUpShards &= ~shards;
        if (response.batch().isCaughtUp()) {
            caughtUpShards |= ClusterFeedPosition.select(
                    shards, shard -> response.states().get(shard).isServed());
        }
    }

    private void advance(long shards, ChangeFeedPosition end) {
        for (long remaining = shards; remaining != 0; remaining &= remaining - 1) {
            int shard = Long.numberOfTrailingZeros(remaining);
            position.advance(shard, end.sequences().get(shard));
        }
    }

    final void onWake(long nowNanos) {
        lastCheckNanos = nowNanos;
    }

    /** Gives up the logs of removed groups, and returns the shards that have been unavailable for too long. */
    final long checkAvailability(List<Integer> groups, long[] ownerEpochs, long nowNanos) {
        stalledNanos += isPaused() ? 0 : nowNanos - lastCheckNanos;
        lastCheckNanos = nowNanos;
        if (availableShards == position.shards()) {
            availableShards = 0;
            stalledNanos = 0;
            return 0;
        }
        boolean isStalled = stalledNanos > STALL_NANOS_MAX;
        // An unlisted group may also have just been added. Then no listed group reports a later epoch.
        long orphaned = position.shardsOutside(groups);
        long lost = isStalled ? orphaned : orphaned & position.shardsBefore(ownerEpochs);
        resolvedShards &= ~orphaned;
        if (lost != 0) {
            position.markLost(lost);
            stalledNanos = 0;
            return 0;
        }
        return isStalled ? position.shards() & ~availableShards : 0;
    }
}
