package io.synap.server.transport.websocket;

import io.synap.protocol.command.PermissionDomain;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.ConnectionCommandCall;
import io.synap.server.core.dispatch.HookNamespaceAuthorizer;
import io.synap.server.core.dispatch.SubscriberSession;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.hook.HookSession;
import io.synap.server.core.limit.ConnectionBufferBudget;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.ConnectionAuthState;
import io.synap.server.core.value.BufferedResultEncoder;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A call of a client on its WebSocket. Confined to its event loop. */
abstract class WebSocketCall extends ConnectionCommandCall {
    final WebSocketConnection connection;
    private BufferedResultEncoder out;
    private boolean waitsLocally;

    WebSocketCall(WebSocketConnection connection) {
        this.connection = connection;
        this.out = connection.loop().output(connection.codec());
    }

    @Override
    public long clientId() {
        return connection.upgrade().id();
    }

    @Override
    public ClientIdentity identity() {
        return who().identity();
    }

    @Override
    public ConnectionAuthState who() {
        return connection.upgrade().client();
    }

    @Override
    public @Nullable HookSession hookSession() {
        return connection.upgrade().hookSession();
    }

    /** See {@link HookNamespaceAuthorizer#connect}. */
    final void connect() {
        HookSession hookSession = hookSession();
        if (hookSession != null) {
            HookNamespaceAuthorizer.connect(this, hookSession);
        }
    }

    @Override
    protected boolean follows(PermissionDomain domain, byte[] name) {
        SubscriptionHandle ofPath = connection.pathSubscription();
        return (ofPath != null && ofPath.follows(domain, name))
                || connection.session().follow(domain, name);
    }

    @Override
    public BufferedResultEncoder out() {
        return out;
    }

    @Override
    public boolean isFromOtherGroup() {
        ForwardingLinkServer link = connection.commands().link();
        return link != null && !link.isFromOwnGroup();
    }

    @Override
    public BooleanSupplier revocationCheck() {
        // A tunnel also has a ticket, but it closes with its client, whose last writes must be executed.
        return connection.commands().link() == null ? super.revocationCheck() : connection::isRevoked;
    }

    @Override
    public SubscriberSession live() {
        return connection.session();
    }

    @Override
    protected CommandExecutor commandLoop() {
        return connection.loop().commands();
    }

    /** Other calls write into the shared output before this one continues. */
    @Override
    protected void deferring() {
        out = out.copy();
        connection.commands().deferred().add(this);
    }

    @Override
    protected void awaitsData() {
        waitsLocally = true;
        who().noteSubscriptionOrWait();
        connection.commands().deferred().awaitsData(this);
    }

    @Override
    protected void retainedBy(CompletionStage<?> stage) {
        connection.commands().countMemoryUntil(this, stage);
    }

    /** Whether it was authorized on this node, and waits for data. */
    final boolean waitsLocally() {
        return waitsLocally;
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
    protected void awaitsLogCapacity(boolean waits) {
        connection.commands().awaitsLogCapacity(this, waits);
    }

    @Override
    protected void awaitsHook(boolean waits) {
        connection.commands().awaitsHook(this, waits);
    }

    @Override
    protected ConnectionBufferBudget unread() {
        return connection.loop().budget();
    }

    @Override
    protected boolean isGone() {
        return connection.isClosing();
    }

    @Override
    protected boolean isFromMember() {
        return connection.commands().link() != null;
    }

    @Override
    protected void abandon() {
        closeLarge();
        endSpan();
        connection.commands().done(this);
    }
}
