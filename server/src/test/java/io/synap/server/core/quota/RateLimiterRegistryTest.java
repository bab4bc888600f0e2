package io.synap.server.core.quota;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.command.RateLimitClass;
import io.synap.server.core.quota.RateLimitSettings.Rate;
import org.junit.jupiter.api.Test;

final class RateLimiterRegistryTest {
    private static final Rate HOURLY = new Rate(10, 36_000, 10);
    private final RateLimiterRegistry limiters =
            new RateLimiterRegistry(new RateLimitSettings(HOURLY, 4, new Rate(1, 3600, 1)));

    @Test
    void eachRequestClassConsumesItsTokenCost() {
        ClientRateLimiter limiter = limiters.of("ann");
        assertThat(limiter.policyHeader(RateLimitClass.GENERAL)).isEqualTo("\"default\";q=10;w=36000");
        assertThat(limiter.stateHeader(RateLimitClass.GENERAL)).isEqualTo("\"default\";r=10;t=0");
        assertThat(limiter.tryAcquire(RateLimitClass.EXPENSIVE)).isTrue();
        assertThat(limiter.tryAcquire(RateLimitClass.EXPENSIVE)).isTrue();
        assertThat(limiter.tryAcquire(RateLimitClass.EXPENSIVE)).isFalse();
        assertThat(limiter.retrySeconds()).isBetween(7_190L, 7_200L);
        assertThat(limiter.tryAcquire(RateLimitClass.GENERAL)).isTrue();
        assertThat(limiter.tryAcquire(RateLimitClass.GENERAL)).isTrue();
        assertThat(limiter.tryAcquire(RateLimitClass.GENERAL)).isFalse();
        assertThat(limiter.stateHeader(RateLimitClass.GENERAL)).isEqualTo("\"default\";r=0;t=36000");
        assertThat(limiter.tryAcquire(RateLimitClass.FREE)).isTrue();
        assertThat(limiter.tryAcquire(RateLimitClass.AI)).isTrue();
        assertThat(limiter.tryAcquire(RateLimitClass.AI)).isFalse();
        assertThat(limiter.stateHeader(RateLimitClass.AI)).isEqualTo("\"ai\";r=0;t=3600");
    }

    @Test
    void rateLimiterOfIdleClientIsEvictedWhileLimiterWithSpentTokensIsKept() {
        ClientRateLimiter used = limiters.of("used");
        assertThat(used.tryAcquire(RateLimitClass.GENERAL)).isTrue();
        ClientRateLimiter unused = limiters.of("unused");
        for (int i = 0; i < 100; i++) {
            limiters.of("other" + i);
        }
        assertThat(unused.isEvicted()).isTrue();
        assertThat(used.isEvicted()).isFalse();
        assertThat(limiters.of("used")).isSameAs(used);
        assertThat(limiters.size()).isLessThan(10);
    }

    @Test
    void spentAiQuotaIsKeptAlthoughTheGeneralQuotaIsFull() {
        assertThat(limiters.of("ann").tryAcquire(RateLimitClass.AI)).isTrue();
        for (int i = 0; i < 100; i++) {
            limiters.of("other" + i);
        }

        assertThat(limiters.of("ann").tryAcquire(RateLimitClass.AI)).isFalse();
    }

    @Test
    void oldRateLimitersAreEvictedWhenTheMaximumClientCountIsExceeded() {
        ClientRateLimiter first = limiters.of("first");
        assertThat(first.tryAcquire(RateLimitClass.GENERAL)).isTrue();
        for (int i = 0; i < 2 * RateLimiterRegistry.CLIENTS_MAX; i++) {
            assertThat(limiters.of("client" + i).tryAcquire(RateLimitClass.GENERAL))
                    .isTrue();
        }
        assertThat(limiters.size()).isLessThanOrEqualTo(RateLimiterRegistry.CLIENTS_MAX);
        assertThat(first.isEvicted()).isTrue();
    }

    @Test
    void expensiveRequestIsAdmittedEvenIfItsCostExceedsTheBurst() {
        RateLimiterRegistry small = new RateLimiterRegistry(new RateLimitSettings(new Rate(1, 1, 2), 10, HOURLY));
        assertThat(small.of("ann").tryAcquire(RateLimitClass.EXPENSIVE)).isTrue();
    }
}
