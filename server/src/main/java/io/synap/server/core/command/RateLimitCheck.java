package io.synap.server.core.command;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.RateLimitClass;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.quota.ClientRateLimiter;
import io.synap.server.core.quota.RateLimiterRegistry;
import io.synap.server.core.security.ConnectionAuthState;
import org.jspecify.annotations.Nullable;

/**
 * Applies the rate limits. All connections of one user share a limit, whatever their credentials; anonymous connections
 * share the limit of their address. Thread-safe.
 */
public final class RateLimitCheck implements AccessControl.Rule {
    /** The number of IPv6 address groups in a /64 prefix, which is what one customer is usually assigned. */
    private static final int NETWORK_GROUPS = 4;

    private final RateLimiterRegistry limiters;

    public RateLimitCheck(RateLimiterRegistry limiters) {
        this.limiters = limiters;
    }

    @Override
    public @Nullable SynapException refusal(CommandSpec command, AccessControl.Client client) {
        RateLimitClass limitClass = command.rateLimitClass();
        ConnectionAuthState authState = client.authState();
        if (limitClass == RateLimitClass.FREE || authState.isInProcess() || !client.countsInRateLimit(command)) {
            return null;
        }
        ClientRateLimiter limiter = authState.rateLimiter();
        if (limiter == null || limiter.isEvicted()) {
            String owner = authState.identity().quotaOwner();
            limiter = limiters.of(owner.isEmpty() ? "address:" + network(authState.host()) : owner);
            authState.rateLimiter(limiter);
        }
        if (limiter.tryAcquire(limitClass)) {
            if (limiter.isClusterWide()) {
                client.onQuotaCharged(limiter, limitClass);
            }
            return null;
        }
        LimitHitCounter.RATE.recordHit();
        return new SynapException(ErrorCode.TOO_MANY_REQUESTS);
    }

    /** Returns the /64 prefix of an IPv6 address, or any other host unchanged. */
    static String network(String host) {
        int end = -1;
        for (int group = 0; group < NETWORK_GROUPS; group++) {
            end = host.indexOf(':', end + 1);
            if (end < 0) {
                return host;
            }
        }
        return host.substring(0, end);
    }
}
