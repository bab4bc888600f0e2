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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sessions of this node on the leaders to which it forwards requests, see {@link MemberSessionTable}. Thread-safe.
 *
 * <p>A ticket is issued only after the leader has confirmed all earlier revocations. So a request that this node has given up cannot
 * start after its repeat. Each session has one heartbeat in flight at a time.
 */
public final class MemberSessionClient {
    /** Sends heartbeats to one of the leader's client ports. */
    public interface Transport {
        /** Completes with the epoch, or with {@link #NO_EPOCH}; fails after a timeout. It does not block. */
        CompletableFuture<Long> send(Server leader, SessionHeartbeat heartbeat);
    }

    /** The permission to forward one connection or one HTTP request. Thread-safe. */
    public static final class Ticket {
        /** For a leader whose version has no sessions. */
        public static final Ticket NONE = new Ticket(null, NO_EPOCH, 0);

        private final @Nullable Session session;
        private final long epoch;
        private final long number;

        private Ticket(@Nullable Session session, long epoch, long number) {
            this.session = session;
            this.epoch = epoch;
            this.number = number;
        }

        /** The encoding that is sent to the leader; null for {@link #NONE}. */
        public @Nullable String text() {
            return session == null ? null : epoch + "." + number;
        }

        /** Gives up the unanswered requests, the waits and the consumers of this ticket. */
        public void revoke() {
            if (session != null) {
                session.revoke(number);
            }
        }

        /** Keeps the session from becoming idle. Returns false if the leader has ended this ticket's epoch. */
        public boolean renew() {
            if (session == null) {
                return true;
            }
            session.used = true;
            return session.epoch == epoch;
        }
    }

    /** The response of a leader whose version has no sessions. */
    public static final long NO_EPOCH = 0;

    /** This many revocations fit into the smallest {@code http.header_bytes_max}. */
    static final int REVOCATIONS_PER_HEARTBEAT = 48;

    private static final Logger LOG = LoggerFactory.getLogger(MemberSessionClient.class);
    private static final long HEARTBEAT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Tickets are issued for this long after a confirmed heartbeat was sent, so that they rarely arrive after the session's end. */
    private static final long CONFIRMED_NANOS_MAX = MemberSessionTable.TIMEOUT_NANOS / 2;

    /** The unused session of a leader stays open this long, because it fences the former leaders of its group. */
    private static final long LEADING_IDLE_NANOS_MAX = TimeUnit.MINUTES.toNanos(5);

    private final String self;
    private final LongSupplier nanos;
    private final LongSupplier random;

    // Guarded by this.

    /** By the leader's token, which identifies its process. */
    private final Map<String, Session> sessions = new HashMap<>();

    private @Nullable Transport http;
    private @Nullable Transport resp;
    private long term = SessionHeartbeat.NOT_LEADING;

    /** @param nanos a monotonic clock */
    MemberSessionClient(String self, LongSupplier nanos, LongSupplier random) {
        this.self = self;
        this.nanos = nanos;
        this.random = random;
    }

    /** Sets the transport for leaders with an HTTP port. */
    public synchronized void useHttp(Transport transport) {
        http = transport;
    }

    /** Sets the transport that is used if this node or the leader serves no HTTP. */
    public synchronized void useResp(Transport transport) {
        resp = transport;
    }

    /** Sets the Raft term in which this node leads, or {@link SessionHeartbeat#NOT_LEADING}. */
    public synchronized void leadsIn(long leadingTerm) {
        term = leadingTerm;
        sessions.values().forEach(Session::sendIfDue);
    }

    /** Keeps a session on the leader of this node's group, so that no request has to wait for it. */
    public synchronized void keepOpen(Server leader) {
        session(leader, ShardGroupTopology.OWN).sendIfDue();
    }

    /**
     * Issues a ticket, usually at once. The result fails if the leader does not confirm the session. It completes under this
     * object's lock, so dependent actions need an executor.
     *
     * @param ownGroup the number of this node's shard group
     * @param isRequired whether the feature level guarantees that the leader has sessions. Otherwise {@link Ticket#NONE} replaces a
     *     failure until the leader has assigned an epoch
     */
    public synchronized CompletableFuture<Ticket> ticket(Server leader, int ownGroup, boolean isRequired) {
        Session session = session(leader, ownGroup);
        session.unsupported &= !isRequired;
        if (session.unsupported) {
            return CompletableFuture.completedFuture(Ticket.NONE);
        }
        if (session.isConfirmed()) {
            return CompletableFuture.completedFuture(session.issue());
        }
        CompletableFuture<Ticket> ticket = new CompletableFuture<>();
        session.waiters.add(ticket);
        session.sendIfDue();
        return isRequired || session.epoch != NO_EPOCH ? ticket : ticket.exceptionally(_ -> Ticket.NONE);
    }

