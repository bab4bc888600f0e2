package io.synap.server.data.topic.json;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.topic.TopicState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.TopicPartitioner;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.NotFoundMessages;
import io.synap.server.core.node.IdempotencySequencer;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.stream.StreamDescriptors;
import io.synap.server.data.stream.event.PartitionEventCodec;
import io.synap.server.data.topic.TopicPublishDeduplicator;
import io.synap.server.data.topic.TopicService;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Publishes events to topics and reads them. The events of one request are appended atomically. Confined to one event loop.
 *
 * <p>The key of an event determines its partition, see {@link TopicPartitioner}. Events without a key go to one partition per
 * request: round robin, or by a hash of the request number in an idempotency session.
 */
final class TopicEventHandlers {
    /** The fields of an event for which a batch has no default. */
    private static final FieldSchema EVENT_ONLY =
            StreamDescriptors.NEW_TOPIC_EVENT.except(StreamDescriptors.PARTITION_ID);

    /** The partition number of an event that has neither a key nor an explicit partition. */
    private static final int KEYLESS = -1;

    private final TopicArgumentReader argumentReader;
    private final TopicService topicService;
    private final PartitionEventCodec codec;
    private final TopicPublishDeduplicator deduplicator;
    private final NativeByteString key = new NativeByteString();

    /** The round-robin counter while this shard group serves all shards. */
    private int roundRobin;

    /**
     * The round-robin counter over all partitions, for requests directly from clients. Used only with several shard
     * groups.
     */
    private int clientRoundRobin;

    /** The round-robin counter for requests whose shard group is already determined. */
    private int groupRoundRobin;

    /** @param roundRobin where round robin starts; a random number, so that event loops use different partitions */
    TopicEventHandlers(
            TopicArgumentReader argumentReader,
            PartitionEventCodec codec,
            TopicPublishDeduplicator deduplicator,
            int roundRobin) {
        this.deduplicator = deduplicator;
        this.argumentReader = argumentReader;
        this.topicService = argumentReader.topicService();
        this.codec = codec;
        this.roundRobin = roundRobin;
        this.clientRoundRobin = roundRobin;
        this.groupRoundRobin = roundRobin;
    }

    /** Handles {@code topic.publish}: one event, or several in {@code events}. */
    void publish(CommandCall call) {
        TopicState topic = topicService.requireTopic(argumentReader.topic(call));
        JsonObjectReader fields = call.payload();
        boolean isSingle = !fields.has(StreamDescriptors.EVENTS);
        List<JsonObjectReader> eventFields = isSingle ? List.of(fields) : readBatch(fields);
        int[] partitions = assignPartitions(call, topic, eventFields);
        Map<Integer, List<JsonObjectReader>> byPartition = new TreeMap<>();
        for (int i = 0; i < partitions.length; i++) {
            byPartition
                    .computeIfAbsent(partitions[i], none -> new ArrayList<>())
                    .add(eventFields.get(i));
        }
        topicService.beginPublish();
        String traceparent = call.traceparent();
        byPartition.forEach((partition, partitionEvents) -> {
            var room = TopicService.partitionRoom(topic.name(), partition);
            var _ = topicService.addAppend(room, codec.encode(room.toArray(), partitionEvents, traceparent));
        });
        TopicPublishDeduplicator.Receipt receipt = deduplicator.publish(topic);
        roundRobin++;
        if (receipt.partitionCount() != topic.partitions()) {
            // An earlier attempt was executed before partitions were added.
            partitions = assignPartitions(
                    call, new TopicState(topic.name(), receipt.partitionCount(), topic.createdMillis()), eventFields);
        }
        writePublishResponse(call, topic, partitions, offsetsByPartition(partitions, receipt.firstOffsets()), isSingle);
    }

    private static Map<Integer, Long> offsetsByPartition(int[] partitions, List<Long> firstOffsets) {
        Map<Integer, Long> offsets = new TreeMap<>();
        for (int partition : partitions) {
            offsets.put(partition, 0L);
        }
        if (offsets.size() != firstOffsets.size()) {
            throw JsonObjectReader.invalid("this number of the session was used for other events before");
        }
        Iterator<Long> inPartitionOrder = firstOffsets.iterator();
        offsets.replaceAll((_, _) -> inPartitionOrder.next());
        return offsets;
    }

    private List<JsonObjectReader> readBatch(JsonObjectReader fields) {
        fields.refuseBesideBatch(StreamDescriptors.EVENTS, EVENT_ONLY);
        JsonNode array = fields.array(StreamDescriptors.EVENTS, codec.batchMax());
        if (array.isEmpty()) {
            throw JsonObjectReader.invalid("field 'events' is empty");
        }
        List<JsonObjectReader> batch = new ArrayList<>(array.size());
        for (JsonNode element : array) {
            batch.add(fields.element(StreamDescriptors.EVENTS, element));
        }
        return batch;
    }

    /**
     * Returns the partition of each event. A {@code partition_id} of the request applies to the events that have none.
     * All keyless events share one partition.
     */
    private int[] assignPartitions(CommandCall call, TopicState topic, List<JsonObjectReader> eventFields) {
        JsonObjectReader request = call.payload();
        int[] partitions = new int[eventFields.size()];
        int fixedPartition = KEYLESS;
        for (int i = 0; i < partitions.length; i++) {
            JsonObjectReader event = eventFields.get(i);
            boolean usesRequestPartition =
                    request.has(StreamDescriptors.PARTITION_ID) && !event.has(StreamDescriptors.PARTITION_ID);
            partitions[i] = explicitOrKeyedPartition(topic, usesRequestPartition ? request : event);
            fixedPartition = Math.max(fixedPartition, partitions[i]);
        }
        int keylessPartition = KEYLESS;
        for (int i = 0; i < partitions.length; i++) {
            if (partitions[i] == KEYLESS) {
                keylessPartition = keylessPartition == KEYLESS
                        ? chooseKeylessPartition(call, topic, fixedPartition)
                        : keylessPartition;
                partitions[i] = keylessPartition;
            }
        }
        return partitions;
    }

