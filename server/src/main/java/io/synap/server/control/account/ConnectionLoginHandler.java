package io.synap.server.control.account;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.SubscriberSession;
import io.synap.server.core.security.Authenticator;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.ConnectionAuthState;
import io.synap.server.core.value.JsonObjectReader;
import org.jspecify.annotations.Nullable;

/**
 * The command by which a client authenticates on an open WebSocket, or renews its token. Confined to one event loop.
 */
public final class ConnectionLoginHandler {
    private final Authenticator authenticator;

    /** Adds the command to the registry. */
    public ConnectionLoginHandler(Authenticator authenticator, CommandRegistry registry) {
        this.authenticator = authenticator;
        registry.add(ConnectionCommandDescriptors.AUTH, this::login);
    }

    /**
     * Authenticates with either the field {@code token}, which holds an API key or a token, or the fields {@code user}
     * and {@code password}.
     */
    private void login(CommandCall call) {
        if (!call.supportsPush()) {
            throw new SynapException(
                    ErrorCode.NOT_SUPPORTED, "this command needs a WebSocket; send the header Authorization over HTTP");
        }
        SubscriberSession session = call.subscriberSession();
        ConnectionAuthState authState = session.authState();
        JsonObjectReader fields = call.payload();
        String token = fields.textOrNull(AccountDescriptors.TOKEN);
        ClientIdentity guest = authenticator.guest();
        if (guest.isValid()) {
            completeLogin(call, session, guest);
        } else if (token != null) {
            loginAs(call, Authenticator.DEFAULT_USER, token, authenticator.bearer(token, authState.host()));
        } else {
            String user = fields.text(AccountDescriptors.USER);
            String password = fields.text(AccountDescriptors.AUTH_PASSWORD);
            loginAs(call, user, password, authenticator.cachedLogin(user, password, authState.host()));
        }
    }

    /** @param verified null if the credentials must be verified on another thread */
    private void loginAs(CommandCall call, String user, String password, @Nullable ClientIdentity verified) {
        SubscriberSession session = call.subscriberSession();
        if (verified != null) {
            completeLogin(call, session, verified);
        } else {
            call.await(
                    authenticator.login(user, password, session.authState().host()),
                    identity -> completeLogin(call, session, identity));
        }
    }

    private static void completeLogin(CommandCall call, SubscriberSession session, ClientIdentity identity) {
        session.authenticate(identity);
        call.out().beginObject().name("success").flag(true);
        call.out().name("user").text(identity.user());
        if (identity instanceof AccountIdentity account && account.token() != null) {
            call.out().name("expires_in").number(account.tokenSecondsLeft());
        }
        call.out().endObject();
    }
}
