package io.synap.server.core.topology;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sessions of the nodes that forward requests to this one. Thread-safe. The other end is a {@link MemberSessionClient}.
 *
 * <p>A heartbeat opens a session, and this table assigns its epoch. Each forwarded connection or HTTP request presents a ticket,
 * which is that epoch and a number. A ticket is valid until its member revokes it or its session ends. Then its connection is
 * closed, with its parked requests, waits and consumers, and a ticket that has not arrived yet is refused. A session ends when
 *
 * <ul>
 *   <li>it has had no heartbeat for {@link #TIMEOUT_NANOS},
 *   <li>another incarnation of its member opens a session, or
 *   <li>its member has led a shard group, and a leader of a later term sends a heartbeat.
 * </ul>
 *
 * <p>An epoch is never used again. Nothing is stored, because connections and the node's token end with the process.
 */
public final class MemberSessionTable {
    /** The connection on which a ticket has arrived. */
    public interface Connection {
        /** Completes when no further request of the ticket can start. It neither blocks nor calls the table on this thread. */
        CompletableFuture<Void> close();
    }

    static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /**
     * The maximum number of revoked tickets stored per session. Beyond it, the lowest number is evicted, and all
     * numbers up to the highest evicted one count as revoked.
     */
    static final int REVOKED_MAX = 4096;

    private static final Logger LOG = LoggerFactory.getLogger(MemberSessionTable.class);

    /**
     * A longer gap between two calls of {@link #expire} counts as a pause of this process, not as missed heartbeats.
     */
    private static final long TICK_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

    private static final class Session {
        final long epoch;
        final Map<Long, Connection> connections = new HashMap<>();
        final NavigableSet<Long> revoked = new TreeSet<>();
        SessionHeartbeat heartbeat;

        /** The highest ticket number dropped from {@link #revoked}; all numbers up to it count as revoked. */
        long highestEvicted;

        /** The time since the last heartbeat, excluding pauses of this process. */
        long silentNanos;

        Session(long epoch, SessionHeartbeat heartbeat) {
            this.epoch = epoch;
            this.heartbeat = heartbeat;
        }
    }

    private final LongSupplier nanoClock;

    // Guarded by this.
    private final Map<Long, Session> sessionsByEpoch = new HashMap<>();
    private long lastEpoch;
    private long lastTickNanos;

    /** Completes when the connections of all invalid tickets are closed. */
    private CompletableFuture<Void> pendingCloses = CompletableFuture.completedFuture(null);

    /** @param nanoClock a monotonic clock */
    MemberSessionTable(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.lastTickNanos = nanoClock.getAsLong();
    }

    /**
     * Opens or renews a session. The result is its epoch, and completes when the connections of all invalid tickets are closed.
     *
     * @throws SynapException NO_LEADER if the sender claims to lead a group that has a later leader
     */
    public synchronized CompletableFuture<Long> heartbeat(SessionHeartbeat heartbeat) {
        // An incarnation is the random ID that the sender chooses for each session it opens.
        Session existing = sessionsByEpoch.values().stream()
                .filter(other -> other.heartbeat.incarnation() == heartbeat.incarnation())
                .findAny()
                .orElse(null);
        if (existing == null && heartbeat.isFirst()) {
            endSessions(other -> heartbeat.hasSameMember(other.heartbeat), "it has opened another session");
        }
        if (sessionsByEpoch.values().stream().anyMatch(other -> other.heartbeat.hasLaterTerm(heartbeat))) {
            throw new SynapException(ErrorCode.NO_LEADER, "the sender's shard group has a leader of a later term");
        }
        Session session = existing == null ? new Session(++lastEpoch, heartbeat) : existing;
        sessionsByEpoch.put(session.epoch, session);
        session.heartbeat = heartbeat;
        session.silentNanos = 0;
        endSessions(other -> heartbeat.hasLaterTerm(other.heartbeat), "its shard group has another leader");
        heartbeat.revoked().forEach(number -> revoke(session, number));
        return pendingCloses.thenApply(_ -> session.epoch);
    }

    private void revoke(Session session, long number) {
        Connection connection = session.connections.remove(number);
        if (connection != null) {
            close(connection);
        }
        session.revoked.add(number);
        if (session.revoked.size() > REVOKED_MAX) {
            session.highestEvicted = Math.max(session.highestEvicted, session.revoked.removeFirst());
        }
    }

    /**
     * Registers the connection of a ticket, see {@link MemberSessionClient.Ticket#text}.
     *
     * @return the action that removes the connection when it has ended; null if the ticket is not valid
     */
    public @Nullable Runnable admit(String ticket, Connection connection) {
        int dot = ticket.indexOf('.');
        try {
            return dot < 0
                    ? null
                    : admit(
                            Long.parseLong(ticket, 0, dot, 10),
                            Long.parseLong(ticket, dot + 1, ticket.length(), 10),
                            connection);
        } catch (NumberFormatException e) {
            return null;
        }
    }

    private synchronized @Nullable Runnable admit(long epoch, long number, Connection connection) {
        Session session = sessionsByEpoch.get(epoch);
        if (session == null || number <= session.highestEvicted || session.revoked.contains(number)) {
            return null;
        }
        return session.connections.putIfAbsent(number, connection) == null ? () -> remove(session, number) : null;
    }

    private synchronized void remove(Session session, long number) {
        session.connections.remove(number);
    }

    /** Ends the sessions of silent members. It must be called several times a second. */
    public synchronized void expire() {
        long now = nanoClock.getAsLong();
        long elapsed = Math.min(now - lastTickNanos, TICK_NANOS_MAX);
        lastTickNanos = now;
        sessionsByEpoch.values().forEach(session -> session.silentNanos += elapsed);
        endSessions(session -> session.silentNanos > TIMEOUT_NANOS, "it has stopped sending heartbeats");
    }

    private void endSessions(Predicate<Session> filter, String reason) {
        List<Session> ended = sessionsByEpoch.values().stream().filter(filter).toList();
        for (Session session : ended) {
            sessionsByEpoch.remove(session.epoch);
            if (!session.connections.isEmpty()) {
                LOG.info(
                        "the session of {}{} with epoch {} and {} forwarded connections ends, because {}",
                        session.heartbeat.member(),
                        session.heartbeat.group() == ShardGroupTopology.OWN
                                ? ""
                                : " in group " + session.heartbeat.group(),
                        session.epoch,
                        session.connections.size(),
                        reason);
            }
            session.connections.values().forEach(this::close);
        }
    }

    private void close(Connection connection) {
        pendingCloses = CompletableFuture.allOf(pendingCloses, connection.close());
    }
}
