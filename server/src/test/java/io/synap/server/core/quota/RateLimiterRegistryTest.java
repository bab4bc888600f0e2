package io.synap.server.core.quota;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.command.RateLimitClass;
import io.synap.server.core.quota.RateLimitSettings.Rate;
import org.junit.jupiter.api.Test;

final class RateLimiterRegistryTest {
    private static final Rate HOURLY = new Rate(10, 36_000, 10);
    private final RateLimiterRegistry quotas =
            new RateLimiterRegistry(new RateLimitSettings(HOURLY, 4, new Rate(1, 3600, 1)));

    @Test
    void classesHaveTheirCosts() {
        ClientRateLimiter quota = quotas.of("ann");
        assertThat(quota.policyHeader(RateLimitClass.GENERAL)).isEqualTo("\"default\";q=10;w=36000");
        assertThat(quota.stateHeader(RateLimitClass.GENERAL)).isEqualTo("\"default\";r=10;t=0");
        assertThat(quota.take(RateLimitClass.EXPENSIVE)).isTrue();
        assertThat(quota.take(RateLimitClass.EXPENSIVE)).isTrue();
        assertThat(quota.take(RateLimitClass.EXPENSIVE)).isFalse();
        assertThat(quota.retrySeconds()).isBetween(7_190L, 7_200L);
        assertThat(quota.take(RateLimitClass.GENERAL)).isTrue();
        assertThat(quota.take(RateLimitClass.GENERAL)).isTrue();
        assertThat(quota.take(RateLimitClass.GENERAL)).isFalse();
        assertThat(quota.stateHeader(RateLimitClass.GENERAL)).isEqualTo("\"default\";r=0;t=36000");
        assertThat(quota.take(RateLimitClass.FREE)).isTrue();
        assertThat(quota.take(RateLimitClass.AI)).isTrue();
        assertThat(quota.take(RateLimitClass.AI)).isFalse();
    }

    @Test
    void fullQuotasAreForgottenAndOthersAreKept() {
        ClientRateLimiter used = quotas.of("used");
        assertThat(used.take(RateLimitClass.GENERAL)).isTrue();
        ClientRateLimiter unused = quotas.of("unused");
        for (int i = 0; i < 100; i++) {
            quotas.of("other" + i);
        }
        assertThat(unused.isDropped()).isTrue();
        assertThat(quotas.of("used")).isSameAs(used);
        assertThat(quotas.size()).isLessThan(10);
    }

    @Test
    void numberOfClientsIsBounded() {
        ClientRateLimiter first = quotas.of("first");
        assertThat(first.take(RateLimitClass.GENERAL)).isTrue();
        for (int i = 0; i < 2 * RateLimiterRegistry.CLIENTS_MAX; i++) {
            assertThat(quotas.of("client" + i).take(RateLimitClass.GENERAL)).isTrue();
        }
        assertThat(quotas.size()).isLessThanOrEqualTo(RateLimiterRegistry.CLIENTS_MAX);
        assertThat(first.isDropped()).isTrue();
    }

    @Test
    void anExpensiveRequestIsPossibleWithASmallQuota() {
        RateLimiterRegistry small = new RateLimiterRegistry(new RateLimitSettings(new Rate(1, 1, 2), 10, HOURLY));
        assertThat(small.of("ann").take(RateLimitClass.EXPENSIVE)).isTrue();
    }
}
