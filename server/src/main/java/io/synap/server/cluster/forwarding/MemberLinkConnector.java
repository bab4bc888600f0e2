package io.synap.server.cluster.forwarding;

import io.synap.server.core.node.DataNode;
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

/**
 * Keeps this node's member link open: its persistent connection to the leader, which carries subscriptions and read
 * fences (Raft ReadIndex requests). After too long without the link or without leader contact, the node counts as cut
 * off, and serves no subscribers or logins. Confined to one event loop, except for the methods of
 * {@link MemberLinks.Client}.
 */
public final class MemberLinkConnector implements MemberLinks.Client {
    private static final Logger LOG = LoggerFactory.getLogger(MemberLinkConnector.class);
    private static final long RETRY_MILLIS = 250;

    /**
     * The time without leader contact after which the node is cut off. It excludes the
     * {@link LeaderTracker#STALENESS_MILLIS_MAX} that the node needs to notice the loss of contact.
     */
    private static final long CUT_OFF_NANOS =
            TimeUnit.MILLISECONDS.toNanos(LeaderTracker.LEADER_WAIT_MILLIS_MAX - LeaderTracker.STALENESS_MILLIS_MAX);

    private static final long UNLINKED_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(LeaderTracker.LEADER_WAIT_MILLIS_MAX);

    private final DataNode node;
    private final LeaderTracker leaderTracker;
    private final Context context;
    private final Function<Server, Future<MemberLinkSocket.Upgraded>> dialer;
    private final ReadFence fence;

    /** The leader to which a link is open, or is being opened. */
    private @Nullable Server target;

    private @Nullable MemberLinkSocket link;

    /** The number of the latest connection attempt. Callbacks of earlier attempts are ignored. */
    private long latestAttempt;

    private long lastContactNanos;
    private long lastLinkedNanos;
    private boolean probing;
    private volatile boolean cutOff;

    /**
     * Creates a connector that follows leader changes.
     *
     * @param dialer opens an authenticated connection, within a timeout
     */
    public MemberLinkConnector(
            DataNode node, Context context, Function<Server, Future<MemberLinkSocket.Upgraded>> dialer) {
        this.node = node;
        this.lastContactNanos = node.scheduler().nanoTime();
        this.lastLinkedNanos = lastContactNanos;
        this.leaderTracker = Objects.requireNonNull(node.leaderTracker());
        this.context = context;
        this.dialer = dialer;
        this.fence = new ReadFence(node, VertxInternals.eventLoop(context));
        leaderTracker.links().asMember().setHandler(MemberLink.Kind.FENCE, fence);
        leaderTracker
                .links()
                .asLeader()
                .setHandler(MemberLink.Kind.FENCE, new ReadFenceResponder(node, VertxInternals.eventLoop(context)));
        Runnable scheduleUpdate = () -> context.runOnContext(_ -> reconcileLink());
        leaderTracker.onChange(scheduleUpdate);
        node.onRoleOrPlacementChange(0, scheduleUpdate);
        context.owner().setPeriodic(RETRY_MILLIS, _ -> reconcileLink());
    }

    /** Returns whether links are usable: the leader, if known, has an HTTP port. */
    @Override
    public boolean isEnabled() {
        Server leader = leaderTracker.leader();
        return leader == null || leader.ports().http() != 0;
    }

    @Override
    public CompletableFuture<Long> fence() {
        leaderTracker.links().counter(MemberLinks.Event.FENCE).increment();
        return fence.request();
    }

    @Override
    public boolean isCutOff() {
        return cutOff;
    }

    /** Updates {@code cutOff}: the node is cut off after too long without a link or without leader contact. */
    private void checkContact(long nowNanos) {
        boolean linked = leaderTracker.links().toLeader() != null;
        if (linked || !node.isNonLeaderMember() || !isEnabled()) {
            lastLinkedNanos = nowNanos;
        }
        if (!node.isNonLeaderMember() || leaderTracker.hasLeaderContact()) {
            lastContactNanos = nowNanos;
        } else if (linked && !probing) {
            // Probe with a read fence: a leader appends nothing while a long script runs, but still responds to fences.
            probing = true;
            var _ = fence.request().whenComplete((_, failure) -> {
                probing = false;
                // A successful probe proves contact as of the time it was sent, unless a later contact is already
                // recorded.
                lastContactNanos = failure == null && nowNanos - lastContactNanos > 0 ? nowNanos : lastContactNanos;
            });
        }
        boolean unlinked = nowNanos - lastLinkedNanos > UNLINKED_NANOS_MAX;
        boolean wasCutOff = cutOff;
        // Missing leader contact alone is not enough, because it also occurs with slow disks, when entries keep
        // arriving some seconds late. The last applied entry must be older than the leader timeout too.
        cutOff = unlinked
                || (nowNanos - lastContactNanos > CUT_OFF_NANOS
                        && leaderTracker.stalenessMillis() > LeaderTracker.LEADER_WAIT_MILLIS_MAX);
        if (cutOff && !wasCutOff && isEnabled()) {
            LOG.warn(
                    "{}, so this server serves no subscribers or logins (member {})",
                    unlinked && leaderTracker.hasLeaderContact()
                            ? "the HTTP port of the leader accepts no member link"
                            : "there has been no contact with a leader for too long",
                    leaderTracker.self());
        }
    }

    /** Checks the leader contact, and reconnects if the leader has changed or the link was lost. */
    private void reconcileLink() {
        checkContact(node.scheduler().nanoTime());
        Server leader = leaderTracker.leader();
        Server desiredTarget =
                leader == null || leader.name().equals(leaderTracker.self()) || !isEnabled() ? null : leader;
        if (!Objects.equals(desiredTarget, target)) {
            if (link != null) {
                link.closeNow();
            }
            target = desiredTarget;
            long attempt = ++latestAttempt;
            if (desiredTarget != null) {
                dialer.apply(desiredTarget)
                        .onComplete(socket -> onSocketOpened(socket, desiredTarget, attempt), error -> {
                            LOG.debug("no member link to {}", desiredTarget.name(), error);
                            onLinkLost(attempt);
                        });
            }
        }
        fence.advance();
    }

    private void onSocketOpened(MemberLinkSocket.Upgraded socket, Server leader, long attempt) {
        if (attempt != latestAttempt) {
            socket.closeConnection().run();
            return;
        }
        MemberLinkSocket openedLink = new MemberLinkSocket(
                socket, context, leader.name(), leaderTracker.links().asMember());
        link = openedLink;
        // The leader sends its first heartbeat only when it accepts writes.
        openedLink.firstHeartbeat().onSuccess(_ -> {
            lastContactNanos = node.scheduler().nanoTime();
            cutOff = false;
            openedLink.start();
            leaderTracker.markAcceptingWrites(leader.name());
        });
        openedLink.ended().onSuccess(_ -> {
            if (openedLink.hasPeerResigned()) {
                leaderTracker.markResigned(leader.name());
            }
            onLinkLost(attempt);
        });
        openedLink.sendHeartbeat();
    }

    private void onLinkLost(long attempt) {
        if (attempt == latestAttempt) {
            target = null;
            link = null;
        }
    }
}
