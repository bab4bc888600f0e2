package io.synap.replication.raft;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Handles membership RPCs and delegates all other calls. Thread-safe. */
final class MembershipRpcHandler implements RoleListener {
    /** The prefix of membership requests and responses. */
    static final String PREFIX = "about members: ";

    private static final ByteBuffer PREFIX_BYTES = StandardCharsets.UTF_8.encode(PREFIX);

    private final RoleListener roleListener;
    private final MemberStateMachine membership;
    private volatile UnaryOperator<String> handler = request -> "";

    MembershipRpcHandler(RoleListener roleListener, MemberStateMachine membership) {
        this.membership = membership;
        this.roleListener = roleListener;
    }

    /** Sets the handler of requests with {@link #PREFIX}. It must not block. */
    void setHandler(UnaryOperator<String> current) {
        handler = current;
    }

    @Override
    public CompletableFuture<byte[]> handleRpc(ByteBuffer request) {
        int length = Math.min(request.remaining(), PREFIX.length());
        if (!request.slice(request.position(), length).equals(PREFIX_BYTES)) {
            return roleListener.handleRpc(request);
        }
        String text = StandardCharsets.UTF_8.decode(request).toString().substring(length);
        return CompletableFuture.completedFuture((PREFIX + handler.apply(text)).getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void onFailure(Throwable reason) {
        if (reason instanceof RaftStateMachine.RemovedException) {
            // No failure if a spare has replaced this server; the monitor decides.
            membership.onRemoved();
        } else {
            roleListener.onFailure(reason);
        }
    }

    @Override
    public void onLeaderReady(long term) {
        roleListener.onLeaderReady(term);
    }

    @Override
    public void onLeaderChanged(@Nullable String leader) {
        roleListener.onLeaderChanged(leader);
    }

    @Override
    public void onStepDown() {
        roleListener.onStepDown();
    }

    @Override
    public CompletableFuture<Void> transferLeadership(long client, String successor) {
        return roleListener.transferLeadership(client, successor);
    }

    @Override
    public void onFollowerUnreachable(String member) {
        roleListener.onFollowerUnreachable(member);
    }

    @Override
    public void onFullSyncNeeded(String member) {
        roleListener.onFullSyncNeeded(member);
    }

    @Override
    public boolean onDivergence(String member, long term, long number) {
        return roleListener.onDivergence(member, term, number);
    }
}
