package io.synap.analysis.classify;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ClassCacheTest {
    @Test
    void aHundredThousandPatternsAreClassifiedAboutOnce() {
        ClassCache cache = new ClassCache();
        AtomicInteger classified = new AtomicInteger();

        for (int round = 0; round < 2; round++) {
            assertThat(IntStream.range(0, 100_000).allMatch(i -> {
                        Classification own = new Classification(
                                List.of(Category.values()).get(i % 5),
                                List.of(Severity.values()).get(i / 5 % 5),
                                i % 101 / 100.0,
                                List.of());
                        return own.equals(cache.get(ClassCache.hash(0, "pattern " + i), () -> {
                            classified.incrementAndGet();
                            return own;
                        }));
                    }))
                    .isTrue();
        }

        assertThat(classified.get()).isBetween(100_000, 101_000);
    }
}
