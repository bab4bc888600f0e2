package io.synap.logs.analysis.classify;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ClassificationCacheTest {
    @Test
    void secondLookupOf100000PatternsAlmostAlwaysHitsTheCache() {
        ClassificationCache cache = new ClassificationCache();
        AtomicInteger classified = new AtomicInteger();

        for (int round = 0; round < 2; round++) {
            assertThat(IntStream.range(0, 100_000).allMatch(i -> {
                        PatternClassification own = new PatternClassification(
                                List.of(LogErrorCategory.values()).get(i % 5),
                                List.of(LogErrorSeverity.values()).get(i / 5 % 5),
                                i % 101 / 100.0,
                                List.of());
                        return own.equals(cache.get(ClassificationCache.hash(0, "pattern " + i), () -> {
                            classified.incrementAndGet();
                            return own;
                        }));
                    }))
                    .isTrue();
        }

        assertThat(classified.get()).isBetween(100_000, 101_000);
    }
}
