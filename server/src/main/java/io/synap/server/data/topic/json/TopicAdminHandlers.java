package io.synap.server.data.topic.json;

import io.synap.engine.stream.StreamRoom;
import io.synap.engine.topic.TopicState;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.ListPagination;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.stream.event.RoomSettingsJson;
import io.synap.server.data.topic.PartitionStats;
import io.synap.server.data.topic.SharedTopicClient;
import io.synap.server.data.topic.TopicAlteration;
import io.synap.server.data.topic.TopicDescriptors;
import io.synap.server.data.topic.TopicService;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles the commands {@code topic.*}. A topic is a set of partitions, each stored as a stream room. Confined to one
 * event loop.
 */
final class TopicAdminHandlers {
    private static final int PARTITIONS_DEFAULT = 3;

    private final TopicArgumentReader argumentReader;
    private final TopicService topicService;
    private final TopicEventHandlers events;
    private final SharedTopicClient sharedTopicClient;

    TopicAdminHandlers(
            TopicArgumentReader argumentReader, TopicEventHandlers events, SharedTopicClient sharedTopicClient) {
        this.sharedTopicClient = sharedTopicClient;
        this.argumentReader = argumentReader;
        this.events = events;
        this.topicService = argumentReader.topicService();
    }

    void register(CommandRegistry registry) {
        registry.add(TopicDescriptors.TOPIC_CREATE, this::create)
                .add(TopicDescriptors.TOPIC_ALTER, this::alter)
                .add(TopicDescriptors.TOPIC_DELETE, this::delete)
                .add(TopicDescriptors.TOPIC_LIST, this::listNames)
                .add(TopicDescriptors.TOPIC_STATS, this::stats)
                .add(TopicDescriptors.TOPIC_PUBLISH, events::publish)
                .add(TopicDescriptors.TOPIC_CONSUME, call -> events.consume(call, /* asByteArrays= */ true))
                .add(TopicDescriptors.LIST_TOPICS_ROUTE, this::listSummaries)
                .add(TopicDescriptors.RECORDS_ROUTE, events::consumePage)
                .add(TopicDescriptors.CONSUME_ROUTE, this::consume);
    }

    /** Like {@code topic.consume}, but payloads are JSON values instead of byte arrays. */
    private void consume(CommandCall call) {
        events.consume(call, /* asByteArrays= */ false);
    }

    private void create(CommandCall call) {
        Bytes topic = argumentReader.topic(call);
        JsonObjectReader fields = call.payload();
        int partitions = TopicArgumentReader.count(fields, TopicDescriptors.NUM_PARTITIONS.name(), PARTITIONS_DEFAULT);
        Settings requested = TopicSettingsParser.read(fields);
        topicService.validateNameAndPartitionCount(topic, partitions);
        Settings settings =
                topicService.access().history().validateAndNormalizeSettings(requested, StreamRoom.Config.UNBOUNDED);
        // False means that the request was not delegated, so this node creates the topic itself.
        if (!sharedTopicClient.create(topic, partitions, settings)) {
            argumentReader.ensureLogCapacity(partitions);
            topicService.createTopic(topic, partitions, settings);
        }
        ResultEncoder out = call.out().beginObject().name("success").flag(true);
        out.name("topic").text(TopicArgumentReader.displayName(topic));
        out.name("num_partitions").number(partitions);
        // The hivellm/synap-compatible API expects this field; replication is a property of the server, not of a topic.
        out.name("replication_factor").number(1).endObject();
    }

    private void alter(CommandCall call) {
        Bytes name = argumentReader.topic(call);
        JsonObjectReader fields = call.payload();
        int partitions = TopicArgumentReader.count(fields, TopicDescriptors.NUM_PARTITIONS.name(), 0);
        TopicAlteration alteration = new TopicAlteration(partitions, RoomSettingsJson.read(fields));
        TopicState topic = topicService.requireTopic(name);
        if (partitions > topic.partitions()) {
            topicService.validateNameAndPartitionCount(name, partitions);
        }
        if (!sharedTopicClient.alter(topic, alteration)) {
            argumentReader.ensureLogCapacity(
                    topicService.deletionOperationCount(name) + Math.max(0, partitions - topic.partitions()));
            topicService.alterTopic(topic, alteration);
        }
        ResultEncoder out = call.out().beginObject().name("success").flag(true);
        out.name("topic").text(TopicArgumentReader.displayName(name));
        out.name("num_partitions")
                .number(Math.max(partitions, topic.partitions()))
                .endObject();
    }

