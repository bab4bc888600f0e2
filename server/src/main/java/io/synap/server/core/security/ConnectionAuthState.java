package io.synap.server.core.security;

import io.synap.server.core.quota.ClientRateLimiter;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The authentication state of one connection. Confined to its event loop; other threads may read the identity. */
public final class ConnectionAuthState {
    private volatile String host;
    private volatile ClientIdentity identity;
    /** The client's permissions at the last check. */
    private EffectivePermissions seen;

    /** Whether other permissions than {@link #seen} have opened a subscription. */
    private boolean hasStaleSubscriptions;

    private @Nullable String credentials;
    private @Nullable ClientRateLimiter quota;
    private UnaryOperator<ClientIdentity> limit = UnaryOperator.identity();

    /** @param host the address of the client, without a port */
    public ConnectionAuthState(ClientIdentity guest, String host) {
        this.host = host;
        identity = guest;
        seen = guest.rights();
    }

    /** The address of the client, without a port. */
    public String host() {
        return host;
    }

    /** Sets the client for which a proxy sends the next request of the connection. */
    public void host(String other) {
        if (!other.equals(host)) {
            quota = null;
            // A key may be limited to some addresses.
            credentials = null;
        }
        host = other;
    }

    public ClientIdentity identity() {
        return identity;
    }

    public void identity(ClientIdentity known) {
        if (!known.equals(identity)) {
            quota = null;
        }
        identity = known;
        seen = known.rights();
        credentials = null;
    }

    /**
     * Sets who the client is after it has authenticated on an open connection.
     *
     * @param isSubscribed whether it has subscriptions or waiting commands. If it could do something else before, {@link #hasChanged} reports that,
     *     because they were opened with other permissions
     */
    public void identity(ClientIdentity known, boolean isSubscribed) {
        EffectivePermissions before = seen;
        identity(limit.apply(known));
        hasStaleSubscriptions = isSubscribed && (hasStaleSubscriptions || !seen.equals(before));
    }

    /**
     * A subscription opens, or a command starts to wait. If the permissions differ from the last check, {@link #hasChanged} reports
     * that even after they have returned.
     */
    public void noteSubscriptionOrWait() {
        hasStaleSubscriptions |= !identity.rights().equals(seen);
    }

    /** Changes the present identity, and each one with which the client authenticates on the open connection. */
    public void limit(UnaryOperator<ClientIdentity> change) {
        limit = change;
        identity(change.apply(identity));
    }

    /** Whether it is a client in the server's process. */
    public boolean isInProcess() {
        return host.isEmpty();
    }

    /** The client's rate limiter, if any; null until its first request. */
    public @Nullable ClientRateLimiter quota() {
        return quota;
    }

    public void quota(ClientRateLimiter own) {
        quota = own;
    }

    /**
     * Whether the client's permissions have changed since the last call, or since it authenticated. What was allowed before,
     * such as a subscription, must then end.
     */
    public boolean hasChanged() {
        EffectivePermissions present = identity.rights();
        boolean changed = hasStaleSubscriptions || !present.equals(seen);
        hasStaleSubscriptions = false;
        seen = present;
        return changed;
    }

    /** Remembers the credentials that gave the identity, because a client sends the same ones with each request. */
    public void identity(ClientIdentity known, String sent) {
        identity(known);
        credentials = sent;
    }

    /** The identity that these credentials gave before; null if there was none or if it is no longer valid. */
    public @Nullable ClientIdentity remembered(String sent) {
        return sent.equals(credentials) && identity.isValid() ? identity : null;
    }
}
