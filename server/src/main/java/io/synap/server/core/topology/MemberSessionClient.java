package io.synap.server.core.topology;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.topology.LeaderTracker.Server;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains this node's sessions on the leaders to which it forwards client requests, so that an abandoned request
 * cannot execute after its retry. The leader's side is {@link MemberSessionTable}. Thread-safe.
 *
 * <p>Heartbeats open and renew a session, and the leader replies with the session's ID, called its <em>epoch</em>. Each
 * forwarded connection or HTTP request carries a <em>ticket</em>: a fencing token made of the epoch and a sequence
 * number. To abandon a request, this node <em>revokes</em> its ticket in the next heartbeat. Further tickets are issued
 * only after the leader has confirmed all earlier revocations. Each session has at most one heartbeat in flight.
 *
 * <p>This is the only fence of a lost write, and it uses no clock. A node reaches a shard only through its session on
 * the shard's owner, so the next write waits for that owner however long it is paused. A new leader or a new owner of
 * the shard needs no confirmation, because the former one returns a late request. The exception is a <em>relayed</em>
 * write, which this node's own leader forwards to the owner. After one is lost, the tickets for other groups wait for
 * the {@link RelayFence}. In the other direction, a relayed write waits for the {@link #unconfirmedOwners}.
 *
 * <p>After a failed heartbeat, no ticket is issued until one succeeds. The waiting requests thus share the heartbeats'
 * connection attempts to an unreachable leader, and those back off.
 */
public final class MemberSessionClient {
    /** Sends heartbeats to one of the leader's client ports. */
    public interface Transport {
        /** Completes with the epoch, or {@link #NO_EPOCH} for none; fails after a timeout. It does not block. */
        CompletableFuture<Long> send(Server leader, SessionHeartbeat heartbeat);
    }

    /** Asks the leader of this node's group to call {@link #confirmFence} for the leader of another group. */
    public interface FenceTransport {
        /** Fails if the leader refuses, or after a timeout. It does not block. */
        CompletableFuture<?> send(Server ownLeader, Server owner);
    }

    /** The permission to forward one connection or one HTTP request. Thread-safe. */
    public static final class Ticket {
        /** The placeholder before a ticket is issued. */
        public static final Ticket NONE = new Ticket(null, NO_EPOCH, 0, null);

        private final @Nullable Session session;
        private final long epoch;
        private final long number;

        /** Null unless the leader may forward this ticket's writes to other groups. */
        private final @Nullable RelayFence relayFence;

        private Ticket(@Nullable Session session, long epoch, long number, @Nullable RelayFence relayFence) {
            this.session = session;
            this.epoch = epoch;
            this.number = number;
            this.relayFence = relayFence;
        }

        /** The encoding that is sent to the leader; null for {@link #NONE}. */
        public @Nullable String text() {
            return session == null ? null : epoch + "." + number;
        }

        /** Abandons the in-flight requests, blocking waits and consumers of this ticket. */
        public void revoke() {
            if (session != null) {
                session.revoke(number);
                // A confirmation that covers this loss must wait for the revocation, so the order matters.
                reportLostRequest();
            }
        }

        /** Records that the leader has reported an unknown outcome. The ticket stays valid. */
        public void reportLostRequest() {
            if (relayFence != null) {
                relayFence.recordLoss();
            }
        }

        /** Keeps the session from becoming idle. Returns false if the leader has ended this ticket's epoch. */
        public boolean renew() {
            if (session == null) {
                return true;
            }
            session.recentlyUsed = true;
            return session.epoch == epoch;
        }

        /** Returns whether the leader has ended this ticket's epoch, or has been silent for the session timeout. */
        public boolean isLost() {
            return session != null && (session.epoch != epoch || session.isLeaderSilent());
        }
    }

    /** The epoch of a session that is not open yet. */
    public static final long NO_EPOCH = 0;

    /** This many revocations fit into the smallest {@code http.header_bytes_max}. */
    static final int REVOCATIONS_PER_HEARTBEAT = 48;

    /** The longest pause between two attempts to reach a leader. */
    static final long BACKOFF_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

    private static final Logger LOG = LoggerFactory.getLogger(MemberSessionClient.class);
    private static final long HEARTBEAT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * Tickets are issued only this long after the last confirmed heartbeat was sent. Half the session timeout leaves a
     * ticket time to reach the leader before the session expires there.
     */
    private static final long CONFIRMED_NANOS_MAX = MemberSessionTable.TIMEOUT_NANOS / 2;

    /**
     * The idle timeout of a session on another shard group while this node leads its own group. It is long because the
     * Raft term in the session's heartbeats makes the other group reject this group's former leaders.
     */
    private static final long LEADING_IDLE_NANOS_MAX = TimeUnit.MINUTES.toNanos(5);

    private final String nodeName;
    private final LongSupplier nanoClock;
    private final LongSupplier random;
    private final Supplier<@Nullable Server> ownLeader;
    private final RelayFence relayFence;

    /** It is written under this object's lock, and read without it. */
    private volatile List<Server> unconfirmedOwners = List.of();

    // Guarded by this.

    /** The sessions by the leader's token, which identifies its process. */
    private final Map<String, Session> sessions = new HashMap<>();

    private @Nullable Transport http;
    private @Nullable Transport resp;
    private @Nullable FenceTransport fenceTransport;
    private long leadingTerm = SessionHeartbeat.NOT_LEADING;

    /**
     * @param nanoClock a monotonic clock
     * @param ownLeader supplies the leader of this node's group, if that is another node and accepts requests
     */
    MemberSessionClient(
            String nodeName, LongSupplier nanoClock, LongSupplier random, Supplier<@Nullable Server> ownLeader) {
        this.nodeName = nodeName;
        this.nanoClock = nanoClock;
        this.random = random;
        this.ownLeader = ownLeader;
        this.relayFence = new RelayFence(nanoClock, this::requestConfirmation);
    }

    /** Sets the transport for leaders with an HTTP port. */
    public synchronized void setHttpTransport(Transport transport) {
        http = transport;
    }

    /** Sets the transport that is used if this node or the leader serves no HTTP. */
    public synchronized void setRespTransport(Transport transport) {
        resp = transport;
    }

    public synchronized void setFenceTransport(FenceTransport transport) {
        fenceTransport = transport;
    }

    /** Sets the Raft term in which this node leads, or {@link SessionHeartbeat#NOT_LEADING}. */
    public synchronized void setLeadingTerm(long raftTerm) {
        leadingTerm = raftTerm;
        sessions.values().forEach(Session::resetBackoff);
        sessions.values().forEach(Session::sendHeartbeatIfDue);
    }

    /** Keeps a session on the leader of this node's group, so that no request has to wait for it. */
    public synchronized void keepOpen(Server leader) {
        getOrCreateSession(leader, ShardGroupTopology.OWN).sendHeartbeatIfDue();
    }

    /**
     * Issues a ticket, usually at once. The future fails if the leader does not confirm the session. It can complete
     * under this object's lock, so dependent actions need an executor.
     *
     * @param ownGroup the number of this node's shard group
     * @param isRelay whether this node's own leader may forward the ticket's writes to other groups
     */
    public CompletableFuture<Ticket> requestTicket(Server leader, int ownGroup, boolean isRelay) {
        if (leader.group() != ShardGroupTopology.OWN) {
            return relayFence.whenFenced(leader).thenCompose(_ -> requestSessionTicket(leader, ownGroup));
        }
        CompletableFuture<Ticket> ticket = requestSessionTicket(leader, ownGroup);
        return isRelay
                ? ticket.thenApply(issued -> new Ticket(issued.session, issued.epoch, issued.number, relayFence))
                : ticket;
    }

    private synchronized CompletableFuture<Ticket> requestSessionTicket(Server leader, int ownGroup) {
        Session session = getOrCreateSession(leader, ownGroup);
        if (session.canIssueTicket()) {
            return CompletableFuture.completedFuture(session.issueTicket());
        }
        if (session.isBackingOff()) {
            return noLeader();
        }
        CompletableFuture<Ticket> ticket = new CompletableFuture<>();
        session.waiters.add(ticket);
        session.sendHeartbeatIfDue();
        return ticket;
    }

    /** Starts to fence the lost relayed writes, so that a later request for this owner does not need the own leader. */
    public void fenceRelayedWrites(Server owner) {
        var _ = relayFence.whenFenced(owner);
    }

    /** The own leader revokes its tickets when it learns of this node's revocations, so these go first. */
    private synchronized CompletableFuture<?> requestConfirmation(Server owner) {
        if (leadingTerm != SessionHeartbeat.NOT_LEADING) {
            // This node's own tickets wait until the owner knows the term, which ends the former leader's session.
            return CompletableFuture.completedFuture(null);
        }
        Server leader = ownLeader.get();
        FenceTransport transport = fenceTransport;
        return leader == null || transport == null || leader.ports().http() == 0
                ? noLeader()
                : requestSessionTicket(leader, ShardGroupTopology.OWN).thenCompose(_ -> transport.send(leader, owner));
    }

    /**
     * Answers a follower's {@link RelayFence} with the epoch of this leader's session on an owner. That owner has then
     * confirmed this leader's revocations, and its term, which ends the session of a former leader.
     *
     * @param owner the leader of another group; null if it is not known
     * @param expectedToken the token of the server that the follower takes for that leader
     */
    public synchronized CompletableFuture<Long> confirmFence(
            @Nullable Server owner, String expectedToken, int ownGroup) {
        return owner == null || !owner.token().equals(expectedToken) || leadingTerm == SessionHeartbeat.NOT_LEADING
                ? noLeader()
                : requestSessionTicket(owner, ownGroup).thenApply(ticket -> ticket.epoch);
    }

    private static <T> CompletableFuture<T> noLeader() {
        return CompletableFuture.failedFuture(new SynapException(ErrorCode.NO_LEADER));
    }

    /** Fails the tickets that wait for a former leader of a group, so that their requests need not wait for its timeout. */
    public synchronized void leaderChanged(int group, String leaderName) {
        for (Session session : sessions.values()) {
            if (session.leader.group() != group) {
                continue;
            }
            if (session.leader.name().equals(leaderName)) {
                session.resetBackoff();
            } else {
                // The failed waiters stay in the list, because the heartbeat in flight identifies its waiters by their
                // list positions.
                session.failWaiters();
            }
        }
    }

    private Session getOrCreateSession(Server leader, int ownGroup) {
        Session session = sessions.computeIfAbsent(leader.token(), _ -> new Session(leader));
        session.leader = leader;
        session.group = leader.group() == ShardGroupTopology.OWN ? ShardGroupTopology.OWN : ownGroup;
        session.recentlyUsed = true;
        return session;
    }

    /** Returns the leaders of other groups that have not confirmed a revocation, and so can still start a lost write. */
    public List<Server> unconfirmedOwners() {
        return unconfirmedOwners;
    }

    private void updateUnconfirmedOwners() {
        unconfirmedOwners = sessions.values().stream()
                .filter(Session::isUnconfirmedOwner)
                .map(session -> session.leader)
                .toList();
    }

    /**
     * Sends the heartbeats that are due, and lets idle sessions expire. It must be called several times a second.
     *
     * @param mayOwnShards whether another group's leader may still serve a shard
     */
    public synchronized void tick(Predicate<Server> mayOwnShards) {
        sessions.values().removeIf(session -> session.updateAndCheckIdle(mayOwnShards));
        updateUnconfirmedOwners();
        sessions.values().forEach(Session::sendHeartbeatIfDue);
    }

    /** The session on one leader. Guarded by the enclosing client, except for the volatile fields. */
    private final class Session {
        /** A random ID that distinguishes this session from this node's earlier sessions on the same leader. */
        final long incarnation = random.getAsLong();

        /**
         * The revocations that the leader has not confirmed. The set is bounded by the issued tickets, because a
         * pending revocation delays further tickets.
         */
        final Set<Long> pendingRevocations = new LinkedHashSet<>();

        /** The pending ticket requests in arrival order. Each belongs to a client's connection or request. */
        final List<CompletableFuture<Ticket>> waiters = new ArrayList<>();

        volatile long epoch = NO_EPOCH;

        /** Set by each use of the session, and cleared by the next idle check. */
        volatile boolean recentlyUsed;

        Server leader;

        /** This node's shard group as sent in heartbeats: its number, or OWN if the leader is in the same group. */
        int group;

        long lastTicketNumber;

        long lastUsedNanos = nanoClock.getAsLong();
        long sentNanos = lastUsedNanos - HEARTBEAT_NANOS;

        /** The send time of the last heartbeat that the leader confirmed. */
        long confirmedNanos;

        /** This node's leading term in the last confirmed heartbeat. */
        long confirmedTerm;

        /** The send time of the first of the consecutive failed heartbeats. */
        long failingSinceNanos;

        boolean heartbeatInFlight;
        boolean lastHeartbeatFailed;

        Session(Server leader) {
            this.leader = leader;
        }

        /**
         * Whether a ticket can be issued at once: the session is open, the leader knows all revocations and the current
         * term, and it has recently confirmed the last heartbeat.
         */
        boolean canIssueTicket() {
            return epoch != NO_EPOCH
                    && !lastHeartbeatFailed
                    && !hasUnconfirmedChanges()
                    && nanoClock.getAsLong() - confirmedNanos < CONFIRMED_NANOS_MAX;
        }

        /** The backoff is a quarter of the outage so far, so that it barely prolongs a short one. */
        boolean isBackingOff() {
            long backoffNanos = Math.min((sentNanos - failingSinceNanos) / 4, BACKOFF_NANOS_MAX);
            return lastHeartbeatFailed && !heartbeatInFlight && nanoClock.getAsLong() - sentNanos < backoffNanos;
        }

        void resetBackoff() {
            failingSinceNanos = nanoClock.getAsLong();
        }

        boolean isLeaderSilent() {
            synchronized (MemberSessionClient.this) {
                return lastHeartbeatFailed && nanoClock.getAsLong() - confirmedNanos > MemberSessionTable.TIMEOUT_NANOS;
            }
        }

        boolean isUnconfirmedOwner() {
            return leader.group() != ShardGroupTopology.OWN && !pendingRevocations.isEmpty();
        }

        private boolean hasUnconfirmedChanges() {
            return !pendingRevocations.isEmpty() || confirmedTerm != leadingTerm;
        }

        Ticket issueTicket() {
            return new Ticket(this, epoch, ++lastTicketNumber, null);
        }

        void revoke(long number) {
            synchronized (MemberSessionClient.this) {
                pendingRevocations.add(number);
                updateUnconfirmedOwners();
                sendHeartbeatIfDue();
            }
        }

        /**
         * Updates the time of last use, and returns whether the session is idle. An idle session can be dropped even
         * with unconfirmed revocations: opening the next session ends this one on the leader, which invalidates all its
         * tickets. A session stays while it holds back requests that would take another way.
         */
        boolean updateAndCheckIdle(Predicate<Server> mayOwnShards) {
            long now = nanoClock.getAsLong();
            boolean holdsRequests = isUnconfirmedOwner() && mayOwnShards.test(leader);
            if (recentlyUsed || !waiters.isEmpty() || holdsRequests) {
                recentlyUsed = false;
                lastUsedNanos = now;
            }
            boolean fencesFormerLeaders = leadingTerm != SessionHeartbeat.NOT_LEADING
                    && group != ShardGroupTopology.OWN
                    && !lastHeartbeatFailed;
            return now - lastUsedNanos
                    > (fencesFormerLeaders ? LEADING_IDLE_NANOS_MAX : MemberSessionTable.TIMEOUT_NANOS);
        }

        void sendHeartbeatIfDue() {
            long now = nanoClock.getAsLong();
            // Send at once for waiting tickets or unconfirmed changes. After a failure, changes alone wait for the
            // regular interval.
            boolean isDue = !waiters.isEmpty()
                    || (hasUnconfirmedChanges() && !lastHeartbeatFailed)
                    || now - sentNanos >= HEARTBEAT_NANOS;
            if (!isDue || heartbeatInFlight) {
                return;
            }
            List<Long> batch =
                    pendingRevocations.stream().limit(REVOCATIONS_PER_HEARTBEAT).toList();
            // The response may release only the current waiters, and only if this heartbeat carries all pending
            // revocations. Later waiters can depend on later revocations.
            int coveredWaiters = batch.size() == pendingRevocations.size() ? waiters.size() : 0;
            SessionHeartbeat heartbeat =
                    new SessionHeartbeat(nodeName, group, incarnation, epoch == NO_EPOCH, leadingTerm, batch);
            heartbeatInFlight = true;
            sentNanos = now;
            var _ = send(heartbeat).whenComplete((response, failure) -> {
                synchronized (MemberSessionClient.this) {
                    heartbeatInFlight = false;
                    if (failure == null && response != NO_EPOCH) {
                        onHeartbeatConfirmed(heartbeat, response, coveredWaiters);
                    } else {
                        LOG.debug("{} has not confirmed the member session", leader.name(), failure);
                        onHeartbeatFailed();
                    }
                }
            });
        }

        private CompletableFuture<Long> send(SessionHeartbeat heartbeat) {
            if (http != null && leader.ports().http() != 0) {
                return http.send(leader, heartbeat);
            }
            return resp != null && leader.ports().resp() != 0 ? resp.send(leader, heartbeat) : noLeader();
        }

        private void onHeartbeatConfirmed(SessionHeartbeat heartbeat, long assignedEpoch, int coveredWaiters) {
            lastHeartbeatFailed = false;
            epoch = assignedEpoch;
            confirmedNanos = sentNanos;
            confirmedTerm = heartbeat.term();
            heartbeat.revoked().forEach(pendingRevocations::remove);
            updateUnconfirmedOwners();
            List<CompletableFuture<Ticket>> releasedWaiters =
                    waiters.subList(0, canIssueTicket() ? waiters.size() : coveredWaiters);
            releasedWaiters.forEach(waiter -> waiter.complete(issueTicket()));
            releasedWaiters.clear();
            sendHeartbeatIfDue();
        }

        private void onHeartbeatFailed() {
            if (!lastHeartbeatFailed) {
                failingSinceNanos = sentNanos;
            }
            lastHeartbeatFailed = true;
            failWaiters();
            waiters.clear();
        }

        void failWaiters() {
            waiters.forEach(waiter -> waiter.completeExceptionally(new SynapException(ErrorCode.NO_LEADER)));
        }
    }
}
