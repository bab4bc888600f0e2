package io.synap.server.control.account;

import io.synap.server.core.security.TokenClaims;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAccumulator;

/**
 * Measures how far the clocks of token issuers are ahead of this node's clock. Thread-safe.
 *
 * <p>A token that arrives before its issue time proves a skew of at least the difference. The estimate is the largest
 * such difference. It never decreases, because that would make revoked tokens valid again.
 */
final class IssuerClockSkew {
    static final long MILLIS_MAX = TimeUnit.SECONDS.toMillis(JwtCodec.SKEW_SECONDS_MAX);

    private final LongAccumulator provider = new LongAccumulator(Math::max, 0);
    private final LongAccumulator backends = new LongAccumulator(Math::max, 0);
    private final LongAccumulator members = new LongAccumulator(Math::max, 0);

    /** Takes a sample from a token whose signature has been verified. */
    void observe(TokenClaims token, long nowMillis) {
        if (token.issuedMillis() > nowMillis) {
            estimateOf(token.issuer()).accumulate(Math.min(token.issuedMillis() - nowMillis, MILLIS_MAX));
        }
    }

    long millis(String issuer) {
        return estimateOf(issuer).get();
    }

    private LongAccumulator estimateOf(String issuer) {
        return switch (issuer) {
            case TokenClaims.PROVIDER -> provider;
            case TokenClaims.SECRET -> backends;
            default -> members;
        };
    }
}
