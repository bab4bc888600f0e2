package io.synap.server.core.topology;

import io.synap.engine.StorageEngine;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.server.core.topology.LeaderTracker.Server;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * This node's view of the shard groups of its cluster, and of which group serves each shard.
 *
 * <p>A single server, or a cluster to which no group was added, is group 1 and has all shards. A set of shards is a bit
 * mask in which bit i is shard i.
 *
 * <p>The view combines two sources:
 *
 * <ul>
 *   <li>The {@link ShardPlacement} in the local engine. Only the local state of a shard decides whether it is served
 *       here.
 *   <li>The reports of other groups: their leaders, feature levels and shards. These can be slightly stale. Of two
 *       placements of a remote shard, the one with more migrations wins.
 * </ul>
 *
 * <p>A shard that this group owns is suspended while it migrates away, or while it is fenced after a restore. Requests
 * wait for it for a limited time. {@link #errorIfNotServed} gives the error for shards that are not served here, such as MOVED,
 * SHARD_MOVING, NO_LEADER or CROSS_SLOT.
 *
 * <p>Thread-safe. Listeners run on the thread that makes the change, and must not block.
 */
public final class ShardGroupTopology {

    /** The group that a cluster begins with. It cannot be removed. */
    public static final int FIRST = 1;

    /** Stands for the group of this node, whose number changes when it is added to a cluster. */
    public static final int OWN = 0;

    /**
     * A pseudo shard number for a request that must run on the leader of this node's group, whichever shards it uses.
     */
    public static final int LEADER = -1;

    private final StorageEngine engine;
    private final IntSupplier ownLevel;
    private final LongSupplier nanoClock;
    private final Map<Integer, Integer> reportedLevels = new ConcurrentHashMap<>();

    /** The topics whose partitions are spread over several shard groups. */
    private final SharedTopicTable sharedTopics;

    private final ShardMoveNotifier moveNotifier = new ShardMoveNotifier();
    private final CutoverGate cutoverGate = new CutoverGate();

    /**
     * Tracks whether other groups accept this group, or regard it as a mere copy, such as a backup restored at other
     * addresses.
     */
    private final GroupRecognition recognition = new GroupRecognition();

    private final Map<Integer, Server> leaders = new ConcurrentHashMap<>();
    private final List<Consumer<Server>> leaderListeners = new CopyOnWriteArrayList<>();

    private final List<Runnable> changeListeners = new CopyOnWriteArrayList<>();

    /** The placements that other groups reported. */
    private final AtomicReferenceArray<@Nullable ShardPlacement> reportedPlacements =
            new AtomicReferenceArray<>(HashSlots.SHARDS);

    /** The time at which each shard's placement (its owner and migration state) last changed on this node. */
    private final AtomicLongArray placementChangedNanos = new AtomicLongArray(HashSlots.SHARDS);

    /** The shards that are not served here; bit i is shard i. */
    private final AtomicLong unservedShards = new AtomicLong();

    private final AtomicLong reportedIncarnation = new AtomicLong();

    private final GroupClockLags clockLags = new GroupClockLags();
    private volatile String topologyRecord = "";
    private volatile int ownGroup = FIRST;
    private volatile List<Integer> otherGroupNumbers = List.of();
    private volatile boolean isLeaderFenced;
    private volatile boolean isRelayRequired;
    private volatile int unlistedGroup;

    private volatile ScatterGather scatterGather = ScatterGather.NONE;
    private volatile IntConsumer stalenessListener = _ -> {};

    public ShardGroupTopology(StorageEngine engine, IntSupplier ownLevel, LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.engine = engine;
        this.sharedTopics = new SharedTopicTable(engine);
        this.ownLevel = ownLevel;
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            onPlacementChange(shard);
        }
    }

    /** Returns the executor for commands on all shards. It is needed unless this node {@link #servesAll}. */
    public ScatterGather scatterGather() {
        return scatterGather;
    }

    public void setScatterGather(ScatterGather implementation) {
        scatterGather = implementation;
    }

    /** The number of this node's group. */
    public int ownGroup() {
        return ownGroup;
    }

    /** Whether this group's leader must see the requests for other groups too, because only it counts them in rate limits. */
    public boolean isRelayRequired() {
        return isRelayRequired;
    }

    public void setRelayRequired(boolean required) {
        isRelayRequired = required;
    }

    public GroupClockLags clockLags() {
        return clockLags;
    }

    /** The numbers of the other groups, ascending. */
    public List<Integer> otherGroups() {
        return otherGroupNumbers;
    }

    /**
     * The system record that lists the groups; empty if there is none. It is cached here because its shard can be
     * locked for a long time.
     */
    public String topologyRecord() {
        return topologyRecord;
    }

    /** Replaces the list of groups, and drops the state of removed groups. */
    public void setGroups(int ownNumber, List<Integer> otherGroups, String record) {
        topologyRecord = record;
        ownGroup = ownNumber;
        otherGroupNumbers = List.copyOf(otherGroups);
        leaders.keySet().retainAll(otherGroups);
        reportedLevels.keySet().retainAll(otherGroups);
        recognition.retain(otherGroups);
        changeListeners.forEach(Runnable::run);
    }

    /** The number of this node's group if the topology omits it, because it was removed or is still being added; otherwise 0. */
    public int unlistedGroup() {
        return unlistedGroup;
    }

    /**
     * Sets {@link #unlistedGroup}. It is separate from {@link #setGroups}, which a spare (a standby node without a
     * vote) never calls.
     */
    public void setUnlistedGroup(int group) {
        unlistedGroup = group;
    }

    /**
     * Returns the last reported feature level of a group, which may be this node's group. A group that has not responded
     * since this node started counts as the lowest supported level.
     */
    public int featureLevel(int group) {
        return group == ownGroup
                ? ownLevel.getAsInt()
                : reportedLevels.getOrDefault(group, OperationType.FEATURE_LEVEL_MIN);
    }

    /** Sets the level that another group has reported. */
    public void setFeatureLevel(int group, int level) {
        if (!Objects.equals(reportedLevels.put(group, level), level)) {
            changeListeners.forEach(Runnable::run);
        }
    }

    /** Whether a group understands the RPCs and the data of a feature level. */
    public boolean supportsLevel(int group, int level) {
        return featureLevel(group) >= level;
    }

    /** Whether a group has reported a level below the lowest supported one. This node then only polls it. */
    public boolean isOutdated(int group) {
        return !supportsLevel(group, OperationType.FEATURE_LEVEL_MIN);
    }

    /** Returns the error text for a group that {@link #isOutdated}. */
    public String describeOutdated(int group) {
        return "group " + group + " has feature level " + featureLevel(group) + ", but this version needs level "
                + OperationType.FEATURE_LEVEL_MIN
                + "; upgrade all members of that group to 1.2 or later, and start them";
    }

    /** The leader of another group; null if it is not known. */
    public @Nullable Server leader(int group) {
        return leaders.get(group);
    }

    /** Sets the leader of another group; null if that group does not respond. */
    public void setLeader(int group, @Nullable Server leader) {
        if (Objects.equals(leader, leader == null ? leaders.remove(group) : leaders.put(group, leader))) {
            return;
        }
        if (leader != null) {
            leaderListeners.forEach(listener -> listener.accept(leader));
        }
        changeListeners.forEach(Runnable::run);
    }

    /**
     * Adds a listener for changes of the list of groups, and of another group's leader or feature level. The listener
     * must not block.
     */
    public void addChangeListener(Runnable listener) {
        changeListeners.add(listener);
    }

    /** Adds a listener that is called when the leader of another group changes. The listener must not block. */
    public void addLeaderListener(Consumer<Server> listener) {
        leaderListeners.add(listener);
    }

    /** Signals that a request is waiting for another group, whose leader or shards may have changed. Does not block. */
    public void reportPossiblyStale(int group) {
        stalenessListener.accept(group);
    }

    /** Sets the listener of {@link #reportPossiblyStale}. */
    public void setStalenessListener(IntConsumer listener) {
        stalenessListener = listener;
    }

    /**
     * Records another group's report that it serves a shard.
     *
     * @param migrationCount how often the shard has migrated, which orders the reports
     */
    public void recordPlacement(int group, int shard, long migrationCount) {
        ShardPlacement reported = new ShardPlacement(State.AWAY, group, migrationCount);
        reportedPlacements.accumulateAndGet(
                shard,
                reported,
                (current, next) -> current != null && current.epoch() > migrationCount ? current : next);
    }

    /**
     * Returns the group that owns a shard. A shard that migrates away belongs to this group until the target group has
     * it.
     */
    public int owner(int shard) {
        ShardPlacement placement = latestPlacement(shard);
        return placement.isOwned() ? ownGroup : placement.group();
    }

    /** Returns the local placement of a shard that this group owns, and otherwise the one with the highest epoch. */
    public ShardPlacement latestPlacement(int shard) {
        ShardPlacement local = engine.shard(shard).placement();
        ShardPlacement reported = reportedPlacements.get(shard);
        return !local.isOwned() && reported != null && reported.epoch() >= local.epoch() ? reported : local;
    }

    /** Records the incarnation of a recovery in any group. */
    public void recordIncarnation(long incarnation) {
        reportedIncarnation.accumulateAndGet(incarnation, Math::max);
    }

    /** The highest incarnation that this node knows; 0 if it knows of no recovery in the cluster. */
    public long highestIncarnation() {
        long highest = reportedIncarnation.get();
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            highest = Math.max(highest, engine.shard(shard).incarnation());
        }
        return highest;
    }

    /** Returns the {@link #owner} of a shard, or 0 while this group owns the shard but does not serve it. */
    public int servingGroup(int shard) {
        int owner = owner(shard);
        return owner == ownGroup && !engine.shard(shard).isServed() ? 0 : owner;
    }

    /** Whether one group owns all these shards; bit i is shard i. */
    public boolean isInOneGroup(long shards) {
        int first = owner(Long.numberOfTrailingZeros(shards));
        for (long remaining = shards & (shards - 1); remaining != 0; remaining &= remaining - 1) {
            if (owner(Long.numberOfTrailingZeros(remaining)) != first) {
                return false;
            }
        }
        return true;
    }

    /** The shards of a group; bit i is shard i. */
    public long shardsOf(int group) {
        long shards = 0;
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            shards |= owner(shard) == group ? 1L << shard : 0;
        }
        return shards;
    }

    /** The shards of another group's leader; none if it is known to have a successor, or to have restarted. */
    public long shardsLedBy(Server leader) {
        Server current = leaders.get(leader.group());
        return current == null || current.token().equals(leader.token()) ? shardsOf(leader.group()) : 0;
    }

    /** Updates the set of served shards, and notifies the watchers if the shard is not served here. */
    public void onPlacementChange(int shard) {
        placementChangedNanos.set(shard, nanoClock.getAsLong());
        boolean isServed = engine.shard(shard).isServed();
        unservedShards.updateAndGet(shards -> isServed ? shards & ~(1L << shard) : shards | 1L << shard);
        if (!isServed) {
            moveNotifier.notifyShardLeft(shard);
        }
    }

    public GroupRecognition recognition() {
        return recognition;
    }

    public SharedTopicTable sharedTopics() {
        return sharedTopics;
    }

    public CutoverGate cutoverGate() {
        return cutoverGate;
    }

    public ShardMoveNotifier moveNotifier() {
        return moveNotifier;
    }

    /** The shards that this node serves; bit i is shard i. */
    public long servedShards() {
        return ~unservedShards.get();
    }

    /** Whether the leader of this group serves at least one shard. */
    public boolean servesAny() {
        return servedShards() != 0 && !isLeaderFenced;
    }

    /**
     * Sets whether this group's leader refuses requests because the group was restored from a backup and the other
     * groups have not responded yet.
     */
    public void setLeaderFenced(boolean fenced) {
        isLeaderFenced = fenced;
    }

    /** Whether this group has a shard that it does not serve, because it is leaving or fenced. */
    public boolean isAnySuspended() {
        for (long remaining = unservedShards.get(); remaining != 0; remaining &= remaining - 1) {
            if (isSuspended(Long.numberOfTrailingZeros(remaining))) {
                return true;
            }
        }
        return false;
    }

    private boolean isSuspended(int shard) {
        ShardPlacement localPlacement = engine.shard(shard).placement();
        return localPlacement.isOwned() && (localPlacement.state() == State.LEAVING || engine.isFenced(shard));
    }

    /** Whether this node serves all shards. */
    public boolean servesAll() {
        return unservedShards.get() == 0;
    }

    /** Whether a shard is leaving or fenced, and requests for it should still wait until a group serves it. */
    public boolean shouldWaitFor(int shard) {
        return isSuspended(shard)
                && !recognition.isCopy()
                && nanoClock.getAsLong() - placementChangedNanos.get(shard)
                        < TimeUnit.MILLISECONDS.toNanos(LeaderTracker.LEADER_WAIT_MILLIS_MAX);
    }

    /**
     * Returns the error for a command on a set of shards, or null if all of them are served here. Bit i is shard i.
     *
     * @param slot the hash slot to report in a MOVED error, if it belongs to one of the shards
     */
    @Nullable
    public SynapException errorIfNotServed(long shards, int slot) {
        int remoteShard = -1;
        int owner = 0;
        boolean spansGroups = false;
        for (long remaining = shards; remaining != 0; remaining &= remaining - 1) {
            int shard = Long.numberOfTrailingZeros(remaining);
            ShardPlacement placement = engine.shard(shard).placement();
            State state = placement.state();
            // A restored copy of a group must not forward requests into the original cluster.
            if (recognition.isCopy() && !engine.shard(shard).isServed() && recognition.isCopyFor(owner(shard))) {
                return new ShardNotServedException(shard, ErrorCode.CLUSTER_REFUSED, describeRestoredCopy());
            }
            if (state == State.LEAVING) {
                return ShardNotServedException.moving(shard);
            }
            if (placement.isSuperseded()) {
                return new ShardNotServedException(shard, ErrorCode.SHARD_MOVING, describeSuperseded(shard));
            }
            if (state == State.SERVED && engine.isFenced(shard)) {
                return new ShardNotServedException(
                        shard,
                        ErrorCode.SHARD_MOVING,
                        "group " + ownGroup
                                + " was restored, and waits until the other groups have answered; retry later");
            }
            int shardOwner = state == State.SERVED ? ownGroup : owner(shard);
            spansGroups |= owner != 0 && shardOwner != owner;
            owner = shardOwner;
            // Choose the remote shard to report: the shard of the given slot if it is remote, otherwise the last one.
            remoteShard = state == State.SERVED || (remoteShard >= 0 && remoteShard == HashSlots.shardOfSlot(slot))
                    ? remoteShard
                    : shard;
        }
        if (remoteShard < 0) {
            return null;
        }
        return spansGroups ? new SynapException(ErrorCode.CROSS_SLOT) : movedError(remoteShard, owner, slot);
    }

    /**
     * If this node is a copy of its group, such as a backup restored at other addresses (see {@link GroupRecognition}),
     * explains that and how an operator can make it serve its data. Otherwise returns an empty string.
     */
    public String describeRestoredCopy() {
        return recognition.isCopy() && !otherGroupNumbers.isEmpty() && isAnySuspended()
                ? recognition.notice() + ". To serve its data, run './synap cluster take-over " + ownGroup
                        + "' on this copy, with --lost GROUP for each other group"
                : recognition.notice();
    }

    /**
     * Returns the error text for a superseded shard: one that this group still stores, but that an operator's
     * {@code cluster take-over} has assigned to another group.
     */
    public String describeSuperseded(int shard) {
        return "group %d has got shard %d after a take-over, so group %d does not serve its own copy."
                        .formatted(engine.shard(shard).placement().group(), shard, ownGroup)
                + " Restore a backup from after the take-over; or back this group up, and remove the copy with"
                + " './synap cluster take-over " + ownGroup + " --discard'";
    }

    /**
     * Returns the Redis Cluster MOVED redirect to the owning group's leader, or NO_LEADER if that leader is unknown.
     */
    private SynapException movedError(int shard, int owner, int slot) {
        Server leader = leaders.get(owner);
        if (leader == null && isOutdated(owner)) {
            return new ShardNotServedException(shard, ErrorCode.FEATURE_NOT_READY, describeOutdated(owner));
        }
        if (leader == null) {
            return new ShardNotServedException(
                    shard,
                    ErrorCode.NO_LEADER,
                    "group " + owner + " of the cluster has no leader, or is unreachable; retry later");
        }
        int reportedSlot = HashSlots.shardOfSlot(slot) == shard ? slot : HashSlots.firstSlot(shard);
        return new ShardNotServedException(
                shard, new ShardNotServedException.Redirect(reportedSlot, leader, RedisClusterAddress.ADVERTISED));
    }
}
