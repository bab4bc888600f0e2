package io.synap.server.core.topology;

import io.synap.engine.StorageEngine;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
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
import org.jspecify.annotations.Nullable;

/**
 * The shard groups that form a cluster, and which shards each one serves. Thread-safe. A single server and a cluster
 * that no group was added to are group 1, with all shards.
 *
 * <p>What this node knows of other groups can be a moment old. Only the state of a shard decides whether it is served here.
 */
public final class ShardGroupTopology {

    /** The group that a cluster begins with. It cannot be removed. */
    public static final int FIRST = 1;

    /** Stands for the group of this node, whose number changes when it is added to a cluster. */
    public static final int OWN = 0;

    /** Stands for the shard of a request that needs the leader of this node's group, whatever shards it uses. */
    public static final int LEADER = -1;

    /** The feature level of a group that has reported none. The versions that never report it understand at most this one. */
    public static final int UNREPORTED_LEVEL = 3;

    private final StorageEngine engine;
    private final IntSupplier ownLevel;
    private final Map<Integer, Integer> reportedLevels = new ConcurrentHashMap<>();
    private final SharedTopicTable sharedTopics;
    private final ShardMoveNotifier watches = new ShardMoveNotifier();
    private final GroupRecognition recognition = new GroupRecognition();
    private final Map<Integer, Server> leaders = new ConcurrentHashMap<>();
    private final List<Consumer<Server>> listeners = new CopyOnWriteArrayList<>();

    private final List<Runnable> changeListeners = new CopyOnWriteArrayList<>();

    /** The placements that other groups reported. */
    private final AtomicReferenceArray<@Nullable ShardPlacement> reportedPlacements =
            new AtomicReferenceArray<>(HashSlots.SHARDS);

    /** When the placement of each shard has last changed here. */
    private final AtomicLongArray placedNanos = new AtomicLongArray(HashSlots.SHARDS);

    /** The shards that are not served here; bit i is shard i. */
    private final AtomicLong remoteShards = new AtomicLong();

    private volatile String list = "";
    private volatile int self = FIRST;
    private volatile List<Integer> others = List.of();
    private volatile boolean isLeaderFenced;
    private volatile int unlistedGroup;

    private volatile ScatterGather scatterGather = ScatterGather.NONE;
    private volatile IntConsumer suspectListener = _ -> {};

