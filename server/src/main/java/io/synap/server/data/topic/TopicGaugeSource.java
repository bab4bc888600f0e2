package io.synap.server.data.topic;

import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/**
 * The metrics that topics and exclusive groups provide. Called outside of the event loops; values may be slightly
 * outdated.
 */
interface TopicGaugeSource {
    /**
     * A group.
     *
     * @param source topic or room that the group reads
     * @param lag number of unread events of all partitions
     * @param committed committed offsets by partition; negative if there is none
     */
    record Group(String name, String source, long members, long lag, List<Long> committed) {}

    /** A partition. */
    record Partition(String topic, int number, long events, long bytes, long nextOffset) {}

    /** Visits all groups, ordered by name. */
    void groups(Duration remoteTimeout, Consumer<Group> action);

    /** Visits all partitions, ordered by topic and number. */
    void partitions(Consumer<Partition> action);
}
