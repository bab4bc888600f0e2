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
 * @param settings the settings with which its partitions are created; empty if the topic was shared after its creation,
 *     until it is altered
 */
public record SharedTopic(
        Bytes name, State state, int partitions, long createdMillis, long id, Settings settings, Revision revision) {
    private static final Settings NO_SETTINGS =
            new Settings(/* eventsMax= */ null, /* bytesMax= */ null, /* ageMillisMax= */ null, /* compacted= */ null);

    /**
     * A value of the serialized compaction flag (otherwise -1 unset, 0 false, 1 true) which means that
     * {@code memory_bytes} follows. The byte can be shared because a topic with history on disk is never compacted.
     */
    private static final byte HAS_HISTORY = 2;

    /** The suffix of a serialized state which means that a {@link Revision} follows the settings. */
    private static final String REVISED = "+";

    /**
     * The last alteration of a topic.
     *
     * @param number orders the states of one topic; 0 if it was created as a shared topic, and never altered
     * @param previousPartitions the partition count before the alteration
     * @param changes the settings that it applies to the existing partitions
     * @param hasGrownRecently whether a publish that used a lower partition count can still be retried
     */
    public record Revision(long number, int previousPartitions, Settings changes, boolean hasGrownRecently) {
        static final Revision NONE =
                new Revision(0, 0, new Settings(null, null, null, null), /* hasGrownRecently= */ false);
    }

    public SharedTopic(Bytes name, State state, int partitions, long createdMillis, long id, Settings settings) {
        this(name, state, partitions, createdMillis, id, settings, Revision.NONE);
    }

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
        /** Partitions are being added or configured. Clients see the previous partition count. */
        ALTERING,
        /** The partitions and consumer groups are being deleted. The topic is invisible to clients. */
        DELETING
    }

    /** A local topic does not record when it has grown, so it starts with a retry window. */
    public static SharedTopic sharing(Bytes name, long id) {
        Revision first = new Revision(1, 0, NO_SETTINGS, /* hasGrownRecently= */ true);
        return new SharedTopic(name, State.SHARING, 0, 0, id, NO_SETTINGS, first);
    }

    public SharedTopic active(TopicState stored) {
        return new SharedTopic(name, State.ACTIVE, stored.partitions(), stored.createdMillis(), id, settings, revision);
    }

    /** Returns the pending state of an alteration. Added partitions get {@code initialSettings}. */
    public SharedTopic altering(int partitionCount, Settings initialSettings, Settings changes) {
        Revision next = new Revision(
                revision.number() + 1, partitions, changes, revision.hasGrownRecently() || partitionCount > partitions);
        return new SharedTopic(name, State.ALTERING, partitionCount, createdMillis, id, initialSettings, next);
    }

    /** Returns the state after the retry window of the last growth has ended. */
    public SharedTopic settled() {
        Revision next = new Revision(revision.number() + 1, partitions, NO_SETTINGS, /* hasGrownRecently= */ false);
        return new SharedTopic(name, state, partitions, createdMillis, id, settings, next);
    }

    public boolean wasAltered() {
        return revision.number() != 0;
    }

    /** The state that is visible to clients; null unless it is active or being altered. */
    public @Nullable TopicState visible() {
        return switch (state) {
            case ACTIVE -> new TopicState(name, partitions, createdMillis);
            case ALTERING -> new TopicState(name, revision.previousPartitions(), createdMillis);
            case CREATING, SHARING, DELETING -> null;
        };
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
        out.writeUTF(wasAltered() ? state.name() + REVISED : state.name());
        out.writeInt(partitions);
        out.writeLong(createdMillis);
        out.writeLong(id);
        writeSettings(out, settings);
        if (wasAltered()) {
            out.writeLong(revision.number());
            out.writeInt(revision.previousPartitions());
            writeChanges(out, revision.changes());
            out.writeBoolean(revision.hasGrownRecently());
        }
    }

    /** Serializes changed settings. Unlike initial settings, they can have both compaction and {@code memory_bytes}. */
    public static void writeChanges(DataOutput out, Settings changes) throws IOException {
        writeSettings(out, withMemoryBytes(changes, null));
        out.writeLong(Objects.requireNonNullElse(changes.memoryBytes(), -1L));
    }

    public static Settings readChanges(DataInput in) throws IOException {
        return withMemoryBytes(readSettings(in), decodeLimit(in.readLong()));
    }

    private static Settings withMemoryBytes(Settings settings, @Nullable Long memoryBytes) {
        return new Settings(
                settings.eventsMax(), settings.bytesMax(), settings.ageMillisMax(), settings.compacted(), memoryBytes);
    }

    private static void writeSettings(DataOutput out, Settings settings) throws IOException {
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
        String state = in.readUTF();
        return new SharedTopic(
                Bytes.of(name),
                State.valueOf(state.replace(REVISED, "")),
                in.readInt(),
                in.readLong(),
                in.readLong(),
                readSettings(in),
                state.endsWith(REVISED)
                        ? new Revision(in.readLong(), in.readInt(), readChanges(in), in.readBoolean())
                        : Revision.NONE);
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
