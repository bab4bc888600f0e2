package io.synap.client.room;

import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Caller;
import io.synap.protocol.error.ErrorCode;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * A worker's membership in a group, from the latest response of the server. Thread-safe. The worker's thread joins,
 * sends heartbeats and releases partitions; handlers check whether the member still owns a partition.
 */
final class ConsumerGroupMembership {
    /** The time that handlers trust the last response. */
    private static final long FRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    /** The number of heartbeats per session timeout. */
    private static final int BEATS = 3;
    /** The assignment poll interval; a poll costs the server one read. */
    private static final Duration ASSIGNMENT_POLL_INTERVAL = Duration.ofMillis(500);

    private final Groups groups;
    private final String group;
    private final String member;
    private final Optional<Duration> sessionTimeout;
    /** Locked while a request is in progress, so that threads which ask at the same time share the response. */
    private final Object asking = new Object();

    private volatile MemberAssignment place;
    /** When the request was sent whose answer is known. */
    private volatile long answeredNanos;
    /** When the session was last renewed. */
    private volatile long beatNanos;

    private ConsumerGroupMembership(Groups groups, String group, String member, Optional<Duration> sessionTimeout) {
        this.groups = groups;
        this.group = group;
        this.member = member;
        this.sessionTimeout = sessionTimeout;
        long now = System.nanoTime();
        this.place = Caller.await(groups.follow(group, member, sessionTimeout, 0));
        this.answeredNanos = now;
        this.beatNanos = now;
    }

    /** Joins the group and replaces an existing member of the same name. */
    static ConsumerGroupMembership join(Groups groups, String group, String member, Optional<Duration> sessionTimeout) {
        return new ConsumerGroupMembership(groups, group, member, sessionTimeout);
    }

    MemberAssignment place() {
        return place;
    }

    /** The interval between calls of {@link #keep}. */
    Duration pause() {
        Duration part = place.assignment().sessionTimeout().dividedBy(2 * BEATS);
        return part.compareTo(ASSIGNMENT_POLL_INTERVAL) < 0 ? part : ASSIGNMENT_POLL_INTERVAL;
    }

    /**
     * Renews the session if it is due, and checks the assignment.
     *
     * @throws SynapClientException MEMBER_NOT_FOUND, MEMBER_REPLACED; other errors while the server cannot be reached
     */
    void keep() {
        heartbeatIfDue();
        synchronized (asking) {
            ask();
        }
    }

    /** Renews the session if it is due. */
    void heartbeatIfDue() {
        long now = System.nanoTime();
        if (now - beatNanos >= sessionNanos() / BEATS) {
            Caller.await(groups.heartbeat(group, member));
            beatNanos = now;
        }
    }

    private void ask() {
        long now = System.nanoTime();
        update(Caller.await(groups.place(group, member)), now);
    }

    private void update(MemberAssignment next, long askedNanos) {
        if (!next.epoch().equals(place.epoch())) {
            throw SynapClientException.of(ClientFault.MEMBER_REPLACED);
        }
        place = next;
        answeredNanos = askedNanos;
    }

    /** Releases revoked partitions, unless the assignment has changed meanwhile. */
    void release() {
        long now = System.nanoTime();
        synchronized (asking) {
            update(Caller.await(groups.follow(group, member, sessionTimeout, place.generation())), now);
        }
        beatNanos = now;
    }

    /**
     * Whether an event of the partition may be processed. This asks the server unless its last answer is recent. If the
     * server cannot be reached, the answer is yes until the session expires, because no other member gets the partition
     * before.
     */
    boolean owns(int partition) {
        if (System.nanoTime() - answeredNanos > FRESH_NANOS && groups.isConnected()) {
            synchronized (asking) {
                try {
                    if (System.nanoTime() - answeredNanos > FRESH_NANOS) {
                        ask();
                    }
                } catch (SynapClientException e) {
                    if (isOver(e)) {
                        return false;
                    }
                }
            }
        }
        return place.has(partition) && !isOverdue();
    }

    /** Whether this failure means that the membership has ended. */
    static boolean isOver(SynapClientException failure) {
        return failure.is(ErrorCode.MEMBER_NOT_FOUND)
                || failure.is(ErrorCode.GROUP_NOT_FOUND)
                || failure.is(ClientFault.MEMBER_REPLACED)
                || failure.is(ClientFault.CLIENT_CLOSED);
    }

    /** Whether the session may have expired because no heartbeat reached the server. */
    boolean isOverdue() {
        return System.nanoTime() - beatNanos > sessionNanos();
    }

    long sessionNanos() {
        return place.assignment().sessionTimeout().toNanos();
    }

    /** Leaves the group, so that other members take over at once. */
    void leave() {
        Caller.await(groups.leave(group, member));
    }
}
