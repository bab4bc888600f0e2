package io.synap.server.data.stream;

import io.synap.engine.Shard;
import io.synap.engine.StorageEngine;
import io.synap.engine.stream.RoomConsumerGroups;
import io.synap.engine.stream.SharedConsumerGroup;
import io.synap.engine.stream.StoredStreamEvent;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.operation.BinaryNameEscaper;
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
 * Metrics of rooms and of their shared groups, read at each scrape. Confined to the scraping thread. Rooms are read in
 * slices, under the lock of their shard.
 *
 * <p>Rooms have the same labels as their operations. A limited number of groups is shown by name, the others together
 * as {@code other}.
 */
public final class StreamGauges implements MetricSource {
    /** The lag of groups of both kinds, see {@link #addLag}. */
    public static final String GROUP_LAG = "consumer_group_lag";

    public static final String GROUP_LAG_HELP = "Unread events of a consumer group in all its partitions.";

    private static final int SLICE_ROOMS = 128;
    private static final String OTHER = "other";

    private final StorageEngine engine;
    private final NodeClock time;
    private final RoomSubscriberCounts audience;
    private final UnaryOperator<String> roomLabels;
    private final int namesMax;

    /** The values of one room, or of several: then offset and age are the greatest. */
    private record RoomStats(long length, long lastOffset, long oldestAgeMillis, long memoryBytes, long sealedBytes) {
        RoomStats with(RoomStats more) {
            return new RoomStats(
                    length + more.length,
                    Math.max(lastOffset, more.lastOffset),
                    Math.max(oldestAgeMillis, more.oldestAgeMillis),
                    memoryBytes + more.memoryBytes,
                    sealedBytes + more.sealedBytes);
        }
    }

    /** One group, or several together. */
    private record GroupStats(String group, String room, long lag, long pending, long deadLetters) {
        GroupStats with(GroupStats more) {
            return new GroupStats(OTHER, OTHER, lag + more.lag, pending + more.pending, deadLetters + more.deadLetters);
        }
    }

    /**
     * @param audience the subscribers of rooms
     * @param roomLabels the label of a room's name; several rooms may share one
     */
    public StreamGauges(
            StorageEngine engine,
            NodeClock time,
            RoomSubscriberCounts audience,
            UnaryOperator<String> roomLabels,
            int namesMax) {
        this.engine = engine;
        this.time = time;
        this.audience = audience;
        this.roomLabels = roomLabels;
        this.namesMax = namesMax;
    }

    @Override
    public void collect(MetricFamilies families) {
        Map<String, RoomStats> rooms = new TreeMap<>();
        List<GroupStats> groups = new ArrayList<>();
        for (int i = 0; i < HashSlots.SHARDS; i++) {
            // During a move two groups have the data of a shard.
            if (engine.shard(i).isServed()) {
                read(engine.shard(i), rooms, groups);
            }
        }
        room(families, rooms, "stream_buffer_size", "Events in a room.", RoomStats::length);
        room(families, rooms, "stream_last_offset", "The offset of a room's last event.", RoomStats::lastOffset);
        room(
                families,
                rooms,
                "stream_oldest_event_age_seconds",
                "How long ago a room's oldest event was appended.",
                figures -> figures.oldestAgeMillis() / 1000.0);
        room(families, rooms, "stream_memory_bytes", "Size of a room's events in memory.", RoomStats::memoryBytes);
        room(
                families,
                rooms,
                "stream_sealed_bytes",
                "Size of a room's events on disk, uncompressed.",
                RoomStats::sealedBytes);
        families.gauge(GROUP_LAG, GROUP_LAG_HELP, points -> {
            for (GroupStats each : groups) {
                addLag(points, each.lag(), "shared", each.group(), each.room());
            }
        });
        Map<String, Integer> subscribers = new TreeMap<>();
        audience.forEach(
                (name, count) -> subscribers.merge(roomLabels.apply(BinaryNameEscaper.of(name)), count, Integer::sum));
        families.gauge(
                "stream_subscribers",
                "Live subscriptions to a room.",
                points -> subscribers.forEach((room, count) -> points.add(count, "room", room)));
        group(
                families,
                groups,
                "consumer_group_pending",
                "Events that were delivered to a group and are not acknowledged.",
                GroupStats::pending);
        group(families, groups, "consumer_group_dead_letters", "Dead letters of a group.", GroupStats::deadLetters);
    }

    private void read(Shard shard, Map<String, RoomStats> rooms, List<GroupStats> groups) {
        byte[] after = null;
        int read;
        do {
            read = 0;
            shard.visit();
            try {
                for (StreamRoom room : shard.streams().after(after)) {
                    if (read == SLICE_ROOMS) {
                        break;
                    }
                    read++;
                    after = room.name();
                    rooms.merge(roomLabels.apply(BinaryNameEscaper.of(room.name())), of(room), RoomStats::with);
                    addGroups(groups, room);
                }
            } finally {
                shard.unlock();
            }
        } while (read == SLICE_ROOMS);
    }

    private RoomStats of(StreamRoom room) {
        long first = room.firstEvent();
        long age = first == 0 ? 0 : Math.max(0, time.now() - StoredStreamEvent.time(first));
        return new RoomStats(room.length(), room.nextOffset() - 1, age, room.unsealedBytes(), room.sealedBytes());
    }

    /** The last entry holds the groups that are not shown by name. */
    private void addGroups(List<GroupStats> groups, StreamRoom room) {
        RoomConsumerGroups all = room.groups();
        if (all == null) {
            return;
        }
        for (SharedConsumerGroup each : all.all()) {
            GroupStats one = new GroupStats(
                    BinaryNameEscaper.of(each.name()),
                    BinaryNameEscaper.of(room.name()),
                    each.consumerLag(),
                    each.pendingCount(),
                    each.deadCount());
            if (groups.size() < namesMax) {
                groups.add(one);
            } else if (groups.size() == namesMax) {
                groups.add(one.with(new GroupStats(OTHER, OTHER, 0, 0, 0)));
            } else {
                groups.set(namesMax, groups.get(namesMax).with(one));
            }
        }
    }

    private static void room(
            MetricFamilies families,
            Map<String, RoomStats> rooms,
            String name,
            String help,
            ToDoubleFunction<RoomStats> value) {
        families.gauge(
                name,
                help,
                points -> rooms.forEach((room, each) -> points.add(value.applyAsDouble(each), "room", room)));
    }

    private static void group(
            MetricFamilies families,
            List<GroupStats> groups,
            String name,
            String help,
            ToLongFunction<GroupStats> value) {
        families.gauge(name, help, points -> {
            for (GroupStats each : groups) {
                points.add(value.applyAsLong(each), "group", each.group(), "room", each.room());
            }
        });
    }

    /**
     * Adds the lag of a group. Groups of both kinds have the same labels; {@code room} and {@code topic} both have the
     * name of the source.
     *
     * @param kind {@code exclusive} or {@code shared}
     */
    public static void addLag(
            MetricFamilies.Points<Number> points, long lag, String kind, String group, String source) {
        points.add(lag, "group", group, "kind", kind, "room", source, "topic", source);
    }
}