    /**
     * Chooses the partition for events without a key. With several shard groups, the client's node chooses round-robin
     * among all available partitions. If it forwards the request, the receiving group chooses round-robin among its own
     * partitions.
     *
     * @param fixedPartition the partition of another event of the request, or {@link #KEYLESS}
     */
    private int chooseKeylessPartition(CommandCall call, TopicState topic, int fixedPartition) {
        IdempotencySequencer session = deduplicator.session();
        if (session != null) {
            // Every attempt must choose the same partition, on any node and in any release.
            return fixedPartition != KEYLESS
                    ? fixedPartition
                    : TopicPartitioner.partitionOfRequest(
                            session.sessionId().low(), session.requestNumber(), topic.partitions());
        }
        ShardGroupTopology groups = topicService.access().groups();
        if (groups.servesAll()) {
            return Math.floorMod(roundRobin, topic.partitions());
        }
        // The partition must be in a given shard group if another event of the batch has determined it, or if the
        // request cannot be forwarded: it has already been forwarded, is a transaction, or comes from an in-process
        // client (id 0).
        boolean isGroupFixed = fixedPartition != KEYLESS
                || call.isFromOtherGroup()
                || call.isTransactionStep()
                || call.clientId() == 0;
        int targetGroup = fixedPartition == KEYLESS ? groups.ownGroup() : owningShardGroup(topic, fixedPartition);
        int partition = 0;
        for (int tried = 0; tried < topic.partitions(); tried++) {
            partition = Math.floorMod(isGroupFixed ? groupRoundRobin++ : clientRoundRobin++, topic.partitions());
            int owner = owningShardGroup(topic, partition);
            // Take a partition of the required group, or else of any group that has a leader.
            if (isGroupFixed ? owner == targetGroup : owner == groups.ownGroup() || groups.leader(owner) != null) {
                break;
            }
        }
        return partition;
    }

    private int owningShardGroup(TopicState topic, int partition) {
        byte[] room = TopicPartitioner.roomOf(topic.name().toArray(), partition);
        return topicService.access().groups().owner(HashSlots.shardOf(room));
    }

    private int explicitOrKeyedPartition(TopicState topic, JsonObjectReader event) {
        if (event.has(StreamDescriptors.PARTITION_ID)) {
            int requested = TopicArgumentReader.narrowPartition(event.integer(StreamDescriptors.PARTITION_ID));
            if (requested < 0 || requested >= topic.partitions()) {
                throw NotFoundMessages.error(ErrorCode.PARTITION_NOT_FOUND, Integer.toString(requested));
            }
            return requested;
        }
        if (!event.copyTextIfPresent(StreamDescriptors.KEY, key)) {
            return KEYLESS;
        }
        return TopicPartitioner.partitionOf(key.address(), key.length(), topic.partitions());
    }

    private static void writePublishResponse(
            CommandCall call, TopicState topic, int[] partitions, Map<Integer, Long> nextOffsets, boolean isSingle) {
        ResultEncoder out = call.out();
        out.beginObject();
        if (isSingle) {
            writeResultAndAdvanceOffset(out, partitions[0], nextOffsets);
        } else {
            out.name("results").beginArray();
            for (int partition : partitions) {
                out.beginObject();
                writeResultAndAdvanceOffset(out, partition, nextOffsets);
                out.endObject();
            }
            out.endArray();
        }
        out.name("topic").text(TopicArgumentReader.displayName(topic.name())).endObject();
    }

    private static void writeResultAndAdvanceOffset(ResultEncoder out, int partition, Map<Integer, Long> nextOffsets) {
        // Events of one partition have consecutive offsets in request order.
        long offset = nextOffsets.merge(partition, 1L, Long::sum) - 1;
        out.name("partition_id").number(partition).name("offset").number(offset);
    }

    /**
     * Handles {@code topic.consume}, which returns a page of a partition's events.
     *
     * @param asByteArrays whether payloads are returned as arrays of byte values instead of JSON
     */
    void consume(CommandCall call, boolean asByteArrays) {
        TopicState topic = topicService.requireTopic(argumentReader.topic(call));
        int partition = argumentReader.partition(call);
        var partitionStats = topicService.partitionStats(topic, partition);
        var arguments = call.arguments();
        long from = arguments.integer(StreamDescriptors.FROM_OFFSET, partitionStats.firstOffset());
        long waitMillis = arguments.integer(CommonCommandFields.WAIT_MS, 0);
        byte[] room = TopicPartitioner.roomOf(topic.name().toArray(), partition);
        codec.respond(
                call,
                new PartitionEventCodec.Partition(TopicArgumentReader.displayName(topic.name()), partition, room),
                from,
                waitMillis,
                asByteArrays);
    }

    /** Like {@link #consume}, but with the arguments and the response format of a paged room read. */
    void consumePage(CommandCall call) {
        TopicState topic = topicService.requireTopic(argumentReader.topic(call));
        int partition = argumentReader.partition(call);
        // Throws if the topic does not have this partition.
        var _ = topicService.partitionStats(topic, partition);
        byte[] room = TopicPartitioner.roomOf(topic.name().toArray(), partition);
        codec.page(
                call,
                new PartitionEventCodec.Partition(TopicArgumentReader.displayName(topic.name()), partition, room));
    }
}
