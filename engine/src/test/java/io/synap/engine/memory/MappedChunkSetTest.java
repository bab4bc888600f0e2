package io.synap.engine.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, unit = TimeUnit.SECONDS)
class MappedChunkSetTest {
    private static final long BASE = 0x7f12_3440_0000L;

    private final MappedChunkSet set = new MappedChunkSet();

    @Test
    void containsIsTrueOnlyForAddressesInsideAnAddedMemoryChunk() {
        set.add(BASE);
        assertThat(set.contains(BASE)).isTrue();
        assertThat(set.contains(BASE + PagePoolChunk.BYTES - 1)).isTrue();
        for (long bit = PagePoolChunk.BYTES; bit != 0; bit <<= 1) {
            assertThat(set.contains(BASE ^ bit)).as("bit %x", bit).isFalse();
        }
    }

    @Test
    void removingAMemoryChunkBlocksUntilActiveReadersFinish() throws InterruptedException {
        for (int reader = 0; reader < 70; reader++) {
            set.add(BASE);
            int stripe = set.newStripe();
            set.enter(stripe);
            Thread remover = Thread.ofPlatform().start(() -> set.remove(BASE));
            while (remover.isAlive() && remover.getState() != Thread.State.TIMED_WAITING) {
                var _ = remover.join(Duration.ofMillis(1));
            }
            assertThat(remover.isAlive()).isTrue();
            assertThat(set.contains(BASE)).isFalse();
            set.exit(stripe);
            remover.join();
        }
    }
}
