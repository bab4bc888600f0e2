package io.synap.server.data.topic;

import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.oplog.StreamOperation.Settings;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A requested change of a topic, with the rules that local and shared topics have in common. Immutable.
 *
 * @param partitions the partition count afterwards; 0 keeps it
 * @param changes the settings to change in every partition
 */
public record TopicAlteration(int partitions, Settings changes) {

    /** Returns the resulting partition count, or throws INVALID_ARGUMENT if it would be lower. */
    int partitionsAfter(int current) {
        if (partitions != 0 && partitions < current) {
            throw TopicShardLookup.invalid("the topic has " + current + " partitions, and none can be removed");
        }
        return Math.max(partitions, current);
    }

    /** Returns the settings of added partitions: those of the first partition that exists, with the changes. */
    Settings initialSettings(List<@Nullable PartitionStats> existing) {
        StreamRoom.Config config = firstConfig(existing);
        long memoryBytes = Objects.requireNonNullElse(changes.memoryBytes(), config.memoryBytes());
        return new Settings(
                Objects.requireNonNullElse(changes.eventsMax(), config.eventsMax()),
                Objects.requireNonNullElse(changes.bytesMax(), config.bytesMax()),
                Objects.requireNonNullElse(changes.ageMillisMax(), config.ageMillisMax()),
                Objects.requireNonNullElse(changes.compacted(), config.compacted()),
                memoryBytes == 0 ? null : memoryBytes);
    }

    private static StreamRoom.Config firstConfig(List<@Nullable PartitionStats> partitions) {
        for (PartitionStats stats : partitions) {
            if (stats != null) {
                return stats.config();
            }
        }
        return StreamRoom.Config.UNBOUNDED;
    }
}
