package io.synap.bench.pubsub;

import io.synap.bench.load.LoadThreads;
import io.synap.bench.system.CpuStopwatch;
import io.synap.bench.system.MeasurementException;
import io.synap.bench.system.OperationCost;
import io.synap.bench.system.ServerCpuClock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Generates pub/sub fan-out load at the maximum rate, with one publisher and several subscribers on separate
 * connections. One thread publishes, and one serves all subscribers. A missing, duplicate or corrupt delivery fails the
 * run. Confined to the measuring thread.
 */
public final class FanoutLoadGenerator {
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(30);
    private static final int READ_BYTES = 1 << 12;
    private static final long BACKPRESSURE_PAUSE_NANOS = TimeUnit.MICROSECONDS.toNanos(20);

    /**
     * The load to generate.
     *
     * @param benchTopology the channels and subscriptions
     * @param subscribers the number of connections; each creates all subscriptions of the topology
     * @param pipeline the number of messages per batch
     * @param aheadBytesMax how many bytes may be in transit to the slowest subscriber; servers disconnect one that
     *     is too far behind
     */
    public record Plan(
            PubSubBenchTopology benchTopology,
            int subscribers,
            int pipeline,
            long aheadBytesMax,
            Duration warmUp,
            Duration measured) {}

    /**
     * The results.
     *
     * @param cost per delivery
     * @param deliveries the number of deliveries in the whole run, warm-up included
     */
    public record Outcome(OperationCost cost, long deliveries) {}

    private final Plan plan;
    private final PubSubBenchProtocol benchProtocol;
    private final int port;
    private final ServerCpuClock cpu;

    // The number of messages that the server has acknowledged. Written by the publisher's thread.
    private final AtomicLong sent = new AtomicLong();
    private volatile boolean stopped;

    public FanoutLoadGenerator(Plan plan, PubSubBenchProtocol benchProtocol, int port, ServerCpuClock cpu) {
        this.plan = plan;
        this.benchProtocol = benchProtocol;
        this.port = port;
        this.cpu = cpu;
    }

    /** Runs the load; may be called once. */
    public Outcome run() throws IOException, InterruptedException {
        PubSubBenchTraffic benchTraffic =
                new PubSubBenchTraffic(benchProtocol, plan.benchTopology(), plan.pipeline(), plan.subscribers());
        try (LoadThreads threads = new LoadThreads(2);
                FanoutLoadSubscribers loadSubscribers = new FanoutLoadSubscribers(benchTraffic)) {
            for (int i = 0; i < plan.subscribers(); i++) {
                loadSubscribers.add(port);
            }
            try (PubSubConnection publisher = PubSubConnection.publisher(port, benchTraffic)) {
                return measure(threads, () -> publish(publisher, benchTraffic, loadSubscribers), loadSubscribers);
            } finally {
                stopped = true;
            }
        }
    }

    private Outcome measure(LoadThreads threads, LoadThreads.Task publisher, FanoutLoadSubscribers loadSubscribers)
            throws IOException, InterruptedException {
        Future<?> receiving = threads.start(loadSubscribers::run);
        Future<?> sending = threads.start(publisher);
        threads.runFor(plan.warmUp());
        long receivedBefore = loadSubscribers.received();
        CpuStopwatch watch = new CpuStopwatch(cpu);
        threads.runFor(plan.measured());
        long received = loadSubscribers.received() - receivedBefore;
        OperationCost cost = watch.costPerOperation(received);

        stopped = true;
        threads.join(List.of(sending), DRAIN_TIMEOUT);
        var _ = threads.await(() -> loadSubscribers.minReceived() >= sent.get(), DRAIN_TIMEOUT);
        requireExactDeliveryCount(loadSubscribers);
        // The count is checked again after the subscribers finish, to detect late duplicates.
        loadSubscribers.end();
        threads.join(List.of(receiving), DRAIN_TIMEOUT);
        requireExactDeliveryCount(loadSubscribers);
        if (received == 0) {
            throw new MeasurementException("no message was delivered during the measurement");
        }
        return new Outcome(cost, loadSubscribers.received());
    }

    /** Publishes one batch at a time and reads its replies. Pauses while the slowest subscriber lags too far. */
    private void publish(
            PubSubConnection publisher, PubSubBenchTraffic benchTraffic, FanoutLoadSubscribers loadSubscribers)
            throws IOException {
        byte[] encodedBatches = benchTraffic.requests();
        ByteBuffer requests = ByteBuffer.allocateDirect(encodedBatches.length).put(encodedBatches);
        ByteBuffer in = ByteBuffer.allocateDirect(READ_BYTES);
        int batchBytes = encodedBatches.length / benchTraffic.batches();
        long lagMessagesMax = plan.aheadBytesMax() / benchTraffic.pushBytes();
        long batches = 0;
        while (!stopped) {
            if (sent.getPlain() + plan.pipeline() - loadSubscribers.minReceived() > lagMessagesMax) {
                LockSupport.parkNanos(BACKPRESSURE_PAUSE_NANOS);
                continue;
            }
            // The buffer's limit marks the end of the previous batch. After the last batch, the first one is sent
            // again.
            int from = requests.limit() == requests.capacity() ? 0 : requests.limit();
            publisher.send(requests.limit(from + batchBytes).position(from));
            batches++;
            // Waits for the replies to all batches sent so far.
            publisher.awaitItems(batches, in);
            sent.setRelease(batches * plan.pipeline());
        }
    }

    private void requireExactDeliveryCount(FanoutLoadSubscribers loadSubscribers) {
        long expected = sent.get() * plan.subscribers();
        if (loadSubscribers.received() != expected) {
            throw new MeasurementException(
                    "%d deliveries were expected, but %d arrived".formatted(expected, loadSubscribers.received()));
        }
    }
}
