package io.synap.server.simulation.workload;

import java.io.Closeable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Derives when a leader must have ended what a member has forwarded (decision 101): after the session timeout, which
 * follows from the injected faults, or before a later write, whatever the faults. Confined to simulated threads. Members
 * are identified by their addresses.
 */
final class MemberSessionExpiry {
    /** The session timeout of ten seconds, with a margin for clock drift and for a heartbeat in flight. */
    private static final Duration TIMEOUT = Duration.ofSeconds(13);

    private record Fault(String member, long begin) {}

    private final LongSupplier clock;
    private final long timeoutNanos;
    private final List<Fault> cutOffs = new ArrayList<>();
    private final List<Fault> pauses = new ArrayList<>();
    private long lastTimeoutRestart;

    MemberSessionExpiry(LongSupplier clock, int groups) {
        this.clock = clock;
        // A request for another shard group passes two sessions, which can expire one after the other.
        timeoutNanos = TIMEOUT.toNanos() * Math.min(groups, 2);
    }

    Closeable cutOff(String member) {
        Fault fault = new Fault(member, clock.getAsLong());
        cutOffs.add(fault);
        return () -> cutOffs.remove(fault);
    }

    Closeable paused(String member) {
        Fault fault = new Fault(member, clock.getAsLong());
        pauses.add(fault);
        return () -> {
            pauses.remove(fault);
            lastTimeoutRestart = clock.getAsLong();
        };
    }

    void restartTimeouts() {
        lastTimeoutRestart = clock.getAsLong();
    }

    /** Returns since when the member has been cut off, or {@link Request#NEVER} if it is not. */
    long cutOffSince(String member) {
        return cutOffs.stream()
                .filter(fault -> fault.member.equals(member))
                .mapToLong(Fault::begin)
                .min()
                .orElse(Request.NEVER);
    }

    /** Returns whether the member is cut off, and has been for so long that it has no session on any leader. */
    boolean hasExpired(String member) {
        return unpausedNanosSince(cutOffSince(member), member) > timeoutNanos;
    }

    /**
     * Returns whether a request that its member has given up can no longer start or wait. The leader has either
     * received the revocation of its ticket, or ended the session. An earlier heartbeat that arrives late can renew the
     * session once more.
     */
    boolean isFenced(Request request) {
        return request.abandonedAt != Request.NEVER
                && (hasExpired(request.member)
                        || unpausedNanosSince(request.abandonedAt, request.member) > 2 * timeoutNanos);
    }

    /**
     * Returns whether a later write has needed a ticket that the member issues only after the revocation of the lost
     * write's ticket. This involves no timeout, so it also holds across pauses. Another client's connection can have an
     * older ticket, except over HTTP.
     */
    static boolean isFencedBy(Request lost, Request later, ClusterClient.Transport laterTransport) {
        boolean isWrite = later.succeeded() && later.command.retry() != Command.Retry.ALWAYS;
        boolean followsLoss = later.attempts == 1 && later.begin > lost.abandonedAt;
        boolean hasNewTicket = later.client.equals(lost.client) || laterTransport == ClusterClient.Transport.HTTP;
        return isWrite && followsLoss && hasNewTicket && later.member.equals(lost.member);
    }

    /** A leader does not count its own pause, and any other member can be the leader. */
    private long unpausedNanosSince(long since, String member) {
        return pauses.stream().allMatch(fault -> fault.member.equals(member))
                ? clock.getAsLong() - Math.max(since, lastTimeoutRestart)
                : 0;
    }
}
