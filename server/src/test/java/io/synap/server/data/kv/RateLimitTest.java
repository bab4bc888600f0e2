package io.synap.server.data.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.kv.RateLimit.AcquireResult;
import io.synap.server.testkit.TestSeed;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class RateLimitTest {
    private static final long MILLI = 1_000_000;

    private long now = 1_700_000_000_000L;
    private final StorageEngine engine = new StorageEngine(new EngineOptions(42, LruLfuMode.LRU, 1 << 20));
    private final DataNode node = new DataNode(
            engine,
            null,
            new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION),
            ((InstantSource) () -> Instant.ofEpochMilli(now)).withZone(ZoneOffset.UTC),
            new SplittableRandom(1));
    private final KvService kvService = new KvService(node.newAccessor());
    private final NativeByteString key = new NativeByteString().set("limiter");

    @AfterEach
    void close() {
        engine.close();
    }

    private AcquireResult take(RateLimit limit, long quantity) {
        kvService.accessor().refreshClockAndBudget();
        return kvService.tryAcquire(key, limit, quantity);
    }

    /** Times in milliseconds: now, quantity -> allowed, remaining, retry after, reset after. */
    @Test
    void throttleResultsMatchThoseOfTheRedisCellModule() {
        long start = now;
        RateLimit limit = RateLimit.of(5, 1, 1000);
        List<String> wrong = new ArrayList<>();
        for (String line : """
            0 6 -> false 5 -1 0
            0 1 -> true 4 0 1000
            0 1 -> true 3 0 2000
            0 1 -> true 2 0 3000
            0 1 -> true 1 0 4000
            0 1 -> true 0 0 5000
            0 1 -> false 0 1000 5000
            3000 1 -> true 2 0 3000
            3100 1 -> true 1 0 3900
            4000 1 -> true 1 0 4000
            8000 1 -> true 4 0 1000
            9500 1 -> true 4 0 1000
            9500 0 -> true 4 0 1000
            9500 2 -> true 2 0 3000
            9500 5 -> false 2 3000 3000
            """.lines().toList()) {
            String[] words = line.split(" ", -1);
            now = start + Long.parseLong(words[0]);
            AcquireResult taken = take(limit, Long.parseLong(words[1]));
            String result = taken.allowed() + " " + taken.remaining() + " " + millis(taken.retryAfterNanos()) + " "
                    + millis(taken.resetAfterNanos());
            if (!line.endsWith("-> " + result)) {
                wrong.add(line + ", but the result is " + result);
            }
        }
        assertThat(wrong).isEmpty();
    }

    private static long millis(long nanos) {
        return nanos < 0 ? nanos : nanos / MILLI;
    }

    /** A token bucket is an equivalent algorithm and serves as the reference model. */
    @Test
    void randomRequestsMatchATokenBucketModel() {
        SplittableRandom random = new SplittableRandom(TestSeed.get());
        for (int round = 0; round < 20; round++) {
            BigDecimal most = BigDecimal.valueOf(random.nextLong(1, 50));
            long intervalMillis = random.nextLong(1, 400);
            RateLimit limit = RateLimit.of(most.longValue(), 1, intervalMillis);
            now += 1_000_000;
            BigDecimal tokens = most;
            for (int i = 0; i < 500; i++) {
                long passed = random.nextLong(2 * intervalMillis);
                now += passed;
                BigDecimal quantity = BigDecimal.valueOf(random.nextLong(most.longValue() + 2));
                tokens = tokens.add(BigDecimal.valueOf(passed)
                                .divide(BigDecimal.valueOf(intervalMillis), 30, RoundingMode.HALF_EVEN))
                        .min(most);
                boolean enough = rounded(tokens).compareTo(quantity) >= 0;
                tokens = enough ? tokens.subtract(quantity) : tokens;
                AcquireResult taken = take(limit, quantity.longValue());
                assertThat(taken.allowed()).isEqualTo(enough);
                assertThat(taken.remaining()).isEqualTo(rounded(tokens).longValue());
            }
        }
    }

    /** Rounds away the error that repeated division accumulates. */
    private static BigDecimal rounded(BigDecimal tokens) {
        return tokens.setScale(10, RoundingMode.HALF_EVEN);
    }

    @Test
    void concurrentCallersDoNotExceedTheLimit() throws InterruptedException, ExecutionException {
        RateLimit limit = RateLimit.of(7_000, 1, 60_000);
        int allowed = 0;
        try (ExecutorService threads = Executors.newFixedThreadPool(4)) {
            List<Future<Integer>> all = new ArrayList<>();
            for (int thread = 0; thread < 4; thread++) {
                all.add(threads.submit(() -> {
                    KvService own = new KvService(node.newAccessor());
                    int count = 0;
                    for (int i = 0; i < 5_000; i++) {
                        count += own.tryAcquire(key, limit, 1).allowed() ? 1 : 0;
                    }
                    return count;
                }));
            }
            for (Future<Integer> each : all) {
                allowed += each.get();
            }
        }
        assertThat(allowed).isEqualTo(7_000);
    }

    /** Such state occurs after a limit change, or when it comes from a machine whose clock is ahead. */
    @Test
    void retryDelayFollowsTheNewRateAfterTheRateLimitIsRaised() {
        assertThat(take(RateLimit.of(1, 1, 365 * 86_400_000L), 1).allowed()).isTrue();
        AcquireResult taken = take(RateLimit.of(10, 10, 1000), 1);
        assertThat(taken.allowed()).isFalse();
        assertThat(taken.retryAfterNanos()).isEqualTo(100 * MILLI);
    }

    @Test
    void limiterKeyExpiresWhenFullyRefilled() {
        assertThat(take(RateLimit.of(3, 3, 1000), 1).allowed()).isTrue();
        now += 333;
        assertThat(exists()).isTrue();
        now += 1;
        assertThat(exists()).isFalse();
    }

    private boolean exists() {
        kvService.accessor().refreshClockAndBudget();
        try {
            return kvService.accessor().openEntryWithoutTouch(key.address(), key.length()) != 0;
        } finally {
            kvService.accessor().close();
        }
    }

    @Test
    void wrongValueTypeAndInvalidLimitsAreRejected() {
        var _ = kvService.increment(key, 5);
        assertThatThrownBy(() -> take(RateLimit.of(1, 1, 1), 1)).hasMessageContaining("wrong kind of value");
        assertThatThrownBy(() -> RateLimit.of(0, 1, 1)).hasMessageContaining("positive");
        assertThatThrownBy(() -> RateLimit.of(1, 2_000_000, 1)).hasMessageContaining("per millisecond");
        assertThatThrownBy(() -> RateLimit.of(1, 1, Long.MAX_VALUE)).hasMessageContaining("100 years");
        assertThatThrownBy(() -> RateLimit.of(Long.MAX_VALUE, 1, 1)).hasMessageContaining("100 years");
        assertThatThrownBy(() -> take(RateLimit.of(1, 1, 1), -1)).hasMessageContaining("negative");
    }
}
