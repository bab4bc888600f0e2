package io.synap.server.cluster.membership;

import io.synap.replication.log.ReplicatedLog;
import io.synap.replication.raft.ClusterStatus;
import io.synap.replication.raft.MemberCapabilities;
import io.synap.replication.raft.MemberDiskLatencies;
import io.synap.replication.raft.MemberStatus;
import io.synap.replication.raft.RaftNode;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.MemberSessionClient;
import io.synap.server.core.topology.SessionHeartbeat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Transfers the leadership to another voter, without a reload. Confined to the thread that changes the role. Clients
 * wait for some milliseconds. Without member links they have to connect again.
 *
 * <p>A leader whose own disk prevents the commit of its last operations transfers the leadership without that commit, and reloads.
 */
final class LeadershipTransfer {
    /** Why the leadership is transferred, which decides what the successor needs. */
    enum Reason {
        /** The successor must hold the data, or have about the limit of this member, as in a full cache. */
        DRAIN("it is drained"),
        /** As {@link #DRAIN} if there is such a voter. Otherwise any will do, because one would be elected anyway. */
        SHUTDOWN("it shuts down"),
        /** The successor must hold the data, or have a higher limit, so that small members do not take turns. */
        OUT_OF_MEMORY("the data exceeds its memory.max"),
        /** As {@link #DRAIN}, and the successor must have a much faster disk. */
        SLOW_DISK("its disk is much slower than those of its followers"),
        /** As {@link #DRAIN}, and the successor must have a fast disk with space above its reserve. */
        DISK_RESERVE("its disk is below the reserve, or cannot write history files"),
        /** As {@link #DRAIN}. A successor that is below its reserve can still have space for its log. */
        DISK_FULL("its disk is full");

        private final String description;

        Reason(String description) {
            this.description = description;
        }

        String description() {
            return description;
        }
    }

    /**
     * One transfer.
     *
     * @param successor empty for an up-to-date voter
     * @param client the client that keeps its connection for the response; 0 for none
     * @param deadlineNanos the transfer does not begin later, when its caller may have given up
     */
    record Request(Reason reason, String successor, long client, long deadlineNanos) {
        Request(Reason reason, String successor, long client) {
            this(reason, successor, client, System.nanoTime() + BEGIN_NANOS_MAX);
        }

        Request(Reason reason) {
            this(reason, "", 0);
        }

        boolean isExpired() {
            return System.nanoTime() - deadlineNanos > 0;
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(LeadershipTransfer.class);
    private static final long BEGIN_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long COMMIT_MILLIS_MAX = 1_000;

    /** Enough for a few slow flushes, and less than clients wait for a leader. */
    private static final long SLOW_COMMIT_MILLIS_MAX = 6_000;

    private static final long NOTICE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);

    /** A smaller lag is only that of the entries in flight. */
    private static final long CURRENT_LAG_MAX = 16;

    private final DataNode node;
    private final ReplicatedLog log;
    private final MemberCapabilitiesCache capabilitiesCache;
    private final Map<Reason, Long> counts = new ConcurrentHashMap<>();

    LeadershipTransfer(DataNode node, ReplicatedLog log, MemberCapabilitiesCache capabilitiesCache) {
        this.node = node;
        this.log = log;
        this.capabilitiesCache = capabilitiesCache;
    }

    /** The transfers for a reason that needed no reload. Any thread can call this. */
    long count(Reason reason) {
        return counts.getOrDefault(reason, 0L);
    }

    /** @throws IOException if this member still leads; the message has the reason */
    void run(RaftNode raftNode, Request request) throws IOException, InterruptedException {
        ClusterStatus status = raftNode.status();
        MemberDiskLatencies disks = raftNode.diskLatencies();
        List<String> successors = successors(status, request, disks);
        stopWrites(request);
        // The successor must not fence the requests that this member still has in flight to other shard groups.
        MemberSessionClient sessions = Objects.requireNonNull(node.leadership()).sessionClient();
        sessions.leadsIn(SessionHeartbeat.NOT_LEADING);
        long begin = System.nanoTime();
        LOG.atLevel(request.reason() == Reason.DRAIN || request.reason() == Reason.SHUTDOWN ? Level.INFO : Level.WARN)
                .log(
                        "{} transfers the leadership of term {} to {}, because {}; its flush latency is {} ms",
                        status.leader(),
                        status.term(),
                        String.join(" or ", successors),
                        request.reason().description(),
                        disks.ownMillis());
        awaitDependents(begin + NOTICE_NANOS_MAX);
        // The commit needs the flush that is running and at least one more.
        boolean hurries = request.reason() == Reason.SHUTDOWN || 2 * disks.ownMillis() > SLOW_COMMIT_MILLIS_MAX;
        boolean committed = log.prepareTransfer(hurries ? COMMIT_MILLIS_MAX : SLOW_COMMIT_MILLIS_MAX);
        // The LeaderStallWatchdog can have ended the leadership during the wait.
        boolean leads = committed || raftNode.status().leader().equals(status.leader());
        boolean waitsForOwnDisk = !committed && !disks.fasterQuorum().isEmpty();
        if (request.reason() != Reason.SHUTDOWN && (!leads || waitsForOwnDisk)) {
            // This member will not answer its requests to other shard groups, so the successor must fence them.
            sessions.leadsIn(status.term());
            // This ends the read lease, for which the successor of a transfer does not wait.
            log.stepDown(new IOException("its last entries were not committed in time"));
            // If no successor takes over, the reload ends the leadership.
            var _ = raftNode.transferLeadership(status.term(), successors);
            return;
        }
        if (committed) {
            if (!LeaderForwardingPolicy.servesOwnClients(node)) {
                var _ = node.clients().disconnect(client -> client.id() != request.client());
            }
            if (raftNode.transferLeadership(status.term(), successors)) {
                counts.merge(request.reason(), 1L, Long::sum);
                log.becomeFollower();
                node.become(ReplicationRole.REPLICA);
                LOG.info(
                        "this server has given up the leadership, and did not write for {} ms",
                        TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin));
                return;
            }
            log.becomeLeader(status.term(), raftNode);
        }
        node.become(ReplicationRole.REPLICA);
        sessions.leadsIn(status.term());
        node.become(ReplicationRole.PRIMARY);
        throw new IOException(committed ? "no other member takes over" : "the members do not agree in time");
    }