    public ShardGroupTopology(StorageEngine engine, IntSupplier ownLevel) {
        this.engine = engine;
        this.sharedTopics = new SharedTopicTable(engine);
        this.ownLevel = ownLevel;
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            onPlacementChange(shard);
        }
    }

    /** Executes commands on all shards, unless this node {@link #servesAll}. */
    public ScatterGather scatterGather() {
        return scatterGather;
    }

    public void scatterGather(ScatterGather ofCluster) {
        scatterGather = ofCluster;
    }

    /** The number of this node's group. */
    public int self() {
        return self;
    }

    /** The numbers of the other groups, ascending. */
    public List<Integer> others() {
        return others;
    }

    /** The record that lists the groups; empty if there is none. It is kept here because its shard can be locked for long. */
    public String list() {
        return list;
    }

    /** Sets which groups there are. */
    public void setGroups(int own, List<Integer> further, String record) {
        list = record;
        self = own;
        others = List.copyOf(further);
        leaders.keySet().retainAll(further);
        reportedLevels.keySet().retainAll(further);
        recognition.retain(further);
        changeListeners.forEach(Runnable::run);
    }

    /** The number of this node's group if the topology omits it, because it was removed or is still being added; otherwise 0. */
    public int unlistedGroup() {
        return unlistedGroup;
    }

    /** A spare sets this too, although it never calls {@link #setGroups}. */
    public void setUnlistedGroup(int group) {
        unlistedGroup = group;
    }

    /** The feature level of a group, the own one included, as it last reported it. */
    public int featureLevel(int group) {
        return group == self ? ownLevel.getAsInt() : reportedLevels.getOrDefault(group, UNREPORTED_LEVEL);
    }

    /** Sets the level that another group has reported. */
    public void featureLevel(int group, int level) {
        if (!Objects.equals(reportedLevels.put(group, level), level)) {
            changeListeners.forEach(Runnable::run);
        }
    }

    /** Whether a group is known to understand the RPCs and the data of a feature level. */
    public boolean allows(int group, int level) {
        return featureLevel(group) >= level;
    }

    /** Whether all other groups are known to understand a feature level. */
    public boolean othersAllow(int level) {
        return others.stream().allMatch(group -> allows(group, level));
    }

    /** The leader of another group; null if it is not known. */
    public @Nullable Server leader(int group) {
        return leaders.get(group);
    }

    /** Sets the leader of another group; null if it does not answer. */
    public void leader(int group, @Nullable Server leader) {
        if (Objects.equals(leader, leader == null ? leaders.remove(group) : leaders.put(group, leader))) {
            return;
        }
        if (leader != null) {
            listeners.forEach(each -> each.accept(leader));
        }
        changeListeners.forEach(Runnable::run);
    }

    /** Adds a listener for changes of the list of groups, and of another group's leader or feature level. It must not wait. */
    public void onChange(Runnable listener) {
        changeListeners.add(listener);
    }

    /** Adds a listener that is called when another group has another leader. It must not wait. */
    public void onLeader(Consumer<Server> listener) {
        listeners.add(listener);
    }

    /** A request waits for another group, so its leader or its shards may have changed. It does not block. */
    public void suspect(int group) {
        suspectListener.accept(group);
    }

    /** Sets the listener of {@link #suspect}. */
    public void onSuspect(IntConsumer listener) {
        suspectListener = listener;
    }

    /** Another group has said that it serves a shard after so many moves. */
    public void serves(int group, int shard, long moves) {
        ShardPlacement said = new ShardPlacement(State.AWAY, group, moves);
        reportedPlacements.accumulateAndGet(
                shard, said, (known, next) -> known != null && known.moves() > moves ? known : next);
    }

    /** The group that serves a shard. A shard that leaves belongs to this one until the other one has it. */
    public int owner(int shard) {
        ShardPlacement own = engine.shard(shard).placement();
        if (own.isOwned()) {
            return self;
        }
        ShardPlacement said = reportedPlacements.get(shard);
        return said != null && said.moves() >= own.moves() ? said.group() : own.group();
    }

    /** As {@link #owner}, but 0 while no group takes requests for the shard from this one. */
    public int server(int shard) {
        int owner = owner(shard);
        return owner == self && !engine.shard(shard).isServed() ? 0 : owner;
    }

    /** Whether one group owns all these shards; bit i is shard i. */
    public boolean isInOneGroup(long shards) {
        int first = owner(Long.numberOfTrailingZeros(shards));
        for (long rest = shards & (shards - 1); rest != 0; rest &= rest - 1) {
            if (owner(Long.numberOfTrailingZeros(rest)) != first) {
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

    public void onPlacementChange(int shard) {
        placedNanos.set(shard, System.nanoTime());
        boolean isServed = engine.shard(shard).isServed();
        remoteShards.updateAndGet(shards -> isServed ? shards & ~(1L << shard) : shards | 1L << shard);
        if (!isServed) {
            watches.left(shard);
        }
    }

    public GroupRecognition recognition() {
        return recognition;
    }

    public SharedTopicTable sharedTopics() {
        return sharedTopics;
    }

    public ShardMoveNotifier watches() {
        return watches;
    }

    /** The shards that this node serves; bit i is shard i. */
    public long served() {
        return ~remoteShards.get();
    }

    /** Whether the leader of this group serves a shard. */
    public boolean servesAny() {
        return served() != 0 && !isLeaderFenced;
    }

    /** Sets whether this group was restored, and waits for the other groups. Only its leader fences the shards. */
    public void setLeaderFenced(boolean fenced) {
        isLeaderFenced = fenced;
    }

    /** Whether this group has a shard that it does not serve, because it is leaving or fenced. */
    public boolean isAnySuspended() {
        for (long rest = remoteShards.get(); rest != 0; rest &= rest - 1) {
            if (isSuspended(Long.numberOfTrailingZeros(rest))) {
                return true;
            }
        }
        return false;
    }

    private boolean isSuspended(int shard) {
        ShardPlacement own = engine.shard(shard).placement();
        return own.isOwned() && (own.state() == State.LEAVING || engine.isFenced(shard));
    }

    /** Whether this node serves all shards. */
    public boolean servesAll() {
        return remoteShards.get() == 0;
    }

    /** Whether a shard is leaving or fenced, and requests for it should still wait until a group serves it. */
    public boolean isAwaited(int shard) {
        return isSuspended(shard)
                && !recognition.isCopy()
                && System.nanoTime() - placedNanos.get(shard)
                        < TimeUnit.MILLISECONDS.toNanos(LeaderTracker.WAIT_MILLIS_MAX);
    }

    /**
     * Why a command on a set of shards is not executed here; null if they are all served here. Bit i is shard i.
     *
     * @param slot what a client of the Redis protocol is told, if it is in one of these shards
     */
    @Nullable
    public SynapException refusal(long shards, int slot) {
        int away = -1;
        int owner = 0;
        boolean apart = false;
        for (long rest = shards; rest != 0; rest &= rest - 1) {
            int shard = Long.numberOfTrailingZeros(rest);
            ShardPlacement placement = engine.shard(shard).placement();
            State state = placement.state();
            if (recognition.isCopy() && !engine.shard(shard).isServed() && recognition.isCopyFor(owner(shard))) {
                return new ShardNotServedException(shard, ErrorCode.CLUSTER_REFUSED, describeCopy());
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
                        "group " + self + " was restored, and waits until the other groups have answered; retry later");
            }
            int its = state == State.SERVED ? self : owner(shard);
            apart |= owner != 0 && its != owner;
            owner = its;
            away = state == State.SERVED || (away >= 0 && away == HashSlots.shardOfSlot(slot)) ? away : shard;
        }
        if (away < 0) {
            return null;
        }
        return apart ? new SynapException(ErrorCode.CROSS_SLOT) : moved(away, owner, slot);
    }

    /** What this copy is and lacks, and how an operator lets it serve; empty if the node is no copy. */
    public String describeCopy() {
        return recognition.isCopy() && !others.isEmpty() && isAnySuspended()
                ? recognition.notice() + ". To serve its data, run './synap cluster take-over " + self
                        + "' on this copy, with --lost GROUP for each other group"
                : recognition.notice();
    }

    /** Why a superseded shard is not served, and what an operator can do. */
    public String describeSuperseded(int shard) {
        return "group %d has got shard %d after a take-over, so group %d does not serve its own copy."
                        .formatted(engine.shard(shard).placement().group(), shard, self)
                + " Restore a backup from after the take-over; or back this group up, and remove the copy with"
                + " './synap cluster take-over " + self + " --discard'";
    }

    private SynapException moved(int shard, int owner, int slot) {
        Server leader = leaders.get(owner);
        if (leader == null) {
            return new ShardNotServedException(
                    shard, ErrorCode.NO_LEADER, "group " + owner + " of the cluster has no leader; retry later");
        }
        int shown = HashSlots.shardOfSlot(slot) == shard ? slot : HashSlots.firstSlot(shard);
        return new ShardNotServedException(shard, ErrorCode.MOVED, shown + " " + RedisClusterAddress.of(leader));
    }
}
