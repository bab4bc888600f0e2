package io.synap.protocol.oplog;

import java.util.List;

/**
 * A change of partitioned topics and of exclusive consumer groups.
 *
 * <p>A topic is only a number of partitions; their events are in rooms, see {@link io.synap.protocol.TopicPartitioner}. An
 * exclusive group divides the partitions of a topic among its members: each partition has at most one owner. Every
 * change of the membership creates a new generation with a new assignment. Members keep their session alive with
 * heartbeats; when a session expires, its member is removed.
 */
public sealed interface TopicOperation extends Operation {
    /** A group's partition assignment strategy. */
    enum Strategy {
        /** Assigns partitions to the members in turn. */
        ROUND_ROBIN(0),
        /** Assigns a range of consecutive partitions to each member. */
        RANGE(1),
        /** Changes as few owners as possible; the members' numbers of partitions differ by at most one. */
        STICKY(2);

        private final int code;

        Strategy(int code) {
            this.code = code;
        }

        /** The code on disk. */
        public int code() {
            return code;
        }

        /**
         * The strategy with this code.
         *
         * @throws IllegalStateException if there is none
         */
        public static Strategy of(int code) {
            return switch (code) {
                case 0 -> ROUND_ROBIN;
                case 1 -> RANGE;
                case 2 -> STICKY;
                default -> throw new IllegalStateException("there is no strategy " + code);
            };
        }
    }

    /** A group's source type. */
    enum Source {
        /** All partitions of a topic. */
        TOPIC(0),
        /** One room, as the only partition, 0. */
        ROOM(1);

        private final int code;

        Source(int code) {
            this.code = code;
        }

        /** The code on disk. */
        public int code() {
            return code;
        }

        /**
         * The source with this code.
         *
         * @throws IllegalStateException if there is none
         */
        public static Source of(int code) {
            return switch (code) {
                case 0 -> TOPIC;
                case 1 -> ROOM;
                default -> throw new IllegalStateException("there is no source " + code);
            };
        }
    }

    /** The offset of the next event to read from a partition. */
    record PartitionOffset(int partition, long offset) {}

    record CreateTopic(Bytes topic, int partitions) implements TopicOperation {}

    /** Removes a topic's description; its rooms and groups are removed by separate operations. */
    record DeleteTopic(Bytes topic) implements TopicOperation {}

    record CreateGroup(
            Bytes group, Source source, Bytes sourceName, int partitions, Strategy strategy, long sessionTimeoutMillis)
            implements TopicOperation {}

    record DeleteGroup(Bytes group) implements TopicOperation {}

    /** Raises a topic's partition count. Separate operations create its rooms, and extend its groups. */
    record GrowTopic(Bytes topic, int partitions) implements TopicOperation {}

    /** Raises a group's partition count, which starts a generation if the group has members. */
    record GrowGroup(Bytes group, int partitions) implements TopicOperation {}

    /**
     * Adds a member, which starts a generation, or renews the session of an existing member.
     *
     * <p>A cooperative member keeps a revoked partition until it rejoins with the current generation, or leaves. The
     * generation selects the behaviour:
     *
     * <ul>
     *   <li>0 joins as a cooperative member. It replaces an existing member of that name, which also starts a
     *       generation.
     *   <li>A positive value is the generation whose assignment the member follows. The member must exist; otherwise
     *       the join fails with MEMBER_NOT_FOUND.
     *   <li>{@link #NON_COOPERATIVE} joins or continues as a non-cooperative member, whose revoked partitions are reassigned
     *       at once, including those that it still held.
     * </ul>
     *
     * @param sessionTimeoutMillis 0 for the group's default
     */
    record Join(Bytes group, Bytes member, long sessionTimeoutMillis, long generation) implements TopicOperation {
        /** The generation value of a non-cooperative member, which does not release its partitions explicitly. */
        public static final long NON_COOPERATIVE = -1;

        /**
         * Only in logs of earlier versions: like {@link #NON_COOPERATIVE}, but an existing cooperative member stays
         * cooperative.
         */
        public static final long UNSPECIFIED = -2;

        public Join(Bytes group, Bytes member, long sessionTimeoutMillis) {
            this(group, member, sessionTimeoutMillis, NON_COOPERATIVE);
        }
    }

    /** Removes a member, which creates a new generation. */
    record Leave(Bytes group, Bytes member) implements TopicOperation {}

    /** Renews a member's session. */
    record Heartbeat(Bytes group, Bytes member) implements TopicOperation {}

    /**
     * Commits offsets, all or none. Either a member commits partitions that it owns in this generation, which also
     * renews its session; or, while the group has no members, the member is empty and the generation 0.
     */
    record Commit(Bytes group, Bytes member, long generation, List<PartitionOffset> offsets)
            implements TopicOperation {}

    /**
     * Sets offsets, whichever member owns the partitions. If the group has members, this creates a new generation, so
     * that they cannot overwrite the offsets with the commits of events in progress.
     */
    record ResetOffsets(Bytes group, List<PartitionOffset> offsets) implements TopicOperation {}

    /** Renews every session of the shard, after a period in which no heartbeat could reach the node. */
    record ResumeSessions() implements TopicOperation {}
}
