package io.synap.server.transport.websocket;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.hook.HookSession;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.value.JsonObjectReader;
import org.jspecify.annotations.Nullable;

/** Calls the connect hook of a connection that has no path. Commands wait for it. Confined to its event loop. */
final class ConnectHookCall extends WebSocketCall {
    private @Nullable SynapException refusal;

    private ConnectHookCall(WebSocketConnection connection) {
        super(connection);
    }

    /** Null if the handshake says nothing about the client. It may log in by a command then, and the hook precedes its next one. */
    static @Nullable ConnectHookCall ifDue(WebSocketConnection connection) {
        HookSession hookSession = connection.upgrade().hookSession();
        ClientIdentity client = connection.upgrade().client().identity();
        boolean isDue = hookSession != null
                && hookSession.isDue(client)
                && (client.isValid() || hookSession.hasHookCredentials());
        return isDue ? new ConnectHookCall(connection) : null;
    }

    @Override
    protected void handle() {
        connect();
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
    protected void fail(ErrorCode code, String detail) {
        refusal = new SynapException(code, detail);
    }

    @Override
    protected void send(long position) {
        if (refusal == null) {
            connection.commands().opened(this);
        } else {
            connection.refuse(this, refusal.code(), String.valueOf(refusal.getMessage()));
        }
    }
}
