package io.synap.replication.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.memory.RawMemory;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

/** The ring's backpressure and order. */
final class WalRingBufferTest {
    private static final long SEED = Long.getLong("synap.seed", 1);
    private static final int CAPACITY = 64 << 10;
    private static final int RECORD_BYTES_MAX = 256;
    private static final int APPENDERS = 4;
    private static final int RECORDS = 50_000;

    private final WalRingBuffer ring = new WalRingBuffer(CAPACITY, RECORD_BYTES_MAX, APPENDERS);

    private static int length(SplittableRandom random) {
        return 8 * random.nextInt(2, RECORD_BYTES_MAX / 8 + 1);
    }

    @Test
    void backpressureStartsWhileThereIsStillSpaceForOneRecordFromEachWriter() {
        SplittableRandom random = new SplittableRandom(SEED);
        for (int round = 0; round < 200; round++) {
            long disk = random.nextBoolean() ? Long.MAX_VALUE : random.nextInt(2048, CAPACITY);
            ring.limitToDiskSpace(disk);
            long limit = Math.min(CAPACITY, disk) - RECORD_BYTES_MAX * APPENDERS;
            while (ring.claimed() - ring.consumed() <= limit) {
                assertThat(ring.hasCapacity()).as("seed %d", SEED).isTrue();
                int length = length(random);
                ring.publish(ring.claim(length), length);
            }
            assertThat(ring.hasCapacity()).as("seed %d", SEED).isFalse();
            while (ring.consumed() < ring.claimed()) {
                ring.consume(ring.consumed() + ring.lengthWordAt(ring.consumed()));
            }
        }
    }

    @Test
    void concurrentWritersNeverOverrunTheBufferAndEachKeepsItsOrder() throws Exception {
        try (ExecutorService threads = Executors.newFixedThreadPool(APPENDERS)) {
            List<Future<?>> appenders = new ArrayList<>();
            for (int i = 0; i < APPENDERS; i++) {
                int appender = i;
                appenders.add(threads.submit(() -> append(appender)));
            }
            try {
                consume(appenders);
            } finally {
                threads.shutdownNow();
            }
        }
    }

    private void append(int appender) {
        SplittableRandom random = new SplittableRandom(SEED + appender);
        for (int number = 0; number < RECORDS && !Thread.currentThread().isInterrupted(); ) {
            if (!ring.hasCapacity()) {
                LockSupport.parkNanos(10_000);
                continue;
            }
            int length = length(random);
            long position = ring.claim(length);
            assertThat(ring.isFree(position + length)).as("seed %d", SEED).isTrue();
            RawMemory.putInt(ring.address(position) + 8, appender);
            RawMemory.putInt(ring.address(position) + 12, number++);
            ring.publish(position, length);
        }
    }

    private void consume(List<Future<?>> appenders) throws Exception {
        int[] next = new int[APPENDERS];
        for (int taken = 0; taken < APPENDERS * RECORDS; ) {
            long position = ring.consumed();
            long length = ring.lengthWordAt(position);
            if (length == 0) {
                for (Future<?> appender : appenders) {
                    if (appender.isDone()) {
                        appender.get();
                    }
                }
                LockSupport.parkNanos(10_000);
                continue;
            }
            long record = ring.address(position);
            assertThat(RawMemory.getInt(record + 12))
                    .as("seed %d", SEED)
                    .isEqualTo(next[RawMemory.getInt(record + 8)]++);
            ring.consume(position + length);
            taken++;
        }
    }
}
