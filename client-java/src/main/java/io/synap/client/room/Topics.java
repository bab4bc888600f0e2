package io.synap.client.room;

import io.synap.client.codec.Codec;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.protocol.error.ErrorCode;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;

/**
 * Topics: several rooms, the partitions, under one name. Events with the same key go to the same partition and stay in
 * order. A partition is the room {@code TOPIC/PARTITION}. Immutable and thread-safe.
 *
 * {@snippet :
 * Topics<String> topics = client.topics();
 * topics.blocking().create("orders", 4);
 * PublishedToTopic published = topics.blocking().publish("orders", NewEvent.of("placed").key("order-7"));
 * System.out.println(published.partition() + ":" + published.offset());
 * }
 */
public final class Topics<T> {
    private final Caller caller;
    private final Codec<T> codec;
    private final Rooms<T> rooms;

    /** @param executor runs subscribers */
    public Topics(Caller caller, Executor executor, Codec<T> codec) {
        this.caller = caller;
        this.codec = Objects.requireNonNull(codec, "codec");
        this.rooms = new Rooms<>(caller, executor, codec);
    }

    /** The blocking version. */
    public BlockingTopics<T> blocking() {
        caller.ensureNoTransaction("a blocking call");
        return new BlockingTopics<>(this);
    }

    /** Creates a topic. Fails with TOPIC_EXISTS if it exists. */
    public CompletionStage<Void> create(String topic, int partitions) {
        return create(topic, partitions, RoomSettings.unchanged());
    }

    /**
     * Creates a topic.
     *
     * @param settings the retention settings of each partition
     */
    public CompletionStage<Void> create(String topic, int partitions, RoomSettings settings) {
        return caller.call(
                ClientRoomCommands.TOPIC_CREATE,
                settings.addTo(topicArguments(topic, partitions)),
                ClientRoomCommands.DONE);
    }

    /**
     * Creates a topic with history on disk.
     *
     * @param memoryBytes the size of the newest events that each partition keeps in memory
     */
    public CompletionStage<Void> create(String topic, int partitions, RoomSettings settings, long memoryBytes) {
        return caller.call(
                ClientRoomCommands.TOPIC_CREATE,
                settings.addTo(topicArguments(topic, partitions), memoryBytes),
                ClientRoomCommands.DONE);
    }

    /** Creates a topic if it does not exist; returns whether it was created. An existing topic stays as it is. */
    public CompletionStage<Boolean> getOrCreate(String topic, int partitions) {
        return getOrCreate(topic, partitions, RoomSettings.unchanged());
    }

    /** Like {@link #getOrCreate(String, int)}, with the retention settings of each partition. */
    public CompletionStage<Boolean> getOrCreate(String topic, int partitions, RoomSettings settings) {
        return Caller.created(ErrorCode.TOPIC_EXISTS, create(topic, partitions, settings));
    }

    /** Like {@link #getOrCreate(String, int)}, with {@linkplain #create(String, int, RoomSettings, long) history}. */
    public CompletionStage<Boolean> getOrCreate(String topic, int partitions, RoomSettings settings, long memoryBytes) {
        return Caller.created(ErrorCode.TOPIC_EXISTS, create(topic, partitions, settings, memoryBytes));
    }

    /**
     * Adds partitions until the topic has this many; its groups rebalance. A key can then belong to another partition, so
     * its later events can be consumed before its earlier ones. Fails with INVALID_ARGUMENT if the topic has more.
     */
    public CompletionStage<Void> growTo(String topic, int partitions) {
        return caller.call(ClientRoomCommands.TOPIC_ALTER, topicArguments(topic, partitions), ClientRoomCommands.DONE);
    }

    /** Changes the retention or the compaction of all partitions, also for their existing events. */
    public CompletionStage<Void> configure(String topic, RoomSettings settings) {
        return caller.call(
                ClientRoomCommands.TOPIC_ALTER, settings.addTo(topicArguments(topic)), ClientRoomCommands.DONE);
    }

