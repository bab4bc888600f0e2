package io.synap.server.data.topic;

/**
 * Limits of topics and exclusive groups. Commands that run at the same time on several threads may exceed them slightly.
 *
 * @param partitionsMax partitions of one topic
 * @param roomsMax rooms of the node, including partitions
 * @param groupsMax exclusive groups of the node
 * @param membersMax members of one group
 */
public record TopicLimits(int partitionsMax, int roomsMax, int groupsMax, int membersMax) {
    public static final TopicLimits DEFAULTS = new TopicLimits(
            /* partitionsMax= */ 1_000, /* roomsMax= */ 100_000, /* groupsMax= */ 10_000, /* membersMax= */ 1_000);

    /** Maximum length of the names of topics and groups. */
    public static final int NAME_BYTES_MAX = 512;

    public static final int MEMBER_BYTES_MAX = 256;
    public static final long SESSION_MILLIS_MIN = 100;
    public static final long SESSION_MILLIS_MAX = 24 * 3_600_000L;
}
