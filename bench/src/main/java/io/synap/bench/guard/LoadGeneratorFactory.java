package io.synap.bench.guard;

import io.synap.bench.broker.BenchConsumer;
import io.synap.bench.broker.BenchPublisher;
import io.synap.bench.broker.BrokerBenchClient;
import io.synap.bench.broker.BrokerDestination;
import io.synap.bench.broker.ConnectionPool;
import io.synap.bench.broker.RespStreamBenchClient;
import io.synap.bench.client.ClientBenchDriver;
import io.synap.bench.client.PipelinedCallLoad;
import io.synap.bench.client.SynapBenchDriver;
import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.ClosedLoopGenerator;
import io.synap.bench.load.LoadProtocol;
import io.synap.bench.load.LoadRequestEncoder;
import io.synap.bench.load.PipelinedLoadConnection;
import io.synap.bench.pubsub.LockstepPubSubLoad;
import io.synap.bench.pubsub.PubSubBenchProtocol;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Creates the load generator of each workload of the performance regression check. A generator runs in slices, each a
 * fixed number of operations. Most generators await the replies to a batch before sending the next. Otherwise a slower
 * server would read larger batches, and the saved system calls would mask its slowdown. Thread-safe, no state.
 */
final class LoadGeneratorFactory {
    private static final String RESOURCE_NAME = "guard";
    private static final int BATCH = 64;
    private static final int KEYS = 10_000;
    private static final int KEY_BATCHES_PER_SLICE = 80;
    private static final int MESSAGE_BATCHES_PER_SLICE = 30;
    private static final int SUBSCRIBERS = 4;
    private static final int HTTP_CONNECTIONS = 8;
    private static final int HTTP_ROUNDS = 20;
    private static final int HTTP_ROUNDS_PER_PUT = 5;
    private static final int CALL_BATCHES_PER_SLICE = 16;
    private static final int WRITERS = 8;
    private static final int WRITES_PER_SLICE = 80;
    private static final Duration CONSUME_TIMEOUT = Duration.ofSeconds(30);

    private LoadGeneratorFactory() {}

    /** One connection sends the same sequence of SET and GET to every server. */
    static FixedWorkLoadGenerator.Opener keys(int setPercent) {
        return server -> {
            // Preloads the keys, so that every GET is a hit.
            ClosedLoopGenerator.load(server.port(), 0, KEYS, 1);
            PipelinedLoadConnection connection = new PipelinedLoadConnection(server.port(), LoadProtocol.KEYS);
            SplittableRandom random = new SplittableRandom(0);
            FixedWorkLoadGenerator.Slice slice = () -> {
                for (int batch = 0; batch < KEY_BATCHES_PER_SLICE; batch++) {
                    for (int i = 0; i < BATCH; i++) {
                        boolean write = random.nextInt(100) < setPercent;
                        connection.request(random.nextInt(KEYS), write);
                    }
                    connection.flush();
                }
                return KEY_BATCHES_PER_SLICE * BATCH;
            };
            return FixedWorkLoadGenerator.of(slice, connection);
        };
    }

    /** Returns the queue workload. One operation publishes, receives and acknowledges a message. */
    static FixedWorkLoadGenerator.Opener queue(BrokerBenchClient client) {
        return server -> messages(client, server.port(), RESOURCE_NAME + "-queue");
    }

    /** Opens the stream workload. One operation appends, reads and trims an event. */
    static FixedWorkLoadGenerator stream(BenchServer server) throws IOException, InterruptedException {
        String room = RESOURCE_NAME + "-room";
        FixedWorkLoadGenerator events = messages(new RespStreamBenchClient(), server.port(), room);
        BenchRespClient control = server.connect();
        FixedWorkLoadGenerator.Slice slice = () -> {
            long count = events.slice().run();
            var _ = control.number("XTRIM", room, "MAXLEN", "0");
            return count;
        };
        return FixedWorkLoadGenerator.of(slice, events, control);
    }