    /** Fails the tickets that wait for a former leader of a group, so that their requests need not wait for its timeout. */
    public synchronized void leaderChanged(int group, String name) {
        for (Session each : sessions.values()) {
            if (each.leader.group() == group && !each.leader.name().equals(name)) {
                // They stay in the list, because the heartbeat in flight has counted them.
                each.failWaiters();
            }
        }
    }

    private Session session(Server leader, int ownGroup) {
        Session session = sessions.computeIfAbsent(leader.token(), _ -> new Session(leader));
        session.leader = leader;
        session.group = leader.group() == ShardGroupTopology.OWN ? ShardGroupTopology.OWN : ownGroup;
        session.used = true;
        return session;
    }

    /** Sends the heartbeats that are due, and lets idle sessions expire. It must be called several times a second. */
    public synchronized void tick() {
        sessions.values().removeIf(Session::checkIdle);
        sessions.values().forEach(Session::sendIfDue);
    }

    /** Guarded by the client, except for the volatile fields. */
    private final class Session {
        final long incarnation = random.getAsLong();

        /** The revocations that the leader has not confirmed. Issued tickets bound them, because they hold up further tickets. */
        final Set<Long> revoked = new LinkedHashSet<>();

        /** In order of arrival. Each belongs to a client's connection or request. */
        final List<CompletableFuture<Ticket>> waiters = new ArrayList<>();

        volatile long epoch = NO_EPOCH;
        volatile boolean used;
        Server leader;
        int group;
        long lastNumber;
        long usedNanos = nanos.getAsLong();
        long sentNanos = usedNanos - HEARTBEAT_NANOS;
        long confirmedNanos;
        long confirmedTerm;
        boolean inFlight;
        boolean failing;
        boolean unsupported;

        Session(Server leader) {
            this.leader = leader;
        }

        boolean isConfirmed() {
            return epoch != NO_EPOCH && !hasChanges() && nanos.getAsLong() - confirmedNanos < CONFIRMED_NANOS_MAX;
        }

        private boolean hasChanges() {
            return !revoked.isEmpty() || confirmedTerm != term;
        }

        Ticket issue() {
            return new Ticket(this, epoch, ++lastNumber);
        }

        void revoke(long number) {
            synchronized (MemberSessionClient.this) {
                revoked.add(number);
                sendIfDue();
            }
        }

        /** An idle session can be dropped with its revocations, because the first heartbeat of the next one ends it. */
        boolean checkIdle() {
            long now = nanos.getAsLong();
            if (used || !waiters.isEmpty()) {
                used = false;
                usedNanos = now;
            }
            boolean fences = term != SessionHeartbeat.NOT_LEADING && group != ShardGroupTopology.OWN && !failing;
            return now - usedNanos > (fences ? LEADING_IDLE_NANOS_MAX : MemberSessionTable.TIMEOUT_NANOS);
        }

        void sendIfDue() {
            long now = nanos.getAsLong();
            boolean isDue = !waiters.isEmpty() || (hasChanges() && !failing) || now - sentNanos >= HEARTBEAT_NANOS;
            if (!isDue || inFlight || unsupported) {
                return;
            }
            List<Long> batch = revoked.stream().limit(REVOCATIONS_PER_HEARTBEAT).toList();
            // Those that arrive later can depend on revocations that this heartbeat does not have.
            int covered = batch.size() == revoked.size() ? waiters.size() : 0;
            SessionHeartbeat heartbeat = new SessionHeartbeat(self, group, incarnation, epoch == NO_EPOCH, term, batch);
            inFlight = true;
            sentNanos = now;
            var _ = send(heartbeat).whenComplete((response, failure) -> {
                synchronized (MemberSessionClient.this) {
                    inFlight = false;
                    if (failure == null && response != NO_EPOCH) {
                        confirmed(heartbeat, response, covered);
                    } else {
                        LOG.debug("{} has not confirmed the member session", leader.name(), failure);
                        unsupported = failure == null && epoch == NO_EPOCH;
                        failed();
                    }
                }
            });
        }

        private CompletableFuture<Long> send(SessionHeartbeat heartbeat) {
            if (http != null && leader.ports().http() != 0) {
                return http.send(leader, heartbeat);
            }
            return resp != null && leader.ports().resp() != 0
                    ? resp.send(leader, heartbeat)
                    : CompletableFuture.failedFuture(new SynapException(ErrorCode.NO_LEADER));
        }

        private void confirmed(SessionHeartbeat heartbeat, long assignedEpoch, int covered) {
            failing = false;
            epoch = assignedEpoch;
            confirmedNanos = sentNanos;
            confirmedTerm = heartbeat.term();
            heartbeat.revoked().forEach(revoked::remove);
            List<CompletableFuture<Ticket>> served = waiters.subList(0, isConfirmed() ? waiters.size() : covered);
            served.forEach(each -> each.complete(issue()));
            served.clear();
            sendIfDue();
        }

        private void failed() {
            failing = true;
            failWaiters();
            waiters.clear();
        }

        void failWaiters() {
            waiters.forEach(each -> each.completeExceptionally(new SynapException(ErrorCode.NO_LEADER)));
        }
    }
}
