package io.synap.server.core.topology;

import io.synap.engine.topic.TopicState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.TopicPartitioner;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.StreamOperation.Settings;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The metadata of a topic whose partitions and consumer groups can be in several shard groups. Each group has a copy.
 *
 * @param createdMillis on the scale of the state; 0 until the topic is active
 * @param id a random number that tells this topic from others that had its name
 * @param settings those with which its partitions are created; none if it was shared after its creation
 */
public record SharedTopic(Bytes name, State state, int partitions, long createdMillis, long id, Settings settings) {
    private static final Settings NO_SETTINGS = new Settings(null, null, null, null);

    /** In place of the byte for compaction, which history excludes: {@code memory_bytes} follows. */
    private static final byte HAS_HISTORY = 2;

    /** Every state but {@link #ACTIVE} is an unfinished change, which group 1 completes. */
    public enum State {
        /** Its partitions are being created. Clients do not find it. */
        CREATING,
        /** It may exist in one group. The shard of its name has the metadata, and must not delete it alone. */
        SHARING,
        ACTIVE,
        /** Its partitions and consumer groups are being deleted. Clients do not find it. */
        DELETING
    }

    public static SharedTopic sharing(Bytes name, long id) {
        return new SharedTopic(name, State.SHARING, 0, 0, id, NO_SETTINGS);
    }

    public SharedTopic active(TopicState stored) {
        return new SharedTopic(name, State.ACTIVE, stored.partitions(), stored.createdMillis(), id, settings);
    }

    /** The state that is visible to clients; null unless it is active. */
    public @Nullable TopicState visible() {
        return state == State.ACTIVE ? new TopicState(name, partitions, createdMillis) : null;
    }

    public SharedTopic deleting() {
        return new SharedTopic(name, State.DELETING, partitions, createdMillis, id, settings);
    }

    /** The tombstone of a deleted topic. The id is not enough: a later topic that a deletion spares inherits it. */
    public long tombstone() {
        return id + createdMillis;
    }

    /** The shards of its name and of its partitions; bit i is shard i. */
    public long shards() {
        return shards(name, partitions);
    }

    /** As {@link #shards()}, for any topic. */
    public static long shards(Bytes name, int partitions) {
        byte[] topic = name.toArray();
        long shards = 1L << HashSlots.shardOf(topic);
        for (int partition = 0; partition < partitions; partition++) {
            shards |= 1L << HashSlots.shardOf(TopicPartitioner.roomOf(topic, partition));
        }
        return shards;
    }

    /** Writes the form of system records and RPCs. */
    public void writeTo(DataOutput out) throws IOException {
        out.writeInt(name.length());
        out.write(name.toArray());
        out.writeUTF(state.name());
        out.writeInt(partitions);
        out.writeLong(createdMillis);
        out.writeLong(id);
        out.writeLong(Objects.requireNonNullElse(settings.eventsMax(), -1L));
        out.writeLong(Objects.requireNonNullElse(settings.bytesMax(), -1L));
        out.writeLong(Objects.requireNonNullElse(settings.ageMillisMax(), -1L));
        Boolean compacted = settings.compacted();
        Long memoryBytes = settings.memoryBytes();
        if (memoryBytes == null) {
            out.writeByte(compacted == null ? -1 : Boolean.compare(compacted, false));
        } else {
            out.writeByte(HAS_HISTORY);
            out.writeLong(memoryBytes);
        }
    }

    public static SharedTopic read(DataInput in) throws IOException {
        byte[] name = new byte[in.readInt()];
        in.readFully(name);
        return new SharedTopic(
                Bytes.of(name),
                State.valueOf(in.readUTF()),
                in.readInt(),
                in.readLong(),
                in.readLong(),
                readSettings(in));
    }

    private static Settings readSettings(DataInput in) throws IOException {
        Long eventsMax = limit(in.readLong());
        Long bytesMax = limit(in.readLong());
        Long ageMillisMax = limit(in.readLong());
        byte kind = in.readByte();
        return kind == HAS_HISTORY
                ? new Settings(eventsMax, bytesMax, ageMillisMax, null, in.readLong())
                : new Settings(eventsMax, bytesMax, ageMillisMax, flag(kind));
    }

    private static @Nullable Long limit(long stored) {
        return stored < 0 ? null : stored;
    }

    private static @Nullable Boolean flag(byte stored) {
        return stored < 0 ? null : stored == 1;
    }
}
