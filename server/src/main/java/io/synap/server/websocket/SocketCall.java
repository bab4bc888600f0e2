package io.synap.server.websocket;

import io.synap.server.call.CommandLoop;
import io.synap.server.call.ConnectionCall;
import io.synap.server.call.LiveSession;
import io.synap.server.call.LiveSubscription;
import io.synap.server.call.NamespaceDoor;
import io.synap.server.hook.Visit;
import io.synap.server.node.BufferBudget;
import io.synap.server.security.ConnectedClient;
import io.synap.server.security.Domain;
import io.synap.server.security.Identity;
import io.synap.server.value.EncodedOutput;
import org.jspecify.annotations.Nullable;

/** A call of a client on its WebSocket. Confined to its event loop. */
abstract class SocketCall extends ConnectionCall {
    final WebSocketConnection connection;
    private EncodedOutput out;

    SocketCall(WebSocketConnection connection) {
        this.connection = connection;
        this.out = connection.loop().output(connection.codec());
    }

    @Override
    public long clientId() {
        return connection.upgrade().id();
    }

    @Override
    public Identity identity() {
        return who().identity();
    }

    @Override
    public ConnectedClient who() {
        return connection.upgrade().client();
    }

    @Override
    public @Nullable Visit visit() {
        return connection.upgrade().visit();
    }

    /** See {@link NamespaceDoor#connect}. */
    final void connect() {
        Visit visit = visit();
        if (visit != null) {
            NamespaceDoor.connect(this, visit);
        }
    }

    @Override
    protected boolean follows(Domain domain, byte[] name) {
        LiveSubscription ofPath = connection.pathSubscription();
        return (ofPath != null && ofPath.follows(domain, name))
                || connection.session().follow(domain, name);
    }

    @Override
    public EncodedOutput out() {
        return out;
    }

    @Override
    public LiveSession live() {
        return connection.session();
    }

    @Override
    protected CommandLoop commandLoop() {
        return connection.loop().commands();
    }

    /** Other calls write into the shared output before this one continues. */
    @Override
    protected void deferring() {
        out = out.copy();
        connection.commands().addDeferred(this);
    }

    @Override
    protected void reset() {
        closeLarge();
        if (isDeferred()) {
            out = connection.codec().newOutput(256);
        } else {
            out.clear();
        }
        resetStatus();
    }

    @Override
    protected void awaitsRoom(boolean waits) {
        connection.commands().awaitsRoom(this, waits);
    }

    @Override
    protected void awaitsBackend(boolean waits) {
        connection.commands().awaitsBackend(this, waits);
    }

    @Override
    protected BufferBudget unread() {
        return connection.loop().budget();
    }

    @Override
    protected boolean isGone() {
        return connection.isClosing();
    }

    @Override
    protected void abandon() {
        closeLarge();
        endSpan();
        connection.commands().done(this);
    }
}
