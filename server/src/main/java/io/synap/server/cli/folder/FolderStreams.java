package io.synap.server.cli.folder;

import io.synap.client.room.RoomInfo;
import io.synap.engine.stream.StreamRoom;
import io.synap.engine.topic.ExclusiveGroupState;
import io.synap.protocol.TopicPartitioner;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.TopicOperation.Source;
import io.synap.server.core.topology.SharedTopicTable;
import io.synap.server.core.value.NativeByteString;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Lists the rooms, topics and exclusive groups that users have in a folder. Confined to the folder's thread. */
final class FolderStreams {
    private record GroupSource(Source type, Bytes name) {}

    private final List<StreamRoom> rooms = new ArrayList<>();
    private final Map<Bytes, Integer> topics = new LinkedHashMap<>();
    private final Map<Bytes, StreamRoom> partitions = new HashMap<>();
    private final Map<GroupSource, List<ExclusiveGroupState>> groups = new HashMap<>();
    private final Set<Bytes> records = new HashSet<>();

    FolderStreams(LoadedFolder folder) {
        NativeByteString scratch = new NativeByteString();
        folder.forEachShard(shard -> {
            shard.records().all().forEach(record -> records.add(record.name()));
            for (Bytes topic : shard.topics().topicNames(null, Integer.MAX_VALUE)) {
                topics.put(topic, shard.topics().partitionCount(topic));
            }
            for (Bytes name : shard.topics().groupNames(null, Integer.MAX_VALUE)) {
                scratch.set(name.toArray());
                ExclusiveGroupState group =
                        Objects.requireNonNull(shard.topics().group(scratch.address(), scratch.length()));
                groups.computeIfAbsent(new GroupSource(group.source(), group.sourceName()), _ -> new ArrayList<>())
                        .add(group);
            }
        });
        folder.forEachShard(shard -> shard.streams().roomIndex().all().forEach(this::add));
    }

    private void add(StreamRoom room) {
        if (room.database() != 0) {
            rooms.add(room);
        } else if (isPartition(room.name())) {
            partitions.put(Bytes.of(room.name()), room);
        } else if (!RoomInfo.isInternal(new String(room.name(), StandardCharsets.ISO_8859_1))) {
            rooms.add(room);
        }
    }

    private boolean isPartition(byte[] room) {
        int partition = TopicPartitioner.partitionOfRoom(room);
        if (partition < 0) {
            return false;
        }
        Bytes topic = Bytes.of(TopicPartitioner.topicOfRoom(room));
        Integer count = topics.get(topic);
        // The folder of one shard group knows the topics of the others only by their records.
        return count != null ? partition < count : records.contains(SharedTopicTable.recordNameOf(topic));
    }

    /** The rooms of all databases, without the server's own and the partitions of topics. */
    List<StreamRoom> rooms() {
        return rooms;
    }

    /** The topics, with their numbers of partitions. */
    Map<Bytes, Integer> topics() {
        return topics;
    }

    /** The room of a partition; null if the folder lacks it. */
    @Nullable
    StreamRoom partition(Bytes topic, int partition) {
        return partitions.get(Bytes.of(TopicPartitioner.roomOf(topic.toArray(), partition)));
    }

    /** The exclusive groups that read a topic, or a room of database 0. */
    List<ExclusiveGroupState> groupsOf(Source type, Bytes name) {
        return groups.getOrDefault(new GroupSource(type, name), List.of());
    }
}
