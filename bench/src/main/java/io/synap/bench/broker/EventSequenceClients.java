package io.synap.bench.broker;

import io.synap.bench.load.BenchRespClient;
import java.io.IOException;

/**
 * Clients for streams of {@link EventSequence}. Each publisher appends the sequence from its start. A consumer reads a stream of one
 * publisher once, and fails at an event that is not the next one. Thread-safe, no state.
 */
public final class EventSequenceClients {
    /** Publishes to a topic with one partition. Consuming is not supported. */
    public static final BrokerBenchClient KAFKA = new Kafka();

    /** Uses a stream with file storage and an ordered push consumer. */
    public static final BrokerBenchClient JETSTREAM = new JetStream();

    private EventSequenceClients() {}

    /** Returns a client for a room that retains all events and holds {@code memoryBytes} of them in memory. */
    public static BrokerBenchClient sealedRoom(long memoryBytes) {
        return new Room("MEMORYBYTES", memoryBytes);
    }

    /** Returns a client for a room without history, with a retention limit of {@code bytes}. */
    public static BrokerBenchClient trimmedRoom(long bytes) {
        return new Room("MAXBYTES", bytes);
    }

    private record Room(String option, long bytes) implements BrokerBenchClient {
        @Override
        public void create(int port, String room) throws IOException {
            BenchRespClient.run(port, "SCREATE", room, "MAXLEN", "0", option, Long.toString(bytes));
        }

        @Override
        public BenchPublisher publisher(int port, String room) throws IOException {
            BenchRespClient connection = new BenchRespClient(port);
            EventSequence events = new EventSequence();
            return BenchPublisher.over(connection, count -> {
                for (int i = 0; i < count; i++) {
                    RespStreamBenchClient.append(connection.request(), room, events.next());
                }
                connection.send();
                for (int i = 0; i < count; i++) {
                    connection.skipReply();
                }
            });
        }

        @Override
        public BenchConsumer consumer(int port, String room, int batch) throws IOException {
            return new RespStreamBenchClient.RangeReader(
                    new BenchRespClient(port), room, batch, new EventSequence()::verifyNext);
        }

        @Override
        public long messageCount(int port, String room) throws IOException {
            return BenchRespClient.queryLong(port, "XLEN", room);
        }
    }

    private static final class Kafka implements BrokerBenchClient {
        private final KafkaBenchClient delegate = new KafkaBenchClient();

        @Override
        public void create(int port, String topic) throws IOException {
            delegate.create(port, topic);
        }

        @Override
        public BenchPublisher publisher(int port, String topic) throws IOException {
            KafkaConnection connection = new KafkaConnection(port, topic);
            EventSequence events = new EventSequence();
            return BenchPublisher.over(connection, count -> connection.produce(count, events::next));
        }

        @Override
        public BenchConsumer consumer(int port, String topic, int batch) {
            throw new UnsupportedOperationException("no row reads this sequence from Kafka");
        }

        @Override
        public long messageCount(int port, String topic) throws IOException {
            return delegate.messageCount(port, topic);
        }
    }

    private static final class JetStream implements BrokerBenchClient {
        @Override
        public void create(int port, String name) throws IOException, InterruptedException {
            JetStreamClient.STREAM.create(port, name);
        }

        @Override
        public BenchPublisher publisher(int port, String name) throws IOException, InterruptedException {
            return JetStreamClient.publisher(port, name, new EventSequence()::next);
        }

        @Override
        public BenchConsumer consumer(int port, String name, int batch) throws IOException, InterruptedException {
            return JetStreamClient.orderedConsumer(port, name, batch, new EventSequence()::verifyNext);
        }

        @Override
        public long messageCount(int port, String name) throws IOException, InterruptedException {
            return JetStreamClient.STREAM.messageCount(port, name);
        }
    }
}