    /** A member that first hears of the successor would take this one for failed, and abort its requests in flight. */
    private void awaitDependents(long deadlineNanos) {
        AtomicInteger dependents =
                Objects.requireNonNull(node.leadership()).links().dependents();
        while (dependents.get() > 0 && System.nanoTime() - deadlineNanos < 0) {
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    private void stopWrites(Request request) throws IOException {
        if (request.isExpired()) {
            throw new IOException("the leader is busy, and has not started the leadership transfer; retry later");
        }
        while (node.longScriptLocks().isAnyHeld() || !node.tryBecome(ReplicationRole.LOADING)) {
            LockSupport.parkNanos(POLL_NANOS);
            if (request.isExpired() || Thread.currentThread().isInterrupted()) {
                throw new IOException("a script is running on the leader, which keeps its leadership; retry after the"
                        + " script, or stop it with SCRIPT KILL");
            }
        }
    }

    private List<String> successors(ClusterStatus status, Request request, MemberDiskLatencies disks)
            throws IOException {
        List<String> candidates = request.reason() == Reason.DRAIN ? inRotation(status) : status.successors();
        List<String> voters = candidates.stream()
                .filter(name -> request.reason() != Reason.SLOW_DISK
                        || disks.fasterQuorum().contains(name))
                .filter(name -> request.successor().isEmpty() || name.equals(request.successor()))
                .toList();
        if (voters.isEmpty()) {
            throw new IOException(
                    request.successor().isEmpty()
                            ? "no other member can lead now; './synap cluster status' shows them"
                            : request.successor() + " does not answer the leader");
        }
        Map<String, MemberStatus> responses = capabilitiesCache.fetch(voters);
        List<String> suitable = new ArrayList<>();
        List<String> objections = new ArrayList<>();
        for (String name : voters) {
            MemberStatus response = responses.get(name);
            if (response == null) {
                objections.add(name + " does not answer");
            } else if (request.reason() == Reason.DISK_RESERVE
                    && (response.isBelowDiskReserve() || !disks.isFast(name))) {
                objections.add(name + " is not known to have a fast disk with space");
            } else if (hasMemory(response.capabilities().memoryBytesMax(), request.reason())) {
                suitable.add(name);
            } else {
                objections.add(name + " has a memory.max of "
                        + (response.capabilities().memoryBytesMax() >> 20) + MemberCapabilities.MEGABYTES);
            }
        }
        if (suitable.isEmpty() && request.reason() != Reason.SHUTDOWN) {
            throw new IOException("no successor can take over the "
                    + Math.ceilDiv(node.budget().usedBytes(), 1 << 20) + MemberCapabilities.MEGABYTES + " of data: "
                    + String.join(", ", objections));
        }
        // A slow disk delays all requests, and one below its reserve refuses only some.
        List<String> fast = preferring(suitable, name -> !disks.isSlow(name));
        return suitable.isEmpty()
                ? voters
                : preferring(
                        fast,
                        name -> !Objects.requireNonNull(responses.get(name)).isBelowDiskReserve());
    }

    /** The voters that meet a condition, or all if none does. */
    private static List<String> preferring(List<String> voters, Predicate<String> condition) {
        List<String> preferred = voters.stream().filter(condition).toList();
        return preferred.isEmpty() ? voters : preferred;
    }

    /**
     * The up-to-date voters in round-robin order, so that a drained member is the last to lead again; then the others. The names descend,
     * because maintenance usually ascends.
     */
    private static List<String> inRotation(ClusterStatus status) {
        Comparator<String> byLag = Comparator.comparingLong(name ->
                Math.max(CURRENT_LAG_MAX, status.member(name).orElseThrow().lag()));
        return status.successors().stream()
                .sorted(byLag.thenComparing(name -> name.compareTo(status.leader()) > 0)
                        .thenComparing(Comparator.reverseOrder()))
                .toList();
    }

    private boolean hasMemory(long limit, Reason reason) {
        long own = capabilitiesCache.own().memoryBytesMax();
        return limit >= node.budget().usedBytes()
                || (reason == Reason.OUT_OF_MEMORY
                        ? MemberCapabilities.isMoreMemory(limit, own)
                        : !MemberCapabilities.isMoreMemory(own, limit));
    }
}
