package io.synap.server.cluster.forwarding;

import io.synap.server.core.node.DataNode;
import io.synap.server.core.socket.VertxInternals;
import io.synap.server.core.topology.MemberLinks;
import io.vertx.core.Context;
import io.vertx.core.net.NetSocket;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Accepts member links on one event loop. A member link is the persistent connection from a follower or spare to the
 * leader, which carries subscriptions and read fences. The links are up while this node is the leader and accepts
 * writes. Confined to that loop.
 */
public final class MemberLinkAcceptor {
    private final DataNode node;
    private final Context context;
    private final Set<MemberLinkSocket> links = new HashSet<>();

    public MemberLinkAcceptor(DataNode node, Context context) {
        this.node = node;
        this.context = context;
        node.onRoleOrPlacementChange(0, () -> {
            boolean isLeader = !node.isNonLeaderMember();
            context.runOnContext(_ -> List.copyOf(links).forEach(link -> update(link, isLeader)));
        });
    }

    /** Takes over the socket of a member that has authenticated with this node's token. */
    public void accept(NetSocket socket, String member) {
        MemberLinks.Side side =
                Objects.requireNonNull(node.leaderTracker()).links().asLeader();
        // Close at the Netty level, because Vert.x would wait until the member has read all output.
        Runnable abort = () -> {
            var _ = VertxInternals.handlerContext(socket)
                    .pipeline()
                    .firstContext()
                    .close();
        };
        MemberLinkSocket link =
                new MemberLinkSocket(new MemberLinkSocket.Upgraded(socket, abort), context, member, side);
        link.ended().onSuccess(_ -> links.remove(link));
        link.firstHeartbeat().onSuccess(_ -> {
            links.add(link);
            update(link, !node.isNonLeaderMember());
        });
    }

    private void update(MemberLinkSocket link, boolean isLeader) {
        if (isLeader && !link.isUp()) {
            AtomicInteger dependents =
                    Objects.requireNonNull(node.leaderTracker()).links().dependents();
            dependents.incrementAndGet();
            link.ended().onSuccess(_ -> dependents.decrementAndGet());
            link.sendHeartbeat();
            link.start();
        } else if (!isLeader && link.isUp()) {
            link.resign();
        }
    }
}
