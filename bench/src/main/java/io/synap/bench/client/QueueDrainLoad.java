package io.synap.bench.client;

import io.synap.bench.system.CpuStopwatch;
import io.synap.bench.system.MeasurementException;
import io.synap.bench.system.OperationCost;
import io.synap.bench.system.ServerCpuClock;
import io.synap.client.SynapClient;
import io.synap.client.codec.Codec;
import io.synap.client.queue.Delivery;
import io.synap.client.work.Worker;
import java.io.IOException;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** One worker that empties a queue; each message must be processed once. Confined to the measuring thread. */
public final class QueueDrainLoad {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration BATCH_LINGER = Duration.ofMillis(5);

    /** The worker's options. */
    public record Plan(int httpPort, String queue, int concurrency, int prefetch, int batch) {}

    private final Plan plan;
    private final int messages;
    private final CountDownLatch remaining;
    // Guarded by itself.
    private final BitSet processedIds = new BitSet();

    public QueueDrainLoad(Plan plan, int messages) {
        this.plan = plan;
        this.messages = messages;
        this.remaining = new CountDownLatch(messages);
    }

    /** Runs the worker until its last ack is answered; may be called once. */
    public OperationCost run(ServerCpuClock cpu) throws IOException, InterruptedException {
        try (SynapClient client = SynapClient.connect("127.0.0.1:" + plan.httpPort())) {
            CpuStopwatch watch = new CpuStopwatch(cpu);
            try (Worker worker = client.queues(Codec.bytes())
                    .worker(plan.queue())
                    .concurrency(plan.concurrency())
                    .prefetch(plan.prefetch())
                    .handleBatch(plan.batch(), BATCH_LINGER, this::handle)) {
                if (!remaining.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                    throw new MeasurementException("%d of %d messages were not processed: %s"
                            .formatted(remaining.getCount(), messages, worker.figures()));
                }
            }
            return watch.costPerOperation(messages);
        }
    }

    private void handle(List<Delivery<byte[]>> deliveries) {
        synchronized (processedIds) {
            for (Delivery<byte[]> each : deliveries) {
                int id = Math.toIntExact(each.messageId());
                if (processedIds.get(id) || each.payload().length == 0) {
                    throw new IllegalStateException("message " + id + " was received twice, or is empty");
                }
                processedIds.set(id);
                remaining.countDown();
            }
        }
    }
}
