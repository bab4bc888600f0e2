package io.synap.bench.broker;

import java.io.IOException;

/**
 * Kafka as an event stream: a topic with one partition, because a room has one order. What is published together is
 * one record batch, with {@code acks=all}. Readers belong to no group. Thread-safe, no state.
 */
public final class KafkaBenchClient implements BrokerBenchClient {
    @Override
    public void create(int port, String room) throws IOException {
        try (KafkaConnection link = new KafkaConnection(port, room)) {
            link.create();
        }
    }

    @Override
    public BenchPublisher publisher(int port, String room) throws IOException {
        KafkaConnection link = new KafkaConnection(port, room);
        return BenchPublisher.over(link, link::produce);
    }

    @Override
    public BenchConsumer taker(int port, String room, int batch) throws IOException {
        KafkaConnection link = new KafkaConnection(port, room);
        return BenchConsumer.over(link, () -> link.fetch(batch));
    }

    @Override
    public long held(int port, String room) throws IOException {
        try (KafkaConnection link = new KafkaConnection(port, room)) {
            return link.end();
        }
    }
}
