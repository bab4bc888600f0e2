package io.synap.server.simulation.recovery;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.error.ErrorCode;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Checks the offsets of a topic, and two exclusive groups that read from their commits. Confined to one simulated thread
 * at a time. The partitions and the groups have shards of their own, so a loss can take any part of them.
 */
final class TopicClient implements NumberClient {
    private static final int PARTITIONS = 2;

    private record Group(String name, NumberSeries generations) {
        Group(String name) {
            this(name, new NumberSeries("the generation of " + name));
        }

        String field() {
            return "'group_id':'" + name + "'";
        }
    }

    private final String topicField;
    private final Group active;
    private final Group sleeping;
    private final List<EventHistory> partitions;
    private int writeCount;

    TopicClient(String topic) {
        topicField = "'topic':'" + topic + "'";
        active = new Group("active-" + topic);
        sleeping = new Group("sleeping-" + topic);
        partitions = IntStream.range(0, PARTITIONS)
                .mapToObj(number -> new EventHistory(topic + "/" + number, List.of(active.name(), sleeping.name())))
                .toList();
    }

    @Override
    public void write(CommandConnection connection) throws IOException {
        int partition = writeCount++ % PARTITIONS;
        EventHistory.Event event = partitions.get(partition).nextEvent();
        String fields = topicField + ",'partition_id':" + partition + ",'data':0,'event':'" + event.name() + "'";
        Optional<JsonNode> published = connection.callUnless(ErrorCode.TOPIC_NOT_FOUND, "topic.publish", fields);
        if (published.isEmpty()) {
            var _ = connection.call("topic.create", topicField + ",'num_partitions':" + PARTITIONS);
            published = Optional.of(connection.call("topic.publish", fields));
        }
        partitions
                .get(partition)
                .onAcknowledged(event, published.get().required("offset").asLong());
    }

    @Override
    public void consume(CommandConnection connection, boolean all) throws IOException {
        for (Group group : all ? List.of(active, sleeping) : List.of(active)) {
            long generation = join(connection, group);
            for (int partition = 0; partition < PARTITIONS; partition++) {
                if (partitions.get(partition).hasDueEvents(group.name())) {
                    readAndCommit(connection, group, generation, partition);
                }
            }
        }
    }

    private long join(CommandConnection connection, Group group) throws IOException {
        String fields = group.field() + ",'member_id':'m','generation':0";
        Optional<JsonNode> joined = connection.callUnless(ErrorCode.GROUP_NOT_FOUND, "group.join", fields);
        if (joined.isEmpty()) {
            var _ = connection.call("group.create", group.field() + "," + topicField);
            joined = Optional.of(connection.call("group.join", fields));
        }
        long generation = joined.get().required("generation").asLong();
        // The join replaces the member, which starts another generation.
        group.generations().requireHigher(generation);
        return generation;
    }

    private void readAndCommit(CommandConnection connection, Group group, long generation, int partition)
            throws IOException {
        String partitionField = ",'partition_id':" + partition;
        long committed = connection
                .call("group.offset", group.field() + partitionField)
                .path("offset")
                .asLong();
        JsonNode page = connection.call(
                "topic.consume", topicField + partitionField + ",'limit':1000,'from_offset':" + committed);
        for (JsonNode event : page.required("events")) {
            partitions
                    .get(partition)
                    .onReceived(
                            group.name(),
                            event.required("offset").asLong(),
                            event.required("event").asText());
        }
        var _ = connection.call(
                "group.commit",
                group.field() + partitionField + ",'member_id':'m','generation':" + generation + ",'offset':"
                        + page.required("next_offset"));
    }

    @Override
    public List<String> missingEvents() {
        return partitions.stream()
                .flatMap(partition -> partition.missingEvents().stream())
                .toList();
    }

    @Override
    public void onGroupLost() {
        partitions.forEach(EventHistory::onGroupLost);
    }
}
