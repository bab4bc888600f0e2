package io.synap.bench.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class BrokerLoadGeneratorTest {
    private static final int BATCH = 4;
    private static final Duration WINDOW = Duration.ofMillis(50);

    /** A simulated queue that only counts messages. */
    private static final class Counter {
        final AtomicLong held = new AtomicLong();
        final AtomicLong highest = new AtomicLong();
        final AtomicLong open = new AtomicLong();
        final AtomicLong batches = new AtomicLong();

        /** Read at both ends of the measurement, which thus contains more messages than can be in transit. */
        long cpuAfterProgress() {
            long enough = batches.get() + 100;
            await().atMost(Duration.ofMinutes(1))
                    .pollInterval(Duration.ofMillis(5))
                    .until(() -> batches.get() >= enough);
            return 0;
        }

        BenchPublisher publisher() {
            open.incrementAndGet();
            return new BenchPublisher() {
                @Override
                public void publish(int count) {
                    highest.accumulateAndGet(held.addAndGet(count), Math::max);
                    batches.incrementAndGet();
                }

                @Override
                public void close() {
                    open.decrementAndGet();
                }
            };
        }

        BenchConsumer benchConsumer() {
            open.incrementAndGet();
            return new BenchConsumer() {
                @Override
                public int take() {
                    if (held.get() < BATCH) {
                        Thread.onSpinWait();
                        return 0;
                    }
                    held.addAndGet(-BATCH);
                    return BATCH;
                }

                @Override
                public void close() {
                    open.decrementAndGet();
                }
            };
        }
    }

    @Test
    void allPublishedMessagesAreConsumedAndBacklogIsBounded() throws IOException, InterruptedException {
        Counter queue = new Counter();
        BrokerLoadGenerator.Plan plan = new BrokerLoadGenerator.Plan(2, 1, BATCH, 64, Duration.ZERO, WINDOW);
        BrokerLoadGenerator.Outcome outcome =
                new BrokerLoadGenerator(plan, queue::publisher, queue::benchConsumer, queue::cpuAfterProgress).run();

        assertThat(outcome.published()).isPositive().isEqualTo(outcome.consumed());
        assertThat(outcome.cost().perSecond()).isPositive();
        assertThat(outcome.confirmNanos().getTotalCount()).isPositive();
        assertThat(queue.held).hasValue(0);
        // Each publisher may have checked the limit just before the other one published, and the count is updated after
        // taking.
        assertThat(queue.highest.get()).isLessThanOrEqualTo(64 + 2 * BATCH);
        assertThat(queue.open).hasValue(0);
    }

    @Test
    void publishOnlyRunCountsConfirmedMessages() throws IOException, InterruptedException {
        Counter queue = new Counter();
        BrokerLoadGenerator.Plan plan = new BrokerLoadGenerator.Plan(2, 0, BATCH, 1, Duration.ZERO, WINDOW);
        BrokerLoadGenerator.Outcome outcome =
                new BrokerLoadGenerator(plan, queue::publisher, queue::benchConsumer, queue::cpuAfterProgress).run();

        assertThat(outcome.consumed()).isZero();
        assertThat(outcome.published()).isEqualTo(queue.held.get());
        assertThat(outcome.cost().perSecond()).isPositive();
    }

    @Test
    void connectionFailureFailsTheRunAndClosesAllConnections() {
        Counter queue = new Counter();
        BrokerLoadGenerator.Plan plan =
                new BrokerLoadGenerator.Plan(2, 1, BATCH, 64, Duration.ZERO, Duration.ofMinutes(5));
        BenchConnectionFactory<BenchConsumer> failing = () -> {
            BenchConsumer benchConsumer = queue.benchConsumer();
            return new BenchConsumer() {
                @Override
                public int take() throws IOException {
                    throw new IOException("connection reset");
                }

                @Override
                public void close() throws IOException {
                    benchConsumer.close();
                }
            };
        };

        assertThatThrownBy(() -> new BrokerLoadGenerator(plan, queue::publisher, failing, () -> 0).run())
                .isInstanceOf(IOException.class)
                .hasMessage("connection reset");
        assertThat(queue.open).hasValue(0);
    }

    @Test
    void benchmarkRunFailsIfNoMessageWasTransferred() {
        BrokerLoadGenerator.Plan plan = new BrokerLoadGenerator.Plan(0, 1, BATCH, 64, Duration.ZERO, WINDOW);
        Counter queue = new Counter();

        assertThatThrownBy(() -> new BrokerLoadGenerator(plan, queue::publisher, queue::benchConsumer, () -> 0).run())
                .isInstanceOf(MeasurementException.class);
    }
}
