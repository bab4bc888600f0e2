package io.synap.server.data.stream;

import io.synap.engine.Shard;
import io.synap.engine.StorageEngine;
import io.synap.engine.stream.RoomConsumerGroups;
import io.synap.engine.stream.SharedConsumerGroup;
import io.synap.engine.stream.StoredStreamEvent;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.BinaryNameEscaper;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.time.NodeClock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;

/**
 * Collects the metrics of rooms (streams) and their shared (Redis-style) consumer groups at each scrape. Confined to
 * the scraping thread. Rooms are read in slices, under the lock of their shard.
 *
 * <p>A room has the same label as in the command metrics. A limited number of groups is shown by name, the others
 * together as {@code other}.
 */
public final class StreamGauges implements MetricSource {
    /** The lag metric, which shared and exclusive groups have in common; see {@link #addLag}. */
    public static final String GROUP_LAG = "consumer_group_lag";

    public static final String GROUP_LAG_HELP = "Unread events of a consumer group in all its partitions.";

    private static final int SLICE_ROOMS = 128;
    private static final String OTHER = "other";

    private final StorageEngine engine;
    private final NodeClock clock;
    private final RoomSubscriberCounts subscriberCounts;
    private final UnaryOperator<String> roomLabels;
    private final int groupLabelsMax;

    /**
     * The statistics of one room, or of several with the same label. Merging takes the maximum of offset and age, and
     * sums the rest.
     */
    private record RoomStats(long length, long lastOffset, long oldestAgeMillis, long memoryBytes, long sealedBytes) {
        RoomStats merge(RoomStats other) {
            return new RoomStats(
                    length + other.length,
                    Math.max(lastOffset, other.lastOffset),
                    Math.max(oldestAgeMillis, other.oldestAgeMillis),
                    memoryBytes + other.memoryBytes,
                    sealedBytes + other.sealedBytes);
        }
    }

    /** The statistics of one group, or the sums of several. */
    private record GroupStats(String group, String room, long lag, long pending, long deadLetters) {
        GroupStats merge(GroupStats other) {
            return new GroupStats(
                    OTHER, OTHER, lag + other.lag, pending + other.pending, deadLetters + other.deadLetters);
        }
    }

    /**
     * @param roomLabels maps a room's name to its label; several rooms may share one
     * @param groupLabelsMax how many groups are shown by name
     */
    public StreamGauges(
            StorageEngine engine,
            NodeClock clock,
            RoomSubscriberCounts subscriberCounts,
            UnaryOperator<String> roomLabels,
            int groupLabelsMax) {
        this.engine = engine;
        this.clock = clock;
        this.subscriberCounts = subscriberCounts;
        this.roomLabels = roomLabels;
        this.groupLabelsMax = groupLabelsMax;
    }

    @Override
    public void collect(MetricFamilies families) {
        Map<String, RoomStats> rooms = new TreeMap<>();
        List<GroupStats> groups = new ArrayList<>();
        for (int i = 0; i < HashSlots.SHARDS; i++) {
            // During a migration two shard groups hold a shard's data; only the serving one reports it.
            if (engine.shard(i).isServed()) {
                collectShard(engine.shard(i), rooms, groups);
            }
        }
        roomGauge(families, rooms, "stream_buffer_size", "Events in a room.", RoomStats::length);
        roomGauge(families, rooms, "stream_last_offset", "The offset of a room's last event.", RoomStats::lastOffset);
        roomGauge(
                families,
                rooms,
                "stream_oldest_event_age_seconds",
                "How long ago a room's oldest event was appended.",
                stats -> stats.oldestAgeMillis() / 1000.0);
        roomGauge(families, rooms, "stream_memory_bytes", "Size of a room's events in memory.", RoomStats::memoryBytes);
        roomGauge(
                families,
                rooms,
                "stream_sealed_bytes",
                "Size of a room's events on disk, uncompressed.",
                RoomStats::sealedBytes);
        families.gauge(GROUP_LAG, GROUP_LAG_HELP, points -> {
            for (GroupStats stats : groups) {
                addLag(points, stats.lag(), "shared", stats.group(), stats.room());
            }
        });
        Map<String, Integer> subscribers = new TreeMap<>();
        subscriberCounts.forEach((name, count) ->
                subscribers.merge(roomLabels.apply(BinaryNameEscaper.escape(name)), count, Integer::sum));
        families.gauge(
                "stream_subscribers",
                "Live subscriptions to a room.",
                points -> subscribers.forEach((room, count) -> points.add(count, "room", room)));
        groupGauge(
                families,
                groups,
                "consumer_group_pending",
                "Events that were delivered to a group and are not acknowledged.",
                GroupStats::pending);
        groupGauge(
                families, groups, "consumer_group_dead_letters", "Dead letters of a group.", GroupStats::deadLetters);
    }

