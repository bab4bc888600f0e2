package io.synap.server.transport.websocket;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.hook.HookSession;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.value.JsonObjectReader;
import org.jspecify.annotations.Nullable;

/**
 * Calls the connect hook, the callback by which the application's backend authorizes a client, for a WebSocket whose
 * URL opens no subscription. Commands wait until the hook has responded. Confined to its event loop.
 */
final class ConnectHookCall extends WebSocketCall {
    private @Nullable SynapException refusal;

    private ConnectHookCall(WebSocketConnection connection) {
        super(connection);
    }

    /**
     * Returns a call if the hook is due, otherwise null. If the handshake does not identify the client, it may still
     * log in with a command; the hook then runs before its next command.
     */
    static @Nullable ConnectHookCall ifDue(WebSocketConnection connection) {
        HookSession hookSession = connection.protocolUpgrade().hookSession();
        ClientIdentity client = connection.protocolUpgrade().authState().identity();
        boolean isDue = hookSession != null
                && hookSession.needsConnectHook(client)
                && (client.isValid() || hookSession.hasHookCredentials());
        return isDue ? new ConnectHookCall(connection) : null;
    }

    @Override
    protected void handle() {
        callConnectHook();
    }

    @Override
    public JsonObjectReader payload() {
        return JsonObjectReader.of(null);
    }

    @Override
    public String requestId() {
        return "";
    }

    @Override
    protected void writeError(ErrorCode code, String detail) {
        refusal = new SynapException(code, detail);
    }

    @Override
    protected void send(long position) {
        if (refusal == null) {
            connection.pipeline().onOpeningCallDone(this);
        } else {
            connection.closeAfterFailedOpeningCall(this, refusal.code(), String.valueOf(refusal.getMessage()));
        }
    }
}
