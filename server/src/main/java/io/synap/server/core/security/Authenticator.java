package io.synap.server.core.security;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates a client by its credentials. Thread-safe. Every method but {@link #login} is quick enough for an event
 * loop.
 *
 * <p>Addresses are those of clients, as text without a port. They decide whether a key may be used, and stand in the
 * audit log.
 */
public interface Authenticator {
    /** allows everything to every client. */
    Authenticator OPEN = new Authenticator() {
        @Override
        public ClientIdentity guest() {
            return ClientIdentity.OPEN;
        }

        @Override
        public ClientIdentity bearer(String credential, String address) {
            return ClientIdentity.OPEN;
        }

        @Override
        public ClientIdentity cachedLogin(String user, String password, String address) {
            return ClientIdentity.OPEN;
        }

        @Override
        public CompletionStage<ClientIdentity> login(String user, String password, String address) {
            return CompletableFuture.completedStage(ClientIdentity.OPEN);
        }
    };

    /** The user that stands for a key or a token, where a client can only send a name and a password. */
    String DEFAULT_USER = "default";

    /** Far more than any valid name, password, key or token has. A login keeps its credentials outside the memory for requests. */
    int CREDENTIAL_BYTES_MAX = 16 * 1024;

    /** Whether the password of this user is a key or a token; so it is without a name, too. */
    static boolean isDefaultUser(String user) {
        return user.isEmpty() || user.equals(DEFAULT_USER);
    }

    /** The client with this name and password, if no password has to be verified on another thread; null if one has. */
    default @Nullable ClientIdentity identify(String user, String password, String address) {
        return isDefaultUser(user) ? bearer(password, address) : cachedLogin(user, password, address);
    }

    /** A view that passes the audit of each failed login to the caller, who runs it if the refusal is final. */
    default Authenticator deferringAudit(Consumer<Runnable> failures) {
        return this;
    }

    /** Who a client is that has sent no credentials. */
    ClientIdentity guest();

    /**
     * The client with an API key or a token.
     *
     * @throws io.synap.protocol.error.SynapException WRONG_CREDENTIALS if it is unknown, expired, or not allowed from this
     *     address
     */
    ClientIdentity bearer(String credential, String address);

    /** As {@link #login}, if this password was verified recently; null if it was not. */
    @Nullable
    ClientIdentity cachedLogin(String user, String password, String address);

    /**
     * Verifies a password on another thread. An unknown user takes as long as a wrong password.
     *
     * @return fails with WRONG_CREDENTIALS, or with OVERLOADED if too many clients log in at once
     */
    CompletionStage<ClientIdentity> login(String user, String password, String address);

    /** Verifies the credentials of AUTH in the Redis protocol. Completes on another thread if a password hash has to be computed. */
    default CompletableFuture<ClientIdentity> verifyAuth(String user, String password, String address) {
        ClientIdentity guest = guest();
        if (guest.isValid()) {
            // Without users, the default user has no password, so that every password is accepted.
            return isDefaultUser(user)
                    ? CompletableFuture.completedFuture(guest)
                    : CompletableFuture.failedFuture(new SynapException(ErrorCode.WRONG_CREDENTIALS));
        }
        try {
            ClientIdentity known = identify(user, password, address);
            return known == null
                    ? login(user, password, address).toCompletableFuture()
                    : CompletableFuture.completedFuture(known);
        } catch (SynapException unknown) {
            return CompletableFuture.failedFuture(unknown);
        }
    }
}
