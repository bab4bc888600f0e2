package io.synap.server.cluster.backup;

import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.replication.backup.RestorePoint;
import io.synap.server.cluster.sharding.ClusterIdentityRecords;
import io.synap.server.cluster.sharding.ClusterTopology;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.topology.SharedTopic;
import io.synap.server.core.topology.SharedTopicTable;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Combines the restore points of several shard groups, each of which is cut by its own clock. Confined to one thread;
 * used once.
 *
 * <p>Each shard is taken from the group that has owned it in the latest epoch. During a cutover that is the source with
 * its frozen copy, until the target serves the shard. If a shard has no such copy, or a topic that spans groups was
 * changing, the restore is refused.
 */
public final class PointInTimeSources {
    private static final String OTHER_TIME = "choose a time a few seconds earlier or later";

    private final SortedMap<Integer, RestorePoint> groups = new TreeMap<>();
    private final Map<Integer, Long> shardsByGroup = new HashMap<>();
    private String clusterId = "";

    private PointInTimeSources() {}

    /**
     * Assigns each shard to one of the restore points.
     *
     * @throws IOException if they are not the groups of one cluster, or do not fit together at their time
     */
    public static ClusterRestorer.Source combine(List<RestorePoint> points, long untilMillis) throws IOException {
        PointInTimeSources sources = new PointInTimeSources();
        for (RestorePoint point : points) {
            sources.add(point);
        }
        if (!sources.groups.containsKey(ShardGroupTopology.FIRST)) {
            throw new IOException("the folder of shard group 1 is missing, which has the accounts and the settings");
        }
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            sources.shardsByGroup.merge(sources.ownerOf(shard), 1L << shard, (first, second) -> first | second);
        }
        sources.requireSettledTopics();
        List<ClusterRestorer.Part> parts = sources.groups.entrySet().stream()
                .map(group -> new ClusterRestorer.Part(
                        sources.shardsByGroup.getOrDefault(group.getKey(), 0L), group::getValue))
                .toList();
        return new ClusterRestorer.Source(
                sources.clusterId + " " + untilMillis, points.getFirst().folder(), parts);
    }

    private void add(RestorePoint point) throws IOException {
        ClusterTopology topology = ClusterIdentityRecords.topologyOf(point.metadata());
        RestorePoint same = groups.get(topology.self());
        if (same != null) {
            throw new IOException(("%s and %s both have shard group %d at that time. Give one folder for each group,"
                            + " and omit a group that was added later")
                    .formatted(same.folder(), point.folder(), topology.self()));
        }
        if (!groups.isEmpty() && !clusterId.equals(topology.clusterId())) {
            throw new IOException("%s and %s belong to different clusters at that time"
                    .formatted(groups.firstEntry().getValue().folder(), point.folder()));
        }
        clusterId = topology.clusterId();
        groups.put(topology.self(), point);
    }

    private int ownerOf(int shard) throws IOException {
        int owner = 0;
        ShardPlacement owned = null;
        ShardPlacement latest = ShardPlacement.INITIAL;
        for (Map.Entry<Integer, RestorePoint> group : groups.entrySet()) {
            ShardPlacement placement = group.getValue().metadata().placement(shard);
            if (placement.isOwned() && (owned == null || rank(placement) > rank(owned))) {
                owner = group.getKey();
                owned = placement;
            }
            if (placement.state() != State.ARRIVING && rank(placement) >= rank(latest)) {
                latest = placement;
            }
        }
        // A group without a folder may have served the shard since.
        boolean isElsewhere = latest.group() != 0 && !groups.containsKey(latest.group());
        if (isElsewhere && (owned == null || rank(latest) >= rank(owned))) {
            throw new IOException("the folder of shard group %d is missing, which has shard %d at that time"
                    .formatted(latest.group(), shard));
        }
        if (owned == null) {
            throw new IOException("no group has shard " + shard + " at that time, because it was migrating and the"
                    + " clocks of the groups differ; " + OTHER_TIME);
        }
        return owner;
    }

    /** Orders the placements of a shard in time. In one epoch, the source leaves before the target serves. */
    private static long rank(ShardPlacement placement) {
        return 2 * placement.epoch() + (placement.isOwned() && placement.state() == State.SERVED ? 1 : 0);
    }

    private void requireSettledTopics() throws IOException {
        Set<Bytes> ofFirstGroup = settledTopics(Objects.requireNonNull(groups.get(ShardGroupTopology.FIRST)));
        for (int group : shardsByGroup.keySet()) {
            Set<Bytes> topics = settledTopics(Objects.requireNonNull(groups.get(group)));
            Set<Bytes> all = new HashSet<>(ofFirstGroup);
            all.addAll(topics);
            for (Bytes topic : all) {
                if (topics.contains(topic) != ofFirstGroup.contains(topic)) {
                    throw changing(topic);
                }
            }
        }
    }

    private static Set<Bytes> settledTopics(RestorePoint point) throws IOException {
        Set<Bytes> names = new HashSet<>();
        for (SharedTopic topic : SharedTopicTable.topicsIn(point.metadata().records())) {
            if (topic.state() != SharedTopic.State.ACTIVE) {
                throw changing(topic.name());
            }
            names.add(topic.name());
        }
        return names;
    }

    private static IOException changing(Bytes topic) {
        return new IOException(
                "the topic '" + topic + "' spans shard groups, and was being changed at that time; " + OTHER_TIME);
    }
}
