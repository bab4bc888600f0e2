package io.synap.server.transport.resp;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.security.Authenticator;
import io.synap.server.core.security.ClientIdentity;
import java.util.concurrent.CompletableFuture;

/** Verifies the credentials of AUTH and HELLO. Stateless. */
public final class RespLogin {
    private RespLogin() {}

    /** Completes on another thread if a password hash has to be computed. */
    public static CompletableFuture<ClientIdentity> verify(RespConnection connection, String user, String password) {
        Authenticator authenticator = connection.loop().shared().control().authenticator();
        String address = connection.client().who().host();
        ClientIdentity guest = authenticator.guest();
        if (guest.isValid()) {
            // Without users, the default user has no password, so that every password is accepted.
            return Authenticator.isDefaultUser(user)
                    ? CompletableFuture.completedFuture(guest)
                    : CompletableFuture.failedFuture(new SynapException(ErrorCode.WRONG_CREDENTIALS));
        }
        try {
            ClientIdentity known = authenticator.identify(user, password, address);
            return known == null
                    ? authenticator.login(user, password, address).toCompletableFuture()
                    : CompletableFuture.completedFuture(known);
        } catch (SynapException unknown) {
            return CompletableFuture.failedFuture(unknown);
        }
    }
}
