package io.synap.client.room;

import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Caller;
import io.synap.protocol.error.ErrorCode;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A worker's membership in a Kafka-style consumer group, with the partition assignment that the server last reported.
 * Thread-safe. The worker's thread joins, sends heartbeats and releases partitions; handlers check whether the member
 * still owns a partition.
 */
final class ConsumerGroupMembership {
    /** Joining with this generation replaces an existing member of the same name. */
    private static final int INITIAL_JOIN_GENERATION = 0;

    /** The TTL of the cached assignment, within which handlers do not ask the server. */
    private static final long ASSIGNMENT_CACHE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    /** The number of heartbeats per session timeout. */
    private static final int HEARTBEATS_PER_SESSION = 3;

    /** The assignment poll interval; a poll costs the server one read. */
    private static final Duration ASSIGNMENT_POLL_INTERVAL = Duration.ofMillis(500);

    private final Groups groups;
    private final String group;
    private final String member;
    private final Optional<Duration> sessionTimeout;
    /** Held during an assignment request, so that concurrent callers share one response. A monitor would pin them. */
    private final ReentrantLock refreshLock = new ReentrantLock();

    private volatile MemberAssignment memberAssignment;
    /** The send time of the request that returned the cached assignment. */
    private volatile long refreshedNanos;
    /** When the session was last renewed. */
    private volatile long heartbeatNanos;

    private ConsumerGroupMembership(Groups groups, String group, String member, Optional<Duration> sessionTimeout) {
        this.groups = groups;
        this.group = group;
        this.member = member;
        this.sessionTimeout = sessionTimeout;
        long now = System.nanoTime();
        this.memberAssignment =
                Caller.await(groups.joinCooperatively(group, member, sessionTimeout, INITIAL_JOIN_GENERATION));
        this.refreshedNanos = now;
        this.heartbeatNanos = now;
    }

    /** Joins the group and replaces an existing member of the same name. */
    static ConsumerGroupMembership join(Groups groups, String group, String member, Optional<Duration> sessionTimeout) {
        return new ConsumerGroupMembership(groups, group, member, sessionTimeout);
    }

    MemberAssignment memberAssignment() {
        return memberAssignment;
    }

    /** Returns the interval between calls of {@link #heartbeatAndRefresh}. */
    Duration pollInterval() {
        Duration halfHeartbeatInterval =
                memberAssignment.assignment().sessionTimeout().dividedBy(2 * HEARTBEATS_PER_SESSION);
        return halfHeartbeatInterval.compareTo(ASSIGNMENT_POLL_INTERVAL) < 0
                ? halfHeartbeatInterval
                : ASSIGNMENT_POLL_INTERVAL;
    }

    /**
     * Renews the session if it is due, and checks the assignment.
     *
     * @throws SynapClientException MEMBER_NOT_FOUND, MEMBER_REPLACED; other errors while the server cannot be reached
     */
    void heartbeatAndRefresh() {
        heartbeatIfDue();
        refreshLock.lock();
        try {
            refreshAssignment();
        } finally {
            refreshLock.unlock();
        }
    }

    /** Renews the session if it is due. */
    void heartbeatIfDue() {
        long now = System.nanoTime();
        if (now - heartbeatNanos >= sessionNanos() / HEARTBEATS_PER_SESSION) {
            Caller.await(groups.heartbeat(group, member));
            heartbeatNanos = now;
        }
    }

    private void refreshAssignment() {
        long now = System.nanoTime();
        update(Caller.await(groups.memberAssignment(group, member)), now);
    }

    private void update(MemberAssignment next, long requestNanos) {
        // A different member epoch means that another worker has joined under the same name.
        if (!next.epoch().equals(memberAssignment.epoch())) {
            throw SynapClientException.of(ClientFault.MEMBER_REPLACED);
        }
        memberAssignment = next;
        refreshedNanos = requestNanos;
    }

    /**
     * Hands revoked partitions back by rejoining with the current generation, so that the server can reassign them.
     * This has no such effect if the assignment has changed meanwhile.
     */
    void releaseRevokedPartitions() {
        long now = System.nanoTime();
        refreshLock.lock();
        try {
            update(
                    Caller.await(
                            groups.joinCooperatively(group, member, sessionTimeout, memberAssignment.generation())),
                    now);
        } finally {
            refreshLock.unlock();
        }
        heartbeatNanos = now;
    }

    /**
     * Whether this member owns the partition. Refreshes the assignment unless it is recent. If the server is
     * unreachable, ownership lasts until the session expires, because the partition cannot be reassigned earlier.
     */
    boolean owns(int partition) {
        if (System.nanoTime() - refreshedNanos > ASSIGNMENT_CACHE_NANOS && groups.isConnected()) {
            refreshLock.lock();
            try {
                if (System.nanoTime() - refreshedNanos > ASSIGNMENT_CACHE_NANOS) {
                    refreshAssignment();
                }
            } catch (SynapClientException e) {
                if (endsMembership(e)) {
                    return false;
                }
            } finally {
                refreshLock.unlock();
            }
        }
        return memberAssignment.has(partition) && !isSessionOverdue();
    }

    /** Whether this failure means that the membership has ended. */
    static boolean endsMembership(SynapClientException failure) {
        return failure.is(ErrorCode.MEMBER_NOT_FOUND)
                || failure.is(ErrorCode.GROUP_NOT_FOUND)
                || failure.is(ClientFault.MEMBER_REPLACED)
                || failure.is(ClientFault.CLIENT_CLOSED);
    }

    /** Whether the session may have expired because no heartbeat reached the server. */
    boolean isSessionOverdue() {
        return System.nanoTime() - heartbeatNanos > sessionNanos();
    }

    long sessionNanos() {
        return memberAssignment.assignment().sessionTimeout().toNanos();
    }

    /** Leaves the group, so that other members take over at once. */
    void leave() {
        Caller.await(groups.leave(group, member));
    }
}
