package io.synap.bench.broker;

import io.synap.bench.load.BenchRespClient;
import java.io.IOException;

/**
 * Clients for streams of {@link EventSequence}. Each publisher appends the sequence from its start. A consumer reads a stream of one
 * publisher once, and fails at an event that is not the next one. Thread-safe, no state.
 */
public final class EventSequenceClients {
    /** A topic with one partition. It has no consumer. */
    public static final BrokerBenchClient KAFKA = new Kafka();

    /** A stream with file storage. The consumer is an ordered one, to which the server pushes the messages. */
    public static final BrokerBenchClient JETSTREAM = new JetStream();

    private EventSequenceClients() {}

    /** A room that keeps all events, and so many bytes of them in memory. */
    public static BrokerBenchClient sealedRoom(long memoryBytes) {
        return new Room("MEMORYBYTES", memoryBytes);
    }

    /** A room without history, whose retention keeps so many bytes. */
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
            BenchRespClient link = new BenchRespClient(port);
            EventSequence events = new EventSequence();
            return BenchPublisher.over(link, count -> {
                for (int i = 0; i < count; i++) {
                    RespStreamBenchClient.append(link.request(), room, events.next());
                }
                link.send();
                for (int i = 0; i < count; i++) {
                    link.skip();
                }
            });
        }

        @Override
        public BenchConsumer taker(int port, String room, int batch) throws IOException {
            return new RespStreamBenchClient.RangeReader(
                    new BenchRespClient(port), room, batch, new EventSequence()::require);
        }

        @Override
        public long held(int port, String room) throws IOException {
            return BenchRespClient.ask(port, "XLEN", room);
        }
    }

    private static final class Kafka implements BrokerBenchClient {
        private final KafkaBenchClient plain = new KafkaBenchClient();

        @Override
        public void create(int port, String topic) throws IOException {
            plain.create(port, topic);
        }

        @Override
        public BenchPublisher publisher(int port, String topic) throws IOException {
            KafkaConnection link = new KafkaConnection(port, topic);
            EventSequence events = new EventSequence();
            return BenchPublisher.over(link, count -> link.produce(count, events::next));
        }

        @Override
        public BenchConsumer taker(int port, String topic, int batch) {
            throw new UnsupportedOperationException("no row reads this sequence from Kafka");
        }

        @Override
        public long held(int port, String topic) throws IOException {
            return plain.held(port, topic);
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
        public BenchConsumer taker(int port, String name, int batch) throws IOException, InterruptedException {
            return JetStreamClient.orderedConsumer(port, name, batch, new EventSequence()::require);
        }

        @Override
        public long held(int port, String name) throws IOException, InterruptedException {
            return JetStreamClient.STREAM.held(port, name);
        }
    }
}
