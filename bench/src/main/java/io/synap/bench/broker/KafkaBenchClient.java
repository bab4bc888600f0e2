package io.synap.bench.broker;

import java.io.IOException;

/**
 * Uses Kafka as an event stream. The topic has one partition, because a room is totally ordered. Each publish call
 * sends one record batch with {@code acks=all}. Readers use no consumer group. Thread-safe, no state.
 */
public final class KafkaBenchClient implements BrokerBenchClient {
    @Override
    public void create(int port, String room) throws IOException {
        try (KafkaConnection connection = new KafkaConnection(port, room)) {
            connection.create();
        }
    }

    @Override
    public BenchPublisher publisher(int port, String room) throws IOException {
        KafkaConnection connection = new KafkaConnection(port, room);
        return BenchPublisher.over(connection, connection::produce);
    }

    @Override
    public BenchConsumer consumer(int port, String room, int batch) throws IOException {
        KafkaConnection connection = new KafkaConnection(port, room);
        return BenchConsumer.over(connection, () -> connection.fetch(batch));
    }

    @Override
    public long messageCount(int port, String room) throws IOException {
        try (KafkaConnection connection = new KafkaConnection(port, room)) {
            return connection.endOffset();
        }
    }
}
