package io.synap.server.cluster.forwarding;

import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.socket.VertxInternals;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.MemberLink;
import io.synap.server.core.topology.MemberLinks;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the link from this node to its leader open. Confined to one event loop, except for the methods of its interface. */
public final class MemberLinkConnector implements MemberLinks.Client {
    private static final Logger LOG = LoggerFactory.getLogger(MemberLinkConnector.class);
    private static final long RETRY_MILLIS = 250;

    /** A node notices the loss of contact only after {@link LeaderTracker#AGE_MILLIS_MAX}. */
    private static final long CUT_OFF_NANOS =
            TimeUnit.MILLISECONDS.toNanos(LeaderTracker.WAIT_MILLIS_MAX - LeaderTracker.AGE_MILLIS_MAX);

    private static final long UNLINKED_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(LeaderTracker.WAIT_MILLIS_MAX);

    private final DataNode node;
    private final LeaderTracker leadership;
    private final Context context;
    private final Function<Server, Future<MemberLinkSocket.Upgraded>> dialer;
    private final ReadFence fence;

    /** The leader to which a link is open, or is being opened. */
    private @Nullable Server target;

    private @Nullable MemberLinkSocket link;
    private long attempts;
    private long contactNanos = System.nanoTime();
    private long linkedNanos = contactNanos;
    private boolean probing;
    private volatile boolean cutOff;

    /** @param dialer opens an authenticated connection, within a timeout */
    public MemberLinkConnector(
            DataNode node, Context context, Function<Server, Future<MemberLinkSocket.Upgraded>> dialer) {
        this.node = node;
        this.leadership = Objects.requireNonNull(node.leadership());
        this.context = context;
        this.dialer = dialer;
        this.fence = new ReadFence(node, VertxInternals.eventLoop(context));
        leadership.links().asMember().handle(MemberLink.Kind.FENCE, fence);
        leadership
                .links()
                .asLeader()
                .handle(MemberLink.Kind.FENCE, new ReadFenceResponder(node, VertxInternals.eventLoop(context)));
        Runnable changed = () -> context.runOnContext(_ -> update());
        leadership.onChange(changed);
        node.onServingChange(0, changed);
        context.owner().setPeriodic(RETRY_MILLIS, _ -> update());
    }

    @Override
    public boolean isEnabled() {
        Server leader = leadership.leader();
        return node.featureLevel().allows(FeatureLevel.MEMBER_LINK)
                && (leader == null || leader.ports().http() != 0);
    }

    @Override
    public CompletableFuture<Long> fence() {
        leadership.links().counter(MemberLinks.Event.FENCE).increment();
        return fence.pass();
    }

    @Override
    public boolean isCutOff() {
        return cutOff;
    }

    private void checkContact(long now) {
        boolean linked = leadership.links().toLeader() != null;
        if (linked || !node.isBehindLeader() || !isEnabled()) {
            linkedNanos = now;
        }
        if (!node.isBehindLeader() || leadership.hasLeaderContact()) {
            contactNanos = now;
        } else if (linked && !probing) {
            // A leader appends nothing while a long script runs, but it answers fences.
            probing = true;
            var _ = fence.pass().whenComplete((_, failure) -> {
                probing = false;
                contactNanos = failure == null && now - contactNanos > 0 ? now : contactNanos;
            });
        }
        boolean unlinked = now - linkedNanos > UNLINKED_NANOS_MAX;
        if (unlinked && !cutOff && leadership.hasLeaderContact()) {
            LOG.warn("the HTTP port of the leader accepts no member link, so this server serves no subscribers or"
                    + " logins");
        }
        // With slow disks, entries keep arriving, but each is some seconds old.
        cutOff = unlinked
                || (now - contactNanos > CUT_OFF_NANOS && leadership.stalenessMillis() > LeaderTracker.WAIT_MILLIS_MAX);
    }

    private void update() {
        checkContact(System.nanoTime());
        Server leader = leadership.leader();
        Server wanted = leader == null || leader.name().equals(leadership.self()) || !isEnabled() ? null : leader;
        if (!Objects.equals(wanted, target)) {
            if (link != null) {
                link.end();
            }
            target = wanted;
            long attempt = ++attempts;
            if (wanted != null) {
                dialer.apply(wanted).onComplete(socket -> opened(socket, wanted, attempt), failed -> {
                    LOG.debug("no member link to {}", wanted.name(), failed);
                    lost(attempt);
                });
            }
        }
        fence.advance();
    }

    private void opened(MemberLinkSocket.Upgraded socket, Server leader, long attempt) {
        if (attempt != attempts) {
            socket.close().run();
            return;
        }
        MemberLinkSocket opened = new MemberLinkSocket(
                socket, context, leader.name(), leadership.links().asMember());
        link = opened;
        opened.greeted().onSuccess(_ -> {
            contactNanos = System.nanoTime();
            cutOff = false;
            opened.start();
            leadership.linked(leader.name());
        });
        opened.ended().onSuccess(_ -> {
            if (opened.hasPeerResigned()) {
                leadership.resigned(leader.name());
            }
            lost(attempt);
        });
        opened.heartbeat();
    }

    private void lost(long attempt) {
        if (attempt == attempts) {
            target = null;
            link = null;
        }
    }
}
