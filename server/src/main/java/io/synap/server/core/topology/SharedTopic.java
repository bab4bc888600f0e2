package io.synap.server.core.topology;

import io.synap.engine.topic.TopicState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.TopicPartitioner;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.StreamOperation.Settings;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The metadata of a topic whose partitions and consumer groups can be in several shard groups. Each group has a copy.
 *
 * @param createdMillis the creation time on the state machine's clock; 0 until the topic is active
 * @param id a random number that distinguishes this topic from earlier topics of the same name
 * @param settings the settings with which its partitions are created; empty if the topic was shared after its creation
 */
public record SharedTopic(Bytes name, State state, int partitions, long createdMillis, long id, Settings settings) {
    private static final Settings NO_SETTINGS =
            new Settings(/* eventsMax= */ null, /* bytesMax= */ null, /* ageMillisMax= */ null, /* compacted= */ null);

    /**
     * A value of the serialized compaction flag (otherwise -1 unset, 0 false, 1 true) which means that
     * {@code memory_bytes} follows. The byte can be shared because a topic with history on disk is never compacted.
     */
    private static final byte HAS_HISTORY = 2;

    /** Every state but {@link #ACTIVE} is an unfinished change, which group 1 completes. */
    public enum State {
        /** The partitions are being created. The topic is invisible to clients. */
        CREATING,
        /**
         * A topic that may already exist in a single group is being made known to all groups. The shard that the
         * topic's name hashes to holds the metadata, and must not delete the topic on its own.
         */
        SHARING,
        ACTIVE,
        /** The partitions and consumer groups are being deleted. The topic is invisible to clients. */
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

    /**
     * Returns the value that identifies this topic after its deletion. It includes the creation time, because a topic
     * of the same name that is created later and survives the deletion inherits the ID.
     */
    public long tombstone() {
        return id + createdMillis;
    }

    /** Returns the shards that the topic's name and its partitions hash to; bit i is shard i. */
    public long shards() {
        return shards(name, partitions);
    }

    /** Returns the shards of any topic's name and partitions, like {@link #shards()}. */
    public static long shards(Bytes name, int partitions) {
        byte[] topic = name.toArray();
        long shards = 1L << HashSlots.shardOf(topic);
        for (int partition = 0; partition < partitions; partition++) {
            shards |= 1L << HashSlots.shardOf(TopicPartitioner.roomOf(topic, partition));
        }
        return shards;
    }

    /** Serializes the topic for system records and RPCs. */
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
        Long eventsMax = decodeLimit(in.readLong());
        Long bytesMax = decodeLimit(in.readLong());
        Long ageMillisMax = decodeLimit(in.readLong());
        byte kind = in.readByte();
        return kind == HAS_HISTORY
                ? new Settings(eventsMax, bytesMax, ageMillisMax, null, in.readLong())
                : new Settings(eventsMax, bytesMax, ageMillisMax, decodeFlag(kind));
    }

    private static @Nullable Long decodeLimit(long stored) {
        return stored < 0 ? null : stored;
    }

    private static @Nullable Boolean decodeFlag(byte stored) {
        return stored < 0 ? null : stored == 1;
    }
}