    private void collectShard(Shard shard, Map<String, RoomStats> rooms, List<GroupStats> groups) {
        byte[] after = null;
        int roomsRead;
        do {
            roomsRead = 0;
            shard.lockForInspection();
            try {
                for (StreamRoom room : shard.streams().roomsAfter(after)) {
                    if (roomsRead == SLICE_ROOMS) {
                        break;
                    }
                    roomsRead++;
                    after = room.name();
                    rooms.merge(
                            roomLabels.apply(BinaryNameEscaper.escape(room.name())), statsOf(room), RoomStats::merge);
                    addGroups(groups, room);
                }
            } finally {
                shard.unlock();
            }
        } while (roomsRead == SLICE_ROOMS);
    }

    private RoomStats statsOf(StreamRoom room) {
        long first = room.firstEvent();
        long age = first == 0 ? 0 : Math.max(0, clock.now() - StoredStreamEvent.appendTimeMillis(first));
        return new RoomStats(room.length(), room.nextOffset() - 1, age, room.unsealedBytes(), room.sealedBytes());
    }

    /**
     * Adds the statistics of a room's groups. Groups beyond the label limit are merged into a last entry,
     * {@code other}.
     */
    private void addGroups(List<GroupStats> groups, StreamRoom room) {
        RoomConsumerGroups roomGroups = room.groups();
        if (roomGroups == null) {
            return;
        }
        for (SharedConsumerGroup consumerGroup : roomGroups.all()) {
            GroupStats groupStats = new GroupStats(
                    BinaryNameEscaper.escape(consumerGroup.name()),
                    BinaryNameEscaper.escape(room.name()),
                    consumerGroup.offsetLag(),
                    consumerGroup.pendingCount(),
                    consumerGroup.deadLetterCount());
            if (groups.size() < groupLabelsMax) {
                groups.add(groupStats);
            } else if (groups.size() == groupLabelsMax) {
                // Merging with zeros relabels the entry as "other".
                groups.add(groupStats.merge(
                        new GroupStats(OTHER, OTHER, /* lag= */ 0, /* pending= */ 0, /* deadLetters= */ 0)));
            } else {
                groups.set(groupLabelsMax, groups.get(groupLabelsMax).merge(groupStats));
            }
        }
    }

    private static void roomGauge(
            MetricFamilies families,
            Map<String, RoomStats> rooms,
            String name,
            String help,
            ToDoubleFunction<RoomStats> value) {
        families.gauge(
                name,
                help,
                points -> rooms.forEach((room, stats) -> points.add(value.applyAsDouble(stats), "room", room)));
    }

    private static void groupGauge(
            MetricFamilies families,
            List<GroupStats> groups,
            String name,
            String help,
            ToLongFunction<GroupStats> value) {
        families.gauge(name, help, points -> {
            for (GroupStats stats : groups) {
                points.add(value.applyAsLong(stats), "group", stats.group(), "room", stats.room());
            }
        });
    }

    /**
     * Adds the lag of a group. Shared and exclusive groups use the same labels; {@code room} and {@code topic} are both
     * set to {@code source}.
     *
     * @param kind {@code exclusive} or {@code shared}
     */
    public static void addLag(
            MetricFamilies.Points<Number> points, long lag, String kind, String group, String source) {
        points.add(lag, "group", group, "kind", kind, "room", source, "topic", source);
    }
}