    private void delete(CommandCall call) {
        Bytes topic = argumentReader.topic(call);
        if (!sharedTopicClient.delete(topic)) {
            argumentReader.ensureLogCapacity(topicService.deletionOperationCount(topic));
            topicService.deleteTopic(topic);
        }
        call.out().beginObject().name("success").flag(true);
        call.out().name("deleted").text(TopicArgumentReader.displayName(topic)).endObject();
    }

    private void listNames(CommandCall call) {
        Bytes after = TopicArgumentReader.cursor(call.arguments());
        BiConsumer<List<Bytes>, @Nullable String> reply =
                (names, cursor) -> TopicListScatterGather.names(call, "topics", names, cursor);
        // If this shard group owns all shards, the local list is complete. Otherwise all groups are queried.
        if (topicService.access().groups().servesAll()) {
            List<Bytes> names = topicService.topicNames(
                    after, argumentReader.listMax(), call.accessFilter().filter());
            reply.accept(names, TopicArgumentReader.cursorAfter(names, argumentReader.listMax()));
        } else {
            TopicListScatterGather.TOPICS.respondWithNames(
                    call, topicService.access(), after, argumentReader.listMax(), reply);
        }
    }

    private void listSummaries(CommandCall call) {
        int limit = argumentReader.limit(call.arguments());
        Bytes after = TopicArgumentReader.cursor(call.arguments());
        if (!topicService.access().groups().servesAll()) {
            TopicListScatterGather.TOPICS.respondWithPage(call, topicService.access(), after, limit);
            return;
        }
        List<Bytes> names =
                topicService.topicNames(after, limit, call.accessFilter().filter());
        ResultEncoder out = ListPagination.begin(call);
        for (Bytes name : names) {
            TopicState topic = topicService.findTopicByName(name);
            if (topic != null) {
                TopicListScatterGather.writeSummary(out, topic, topicService.access());
            }
        }
        TopicArgumentReader.endPage(out, names, limit);
    }

    private void stats(CommandCall call) {
        TopicState topic = topicService.requireTopic(argumentReader.topic(call));
        List<@Nullable PartitionStats> partitions = topicService.allPartitionStats(topic);
        String topicName = TopicArgumentReader.displayName(topic.name());
        ResultEncoder out = call.out().beginObject().name("topic").text(topicName);
        out.name("num_partitions").number(topic.partitions());
        out.name("created_at").number(topicService.access().toWall(topic.createdMillis()));
        out.name("partitions").beginArray();
        @Nullable PartitionStats firstAvailable = null;
        for (int partition = 0; partition < topic.partitions(); partition++) {
            PartitionStats partitionStats = partitions.get(partition);
            out.beginObject().name("partition_id").number(partition);
            out.name("topic").text(topicName);
            out.name("room").text(TopicArgumentReader.displayName(TopicService.partitionRoom(topic.name(), partition)));
            writeMetrics(out, partitionStats);
            out.endObject();
            firstAvailable = firstAvailable == null ? partitionStats : firstAvailable;
        }
        out.endArray();
        // The room settings of the first available partition are reported for the whole topic.
        if (firstAvailable != null) {
            RoomSettingsJson.write(out, firstAvailable.config());
        }
        out.endObject();
    }

    /** Writes a partition's size and offsets, or nulls if its statistics are unavailable. */
    private static void writeMetrics(ResultEncoder out, @Nullable PartitionStats partitionStats) {
        out.name("message_count").any(partitionStats == null ? null : partitionStats.events());
        out.name("total_bytes").any(partitionStats == null ? null : partitionStats.bytes());
        if (partitionStats != null) {
            RoomSettingsJson.writeHistory(
                    out, partitionStats.config(), partitionStats.bytes(), partitionStats.sealedBytes());
        }
        out.name("min_offset").any(partitionStats == null ? null : partitionStats.firstOffset());
        out.name("max_offset").any(partitionStats == null ? null : Math.max(0, partitionStats.nextOffset() - 1));
        out.name("next_offset").any(partitionStats == null ? null : partitionStats.nextOffset());
    }
}
