package io.synap.bench.pubsub;

import io.synap.bench.system.CpuTimeSample;
import io.synap.bench.system.MeasurementException;
import io.synap.bench.system.ServerCpuClock;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * One publisher and several subscribers, each with a connection, as fast as the server allows. The publisher and the
 * subscribers have one thread each. Every delivery is compared and counted; a missing, repeated or different one fails
 * the run. Confined to the measuring thread.
 */
public final class FanoutLoadGenerator {
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration POLL = Duration.ofMillis(2);

    /**
     * The load to generate.
     *
     * @param subscribers the number of connections; each creates all subscriptions of the subject
     * @param pipeline how many messages are sent and answered together
     * @param aheadBytesMax how many bytes may be in transit to the slowest subscriber; servers disconnect one that is
     * too far behind
     */
    public record Plan(
            PubSubTopology subject,
            int subscribers,
            int pipeline,
            long aheadBytesMax,
            Duration warmUp,
            Duration measured) {}

    /**
     * The results.
     *
     * @param perSecond deliveries per second
     * @param serverMicros CPU time of the server per delivery
     * @param generatorMicros CPU time of this process per delivery
     * @param deliveries the number of deliveries in the whole run, warm-up included
     */
    public record Outcome(double perSecond, double serverMicros, double generatorMicros, long deliveries) {}

    private interface Work {
        void run() throws IOException;
    }

    private final Plan plan;
    private final PubSubDialect dialect;
    private final int port;
    private final ServerCpuClock cpu;
    private final CompletableFuture<Void> failure = new CompletableFuture<>();

    public FanoutLoadGenerator(Plan plan, PubSubDialect dialect, int port, ServerCpuClock cpu) {
        this.plan = plan;
        this.dialect = dialect;
        this.port = port;
        this.cpu = cpu;
    }

    /** Runs the load; may be called once. */
    public Outcome run() throws IOException, InterruptedException {
        EncodedPubSubTraffic wire =
                new EncodedPubSubTraffic(dialect, plan.subject(), plan.pipeline(), plan.subscribers());
        try (ExecutorService threads = Executors.newFixedThreadPool(2);
                FanoutSubscribers receivers = new FanoutSubscribers(wire)) {
            for (int i = 0; i < plan.subscribers(); i++) {
                receivers.add(port);
            }
            try (FanoutPublisher sender = new FanoutPublisher(port, wire, plan.aheadBytesMax() / wire.pushBytes())) {
                CompletableFuture<Void> receiving = work(threads, receivers::run);
                CompletableFuture<Void> sending = work(threads, () -> sender.run(receivers::slowest));
                return measured(sender, sending, receivers, receiving);
            }
        }
    }

    private Outcome measured(
            FanoutPublisher sender,
            CompletableFuture<Void> sending,
            FanoutSubscribers receivers,
            CompletableFuture<Void> receiving)
            throws IOException, InterruptedException {
        pass(plan.warmUp());
        long receivedBefore = receivers.received();
        CpuTimeSample before = CpuTimeSample.now(cpu);
        pass(plan.measured());
        long received = receivers.received() - receivedBefore;
        CpuTimeSample usage = CpuTimeSample.now(cpu).since(before);
        sender.stop();
        join(sending);
        drain(sender, receivers);
        receivers.end();
        join(receiving);
        requireExact(sender, receivers);
        if (received == 0) {
            throw new MeasurementException("no message was delivered during the measurement");
        }
        return new Outcome(
                usage.perSecond(received),
                usage.serverMicrosEach(received),
                usage.generatorMicrosEach(received),
                receivers.received());
    }

    private CompletableFuture<Void> work(ExecutorService threads, Work work) {
        return CompletableFuture.runAsync(
                () -> {
                    try {
                        work.run();
                    } catch (IOException | RuntimeException e) {
                        failure.completeExceptionally(e);
                        throw new MeasurementException("a connection failed", e);
                    }
                },
                threads);
    }

    /** Waits this long, or throws the first exception of a thread. */
    private void pass(Duration time) throws IOException, InterruptedException {
        try {
            failure.get(time.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException nothingFailed) {
            return;
        } catch (ExecutionException e) {
            throw failed(e);
        }
    }

    private static IOException failed(ExecutionException e) throws IOException {
        switch (e.getCause()) {
            case IOException io -> throw io;
            case UncheckedIOException io -> throw io.getCause();
            case MeasurementException unreal -> throw unreal;
            case null, default -> throw new MeasurementException("the load failed: " + e.getCause(), e);
        }
    }

    private void join(CompletableFuture<Void> work) throws IOException, InterruptedException {
        try {
            CompletableFuture.anyOf(work, failure).get(DRAIN_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            throw new MeasurementException("the server did not answer within " + DRAIN_TIMEOUT.toSeconds() + " s", e);
        } catch (ExecutionException e) {
            throw failed(e);
        }
    }

    private void drain(FanoutPublisher sender, FanoutSubscribers receivers) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + DRAIN_TIMEOUT.toNanos();
        while (receivers.slowest() < sender.sent() && System.nanoTime() - deadline < 0) {
            pass(POLL);
        }
        requireExact(sender, receivers);
    }

    private void requireExact(FanoutPublisher sender, FanoutSubscribers receivers) {
        long expected = sender.sent() * plan.subscribers();
        if (receivers.received() != expected) {
            throw new MeasurementException(
                    "%d deliveries were expected, but %d arrived".formatted(expected, receivers.received()));
        }
    }
}
