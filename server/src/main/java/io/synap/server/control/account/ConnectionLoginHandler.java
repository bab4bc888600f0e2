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

    /** Takes {@code token}, an API key or a token, or {@code user} and {@code password}. */
    private void login(CommandCall call) {
        if (!call.isLive()) {
            throw new SynapException(
                    ErrorCode.NOT_SUPPORTED, "this command needs a WebSocket; send the header Authorization over HTTP");
        }
        SubscriberSession session = call.live();
        ConnectionAuthState client = session.client();
        JsonObjectReader fields = call.payload();
        String token = fields.textOrNull(AccountDescriptors.TOKEN);
        ClientIdentity guest = authenticator.guest();
        if (guest.isValid()) {
            identified(call, session, guest);
        } else if (token != null) {
            identified(call, session, authenticator.bearer(token, client.host()));
        } else {
            String user = fields.text(AccountDescriptors.USER);
            String password = fields.text(AccountDescriptors.AUTH_PASSWORD);
            ClientIdentity known = authenticator.cachedLogin(user, password, client.host());
            if (known != null) {
                identified(call, session, known);
            } else {
                call.await(
                        authenticator.login(user, password, client.host()),
                        identity -> identified(call, session, identity));
            }
        }
    }

    private static void identified(CommandCall call, SubscriberSession session, ClientIdentity identity) {
        session.client().identity(identity, session.hasSubscriptionsOrWaits());
        call.out().beginObject().name("success").flag(true);
        call.out().name("user").text(identity.user()).endObject();
    }
}