    /**
     * Changes the settings of all partitions, including their history on disk.
     *
     * @param memoryBytes the size of the newest events that each partition keeps in memory
     */
    public CompletionStage<Void> configure(String topic, RoomSettings settings, long memoryBytes) {
        return caller.call(
                ClientRoomCommands.TOPIC_ALTER,
                settings.addTo(topicArguments(topic), memoryBytes),
                ClientRoomCommands.DONE);
    }

    /** Removes a topic with its events and the groups that read it. Fails with TOPIC_NOT_FOUND if it does not exist. */
    public CompletionStage<Void> delete(String topic) {
        return caller.call(ClientRoomCommands.TOPIC_DELETE, topicArguments(topic), ClientRoomCommands.DONE);
    }

    /** The names of all topics, up to the server's limit for one answer. */
    public CompletionStage<List<String>> list() {
        return caller.call(
                ClientRoomCommands.TOPIC_LIST,
                Arguments.none(),
                payload -> RoomResponseDecoder.list(payload.tree().get("topics"), Value::text));
    }

    public CompletionStage<TopicInfo> info(String topic) {
        return caller.call(
                ClientRoomCommands.TOPIC_STATS, topicArguments(topic), payload -> TopicInfo.read(payload.tree()));
    }

    /** Publishes an event to the partition of its key. Events without a key are spread over the partitions. */
    public CompletionStage<PublishedToTopic> publish(String topic, NewEvent<T> event) {
        return caller.call(
                ClientRoomCommands.TOPIC_PUBLISH,
                event.addTo(topicArguments(topic), codec),
                payload -> PublishedToTopic.read(topic, payload.tree()));
    }

    /** Publishes an event to this partition. */
    public CompletionStage<PublishedToTopic> publish(String topic, int partition, NewEvent<T> event) {
        return caller.call(
                ClientRoomCommands.TOPIC_PUBLISH,
                event.addTo(
                        topicArguments(topic)
                                .integer("partition_id", RoomArgumentChecks.notNegative("partition", partition)),
                        codec),
                payload -> PublishedToTopic.read(topic, payload.tree()));
    }

    /** Publishes several events, all or none. */
    public CompletionStage<List<PublishedToTopic>> publishAll(String topic, List<NewEvent<T>> newEvents) {
        if (newEvents.isEmpty()) {
            throw new IllegalArgumentException("the list of events is empty");
        }
        List<Arguments> encoded = newEvents.stream()
                .map(each -> each.addTo(Arguments.none(), codec))
                .toList();
        return caller.call(
                ClientRoomCommands.TOPIC_PUBLISH,
                topicArguments(topic).objects("events", encoded),
                payload -> RoomResponseDecoder.list(
                        payload.tree().get("results"), each -> PublishedToTopic.read(topic, each)));
    }

    /** Reads a page of a partition's events. */
    public CompletionStage<EventPage<T>> read(String topic, int partition, ReadOptions options) {
        return rooms.read(room(topic, partition), options);
    }

    /** Publishes each event of a partition once and in order, and resumes after a lost connection. */
    public Flow.Publisher<RoomItem<T>> follow(String topic, int partition, From from) {
        return rooms.follow(room(topic, partition), from);
    }

    /** The room that contains the partition's events. */
    public static String room(String topic, int partition) {
        return RoomArgumentChecks.requireNonEmpty("topic", topic) + "/"
                + RoomArgumentChecks.notNegative("partition", partition);
    }

    private static Arguments topicArguments(String topic, int partitions) {
        return topicArguments(topic).integer("num_partitions", RoomArgumentChecks.positive("partitions", partitions));
    }

    private static Arguments topicArguments(String topic) {
        return Arguments.none().text("topic", RoomArgumentChecks.requireNonEmpty("topic", topic));
    }
}