    private static FixedWorkLoadGenerator messages(BrokerBenchClient client, int port, String name)
            throws IOException, InterruptedException {
        client.create(port, name);
        BenchPublisher publisher = client.publisher(port, name);
        BenchConsumer benchConsumer = client.consumer(port, name, BATCH);
        FixedWorkLoadGenerator.Slice slice = () -> {
            long deadline = System.nanoTime() + CONSUME_TIMEOUT.toNanos();
            for (int i = 0; i < MESSAGE_BATCHES_PER_SLICE; i++) {
                publisher.publish(BATCH);
                for (int taken = benchConsumer.take(); taken < BATCH; taken += benchConsumer.take()) {
                    if (System.nanoTime() - deadline > 0) {
                        throw new MeasurementException("published messages did not arrive");
                    }
                }
            }
            return MESSAGE_BATCHES_PER_SLICE * BATCH;
        };
        return FixedWorkLoadGenerator.of(slice, publisher, benchConsumer);
    }

    /** Returns the pub/sub workload. One operation is the delivery of a message to one subscriber. */
    static FixedWorkLoadGenerator.Opener fanout(PubSubBenchProtocol benchProtocol) {
        return server -> {
            LockstepPubSubLoad fanout = new LockstepPubSubLoad(benchProtocol, server.port(), SUBSCRIBERS, BATCH);
            return FixedWorkLoadGenerator.of(() -> fanout.publish(MESSAGE_BATCHES_PER_SLICE), fanout::close);
        };
    }

    static FixedWorkLoadGenerator http(BenchServer server) throws IOException {
        String path = "/api/v1/kv/" + RESOURCE_NAME;
        byte[] put = LoadRequestEncoder.httpRequest(
                "PUT", path, "application/json", "{\"value\":\"" + "v".repeat(BATCH) + "\"}");
        byte[] get = BenchRespClient.ascii("GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n");
        List<PipelinedLoadConnection> connections = new ArrayList<>();
        for (int i = 0; i < HTTP_CONNECTIONS; i++) {
            connections.add(new PipelinedLoadConnection(server.httpPort(), LoadProtocol.HTTP));
        }
        FixedWorkLoadGenerator.Slice slice = () -> {
            for (int round = 0; round < HTTP_ROUNDS; round++) {
                for (PipelinedLoadConnection connection : connections) {
                    connection.send(round % HTTP_ROUNDS_PER_PUT == 0 ? put : get);
                }
                for (PipelinedLoadConnection connection : connections) {
                    connection.flush();
                }
            }
            return HTTP_ROUNDS * HTTP_CONNECTIONS;
        };
        return new FixedWorkLoadGenerator(slice, List.copyOf(connections));
    }

    /** SET and GET with the Java client. */
    static FixedWorkLoadGenerator webSocket(BenchServer server) {
        ClientBenchDriver driver = new SynapBenchDriver(server.httpPort());
        int calls = CALL_BATCHES_PER_SLICE * BATCH / 2;
        PipelinedCallLoad sets =
                new PipelinedCallLoad(new PipelinedCallLoad.Plan(/* writes= */ true, calls, BATCH), driver);
        PipelinedCallLoad gets =
                new PipelinedCallLoad(new PipelinedCallLoad.Plan(/* writes= */ false, calls, BATCH), driver);
        FixedWorkLoadGenerator.Slice slice = () -> {
            // The constant supplier disables the load's own metering, because the caller measures the slice.
            var _ = sets.run(calls, () -> 0);
            var _ = gets.run(calls, () -> 0);
            return 2L * calls;
        };
        return FixedWorkLoadGenerator.of(slice, driver::close);
    }

    /**
     * Returns the concurrent write workload: several connections set keys, each with one request in flight. It reuses
     * the broker interface, so "publishing" a message sets a key, and there are no consumers.
     */
    static FixedWorkLoadGenerator.Opener writes(BrokerBenchClient client) {
        return server -> {
            ConnectionPool connectionPool =
                    new BrokerDestination(client, server.port(), RESOURCE_NAME).connect(WRITERS, 0, 1);
            FixedWorkLoadGenerator.Slice slice = () -> {
                var _ = connectionPool.publish(WRITES_PER_SLICE);
                return WRITES_PER_SLICE;
            };
            return FixedWorkLoadGenerator.of(slice, connectionPool::close);
        };
    }
}
