package io.synap.bench.broker;

import java.io.IOException;

/**
 * Kafka as an event stream: a topic with one partition, because a room has one order. What is published together is
 * one record batch, with {@code acks=all}. Readers belong to no group. Thread-safe, no state.
 */
public final class KafkaStreamClient implements BrokerClient {
    @Override
    public void create(int port, String room) throws IOException {
        try (KafkaConnection link = new KafkaConnection(port, room)) {
            link.create();
        }
    }

    @Override
    public BrokerPublisher publisher(int port, String room) throws IOException {
        KafkaConnection link = new KafkaConnection(port, room);
        return BrokerPublisher.over(link, link::produce);
    }

    @Override
    public BrokerConsumer taker(int port, String room, int batch) throws IOException {
        KafkaConnection link = new KafkaConnection(port, room);
        return BrokerConsumer.over(link, () -> link.fetch(batch));
    }

    @Override
    public long held(int port, String room) throws IOException {
        try (KafkaConnection link = new KafkaConnection(port, room)) {
            return link.end();
        }
    }
}
