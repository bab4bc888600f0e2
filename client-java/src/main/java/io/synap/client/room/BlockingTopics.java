package io.synap.client.room;

import io.synap.client.transport.Caller;
import java.util.List;

/**
 * The blocking version of {@link Topics}: each method waits for the result and returns it. Failures are thrown as
 * {@link io.synap.client.error.SynapClientException}. Immutable and thread-safe.
 */
public final class BlockingTopics<T> {
    private final Topics<T> topics;

    BlockingTopics(Topics<T> topics) {
        this.topics = topics;
    }

    /** The asynchronous version. */
    public Topics<T> async() {
        return topics;
    }

    /** See {@link Topics#create(String, int)}. */
    public void create(String topic, int partitions) {
        Caller.await(topics.create(topic, partitions));
    }

    /** See {@link Topics#create(String, int, RoomSettings)}. */
    public void create(String topic, int partitions, RoomSettings settings) {
        Caller.await(topics.create(topic, partitions, settings));
    }

    /** See {@link Topics#create(String, int, RoomSettings, long)}. */
    public void create(String topic, int partitions, RoomSettings settings, long memoryBytes) {
        Caller.await(topics.create(topic, partitions, settings, memoryBytes));
    }

    /** See {@link Topics#getOrCreate(String, int)}. */
    public boolean getOrCreate(String topic, int partitions) {
        return Caller.await(topics.getOrCreate(topic, partitions));
    }

    /** See {@link Topics#getOrCreate(String, int, RoomSettings)}. */
    public boolean getOrCreate(String topic, int partitions, RoomSettings settings) {
        return Caller.await(topics.getOrCreate(topic, partitions, settings));
    }

    /** See {@link Topics#getOrCreate(String, int, RoomSettings, long)}. */
    public boolean getOrCreate(String topic, int partitions, RoomSettings settings, long memoryBytes) {
        return Caller.await(topics.getOrCreate(topic, partitions, settings, memoryBytes));
    }

    /** See {@link Topics#growTo}. */
    public void growTo(String topic, int partitions) {
        Caller.await(topics.growTo(topic, partitions));
    }

    /** See {@link Topics#configure(String, RoomSettings)}. */
    public void configure(String topic, RoomSettings settings) {
        Caller.await(topics.configure(topic, settings));
    }

    /** See {@link Topics#configure(String, RoomSettings, long)}. */
    public void configure(String topic, RoomSettings settings, long memoryBytes) {
        Caller.await(topics.configure(topic, settings, memoryBytes));
    }

    /** See {@link Topics#delete}. */
    public void delete(String topic) {
        Caller.await(topics.delete(topic));
    }

    /** See {@link Topics#list}. */
    public List<String> list() {
        return Caller.await(topics.list());
    }

    /** See {@link Topics#info}. */
    public TopicInfo info(String topic) {
        return Caller.await(topics.info(topic));
    }

    /** See {@link Topics#publish(String, NewEvent)}. */
    public PublishedToTopic publish(String topic, NewEvent<T> event) {
        return Caller.await(topics.publish(topic, event));
    }

    /** See {@link Topics#publish(String, int, NewEvent)}. */
    public PublishedToTopic publish(String topic, int partition, NewEvent<T> event) {
        return Caller.await(topics.publish(topic, partition, event));
    }

    /** See {@link Topics#publishAll}. */
    public List<PublishedToTopic> publishAll(String topic, List<NewEvent<T>> newEvents) {
        return Caller.await(topics.publishAll(topic, newEvents));
    }

    /** See {@link Topics#read}. */
    public EventPage<T> read(String topic, int partition, ReadOptions options) {
        return Caller.await(topics.read(topic, partition, options));
    }
}
