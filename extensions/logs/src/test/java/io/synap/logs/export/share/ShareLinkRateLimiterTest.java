package io.synap.logs.export.share;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ShareLinkRateLimiterTest {
    private final Clock clock = Clock.fixed(Instant.parse("2030-01-01T00:00:00Z"), ZoneOffset.UTC);
    private final ShareLinkRateLimiter rateLimiter = new ShareLinkRateLimiter(clock);

    private static ShareLink link(String id, String tokenHash) {
        return new ShareLink(id, "shop", "", "", "", tokenHash, "", true, "", null, 0, 0, 0, 0, 0, 0);
    }

    @Test
    void distributedBruteForceLocksOutOnlyNewVisitorsOfTheAttackedLink() {
        ShareLink link = link("a", "");
        assertThat(rateLimiter.tryPassword("reader", link, () -> true)).isTrue();
        for (int i = 0; i < 50; i++) {
            assertThat(rateLimiter.tryPassword("guesser " + i, link, () -> false))
                    .isFalse();
        }

        assertThatThrownBy(() -> rateLimiter.tryPassword("another", link, () -> true))
                .hasMessageContaining("for this link");
        assertThat(rateLimiter.tryPassword("reader", link, () -> true)).isTrue();
        assertThat(rateLimiter.tryPassword("another", link("b", ""), () -> true))
                .isTrue();
    }

    @Test
    void correctPasswordsDoNotCountTowardTheRateLimit() {
        for (int i = 0; i < 100; i++) {
            assertThat(rateLimiter.tryPassword("reader", link("a", ""), () -> true))
                    .isTrue();
            assertThat(rateLimiter.tryPassword("reader " + i, link("a", ""), () -> true))
                    .isTrue();
        }
    }

    @Test
    void shareTokenIsRejectedWhenOnlyThePrefixOfItsHashMatches() {
        ShareLinkToken token = ShareLinkToken.random();

        assertThat(token.matches(link(token.id(), token.hash()))).isTrue();
        assertThat(token.matches(link(token.id(), token.id() + "0".repeat(48)))).isFalse();
    }

    @Test
    void leastRecentlyUsedTokenBucketsAreEvicted() {
        KeyedTokenBuckets buckets = new KeyedTokenBuckets(clock, 1, Duration.ofSeconds(1));
        for (int i = 0; i < KeyedTokenBuckets.KEYS_MAX; i++) {
            buckets.take("guesser");
            buckets.take("once " + i);
        }

        assertThat(buckets.containsKey("once 0")).isFalse();
        assertThat(buckets.take("guesser")).isEqualTo(1000);
    }

    @Test
    void tokenBucketStillRefillsAtItsNormalRateAfterTheClockJumpsBackward() {
        AtomicLong millis = new AtomicLong(clock.millis());
        KeyedTokenBuckets buckets =
                new KeyedTokenBuckets(() -> Instant.ofEpochMilli(millis.get()), 1, Duration.ofSeconds(1));
        assertThat(buckets.take("reader")).isZero();
        millis.addAndGet(-3_600_000);
        assertThat(buckets.take("reader")).isEqualTo(1000);
        millis.addAndGet(400);
        assertThat(buckets.take("reader")).isEqualTo(600);
        millis.addAndGet(600);
        assertThat(buckets.take("reader")).isZero();
    }
}
