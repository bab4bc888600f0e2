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
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.value.BufferedResultEncoder;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The base class of the calls on a WebSocket. It connects command execution to the connection's identity, output and
 * pipeline. Confined to its event loop.
 */
abstract class WebSocketCall extends ConnectionCommandCall {
    final WebSocketConnection connection;
    private BufferedResultEncoder out;
    private boolean waitsLocally;

    WebSocketCall(WebSocketConnection connection) {
        super(new RequestEffects());
        this.connection = connection;
        this.out = connection.endpoint().replyEncoder(connection.codec());
    }

    @Override
    public long clientId() {
        return connection.protocolUpgrade().id();
    }

    @Override
    public ClientIdentity identity() {
        return authState().identity();
    }

    @Override
    public ConnectionAuthState authState() {
        return connection.protocolUpgrade().authState();
    }

    @Override
    public @Nullable HookSession hookSession() {
        return connection.protocolUpgrade().hookSession();
    }

    /** See {@link HookNamespaceAuthorizer#authorizeConnect}. */
    final void callConnectHook() {
        HookSession hookSession = hookSession();
        if (hookSession != null) {
            HookNamespaceAuthorizer.authorizeConnect(this, hookSession);
        }
    }

    @Override
    protected boolean isSubscribedTo(PermissionDomain domain, byte[] name) {
        SubscriptionHandle pathSubscription = connection.pathSubscription();
        return (pathSubscription != null && pathSubscription.isSubscribedTo(domain, name))
                || connection.subscriptionRegistry().isSubscribedTo(domain, name);
    }

    @Override
    public BufferedResultEncoder out() {
        return out;
    }

    @Override
    public boolean isFromOtherGroup() {
        ForwardingLinkServer link = connection.pipeline().linkServer();
        return link != null && !link.isFromOwnGroup();
    }

    @Override
    public BooleanSupplier revocationCheck() {
        // Only the requests of a forwarding link (another node's internal connection) can be revoked. A plain TCP
        // tunnel closes together with its client, whose last writes must still be executed.
        return connection.pipeline().linkServer() == null ? super.revocationCheck() : connection::isRevoked;
    }

    @Override
    public SubscriberSession subscriberSession() {
        return connection.subscriptionRegistry();
    }

    @Override
    protected CommandExecutor executor() {
        return connection.endpoint().commands();
    }

    /** Copies the shared output buffer, because other calls write into it before this one continues. */
    @Override
    protected void onDeferred() {
        out = out.copy();
        connection.pipeline().getOrCreateDeferredCalls().add(this);
    }

    @Override
    protected void onAwaitingData() {
        waitsLocally = true;
        authState().noteSubscriptionOrWait();
        connection.pipeline().getOrCreateDeferredCalls().addAwaitingData(this);
    }

    @Override
    protected void retainedBy(CompletionStage<?> stage) {
        connection.pipeline().keepReservationUntil(this, stage);
    }

    /** Returns whether the call was authorized on this node and waits for data here. */
    final boolean waitsLocally() {
        return waitsLocally;
    }

    @Override
    protected void reset() {
        closeLargeBody();
        if (isDeferred()) {
            out = connection.codec().newOutput(256);
        } else {
            out.clear();
        }
        resetStatus();
    }

    @Override
    protected void setAwaitingCapacityOrShard(boolean waiting) {
        connection.pipeline().setAwaitingLogCapacity(this, waiting);
    }

    @Override
    protected void setAwaitingAsyncWork(boolean waiting) {
        connection.pipeline().setAwaitingHook(this, waiting);
    }

    @Override
    protected ConnectionBufferBudget unreadReplyBudget() {
        return connection.endpoint().budget();
    }

    @Override
    protected boolean isClientDisconnected() {
        return connection.isClosing();
    }

    @Override
    protected boolean isForwardedByMember() {
        return connection.pipeline().linkServer() != null;
    }

    @Override
    protected void abandon() {
        closeLargeBody();
        endSpan();
        connection.pipeline().complete(this);
    }
}
