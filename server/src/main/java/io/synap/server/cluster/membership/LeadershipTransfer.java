package io.synap.server.cluster.membership;

import io.synap.replication.log.ReplicatedLog;
import io.synap.replication.raft.ClusterStatus;
import io.synap.replication.raft.MemberCapabilities;
import io.synap.replication.raft.MemberDiskLatencies;
import io.synap.replication.raft.MemberStatus;
import io.synap.replication.raft.RaftNode;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.replication.scheduler.Deadline;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.MemberSessionClient;
import io.synap.server.core.topology.SessionHeartbeat;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Transfers the Raft leadership to another voter. Confined to the role change thread.
 *
 * <p>A leader executes writes before they are committed, so it normally has to reload its data when it steps down. A
 * transfer avoids that by stopping writes and committing all executed operations first. Clients wait for a few
 * milliseconds; they must reconnect only if this node cannot serve them as a follower.
 *
 * <p>If the leader's own disk keeps its last operations from being committed, it transfers the leadership without that
 * commit, and reloads.
 */
final class LeadershipTransfer {
    /**
     * Why the leadership is transferred, which decides what the successor needs. Except for a drain and a shutdown, it
     * also needs {@linkplain DiskHandoverPolicy#hasSpaceToLead disk space}.
     */
    enum Reason {
        /**
         * An operator drains this member. The successor must have enough memory for the data, or about the same limit
         * as this member; the latter applies to a cache that is always at its limit.
         */
        DRAIN("it is drained"),
        /**
         * Prefers a successor that qualifies for {@link #DRAIN}. Otherwise any voter will do, because one would be
         * elected anyway.
         */
        SHUTDOWN("it shuts down"),
        /**
         * The successor must have enough memory for the data, or a higher limit, so that the leadership does not bounce
         * between small members.
         */
        OUT_OF_MEMORY("the data exceeds its memory.max"),
        /** The successor must qualify for {@link #DRAIN}, and have a much faster disk. */
        SLOW_DISK("its disk is much slower than those of its followers"),
        /** The successor must qualify for {@link #DRAIN}, and have a fast disk with space above its reserve. */
        DISK_RESERVE("its disk is below the reserve, or cannot write history files"),
        /**
         * The successor must qualify for {@link #DRAIN}. It may be below its disk reserve, because it can still have
         * space for its log.
         */
        DISK_FULL("its disk is full"),
        /**
         * A rolling upgrade is in progress, see {@link UpgradeHandoverPolicy}. The successor must qualify for {@link
         * #DRAIN}.
         */
        UPGRADE("only release 1.2 can execute job commands until all members are upgraded");

        private final String description;

        Reason(String description) {
            this.description = description;
        }

        /** Whether the leader itself has decided on the transfer, and can stay if there is no good successor. */
        boolean isAutomatic() {
            return this != DRAIN && this != SHUTDOWN;
        }

        String description() {
            return description;
        }
    }

    /**
     * A transfer request.
     *
     * @param successor the required successor, or empty for any up-to-date voter
     * @param clientId the client whose connection stays open for the response; 0 for none
     * @param refusedBytes the size of a write that this member had no disk space for; 0 for none
     * @param deadline the latest time at which the transfer may start; after it, the caller may have timed out
     */
    record Request(Reason reason, String successor, long clientId, long refusedBytes, Deadline deadline) {}

    private static final Logger LOG = LoggerFactory.getLogger(LeadershipTransfer.class);
    private static final Duration START_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(1);
    private static final long COMMIT_TIMEOUT_MILLIS = 1_000;

    /** Long enough for a few slow flushes, but shorter than the time that clients wait for a leader. */
    private static final long SLOW_COMMIT_TIMEOUT_MILLIS = 6_000;

    private static final Duration STEP_DOWN_ACK_TIMEOUT = Duration.ofMillis(500);

    /** A voter with at most this lag counts as up to date: it lacks only the entries in flight, and its report is a round trip old. */
    static final long UP_TO_DATE_LAG_MAX = 2L * ReplicatedLog.IN_FLIGHT_MAX;

    private final DataNode node;
    private final ClusterScheduler scheduler;
    private final ReplicatedLog log;
    private final MemberCapabilitiesCache capabilitiesCache;
    private final Map<Reason, Long> completedCounts = new ConcurrentHashMap<>();

    LeadershipTransfer(DataNode node, ReplicatedLog log, MemberCapabilitiesCache capabilitiesCache) {
        this.node = node;
        this.scheduler = node.scheduler();
        this.log = log;
        this.capabilitiesCache = capabilitiesCache;
    }

    /** Creates a request whose start timeout begins now. Thread-safe. */
    Request newRequest(Reason reason, String successor, long clientId) {
        return new Request(reason, successor, clientId, 0, scheduler.deadline(START_TIMEOUT));
    }

    Request newRequest(Reason reason) {
        return newRequest(reason, "", 0);
    }

    Request newDiskRequest(Reason reason, long refusedBytes) {
        return new Request(reason, "", 0, refusedBytes, scheduler.deadline(START_TIMEOUT));
    }

    /** Returns the number of transfers for this reason that completed without a reload. Thread-safe. */
    long completedCount(Reason reason) {
        return completedCounts.getOrDefault(reason, 0L);
    }

    /**
     * Selects successors, stops writes, waits for the last commit, and transfers the leadership.
     *
     * @throws IOException if this member is still the leader; the message gives the reason
     */
    void run(RaftNode raftNode, Request request) throws IOException, InterruptedException {
        ClusterStatus status = raftNode.localClusterStatus();
        MemberDiskLatencies diskLatencies = raftNode.diskLatencies();
        List<String> successors = selectSuccessors(status, request, diskLatencies);
        stopWrites(request);
        // Other shard groups reject a leader's in-flight requests once its successor contacts them. Announce that this
        // member is no longer the leader, so that its requests count as a follower's and can complete.
        MemberSessionClient sessions =
                Objects.requireNonNull(node.leaderTracker()).sessionClient();
        sessions.setLeadingTerm(SessionHeartbeat.NOT_LEADING);
        long startNanos = scheduler.nanoTime();
        LOG.atLevel(request.reason().isAutomatic() ? Level.WARN : Level.INFO)
                .log(
                        "{} transfers the leadership of term {} to {}, because {}; its flush latency is {} ms",
                        status.leader(),
                        status.term(),
                        String.join(" or ", successors),
                        request.reason().description(),
                        diskLatencies.ownMillis());
        awaitStepDownAcks();
        // The commit takes at least two flushes: the running one and the next. If they would exceed even the long
        // timeout, give up early.
        boolean useShortTimeout =
                request.reason() == Reason.SHUTDOWN || 2 * diskLatencies.ownMillis() > SLOW_COMMIT_TIMEOUT_MILLIS;
        boolean committed =
                log.commitAllAndStopLeading(useShortTimeout ? COMMIT_TIMEOUT_MILLIS : SLOW_COMMIT_TIMEOUT_MILLIS);
        // A watchdog ends the leadership of a stalled leader, and may have done so during the wait.
        boolean isStillLeader =
                committed || raftNode.localClusterStatus().leader().equals(status.leader());
        // If a quorum of followers has much faster disks, the commit is blocked by this member's own disk.
        boolean waitsForOwnDisk = !committed && !diskLatencies.fasterQuorum().isEmpty();
        if (request.reason() != Reason.SHUTDOWN && (!isStillLeader || waitsForOwnDisk)) {
            // This member will not complete its requests to other shard groups, so the successor must fence them.
            sessions.setLeadingTerm(status.term());
            // Step down first to end the read lease, because the successor of a transfer does not wait for the lease to
            // expire.
            log.stepDown(new IOException("its last entries were not committed in time"));
            // If no successor takes over, the reload ends the leadership.
            var _ = raftNode.transferLeadership(status.term(), successors);
            return;
        }
        if (committed) {
            // If this node cannot serve its clients as a follower, disconnect all except the client that requested the
            // transfer.
            if (!LeaderForwardingPolicy.servesOwnClients(node)) {
                var _ = node.clients().disconnect(client -> client.id() != request.clientId());
            }
            if (raftNode.transferLeadership(status.term(), successors)) {
                completedCounts.merge(request.reason(), 1L, Long::sum);
                log.completeTransferAsFollower();
                node.changeRole(ReplicationRole.REPLICA);
                LOG.info(
                        "this server has given up the leadership, and did not write for {} ms",
                        scheduler.millisSince(startNanos));
                return;
            }
            log.becomeLeader(status.term(), raftNode);
        }
        node.changeRole(ReplicationRole.REPLICA);
        sessions.setLeadingTerm(status.term());
        node.changeRole(ReplicationRole.PRIMARY);
        // The transfer has failed, and this member has resumed as the leader.
        throw new IOException(committed ? "no other member takes over" : "the last entries were not committed in time");
    }

    /**
     * Waits until the linked members have acknowledged the step-down. A member that first learned of the successor
     * would consider this leader failed, and abort its in-flight requests.
     */
    private void awaitStepDownAcks() {
        // This counts the members whose link to this leader is still open. They acknowledge by closing it.
        AtomicInteger linkedMembers =
                Objects.requireNonNull(node.leaderTracker()).links().dependents();
        var _ = scheduler.pollUntil(
                scheduler.deadline(STEP_DOWN_ACK_TIMEOUT), POLL_INTERVAL, () -> linkedMembers.get() <= 0);
    }

    /**
     * Switches the node to the role LOADING, which accepts no writes. Waits for long-running scripts until the request
     * expires.
     */
    private void stopWrites(Request request) throws IOException {
        if (request.deadline().isExpired()) {
            throw new IOException("the leader is busy, and has not started the leadership transfer; retry later");
        }
        while (node.longScriptLocks().isAnyHeld() || !node.tryChangeRole(ReplicationRole.LOADING)) {
            if (!scheduler.trySleep(POLL_INTERVAL) || request.deadline().isExpired()) {
                throw new IOException("a script is running on the leader, which keeps its leadership; retry after the"
                        + " script, or stop it with SCRIPT KILL");
            }
        }
    }

    /** Returns the eligible successors in order of preference. */
    private List<String> selectSuccessors(ClusterStatus status, Request request, MemberDiskLatencies diskLatencies)
            throws IOException {
        List<String> candidates =
                request.reason() == Reason.DRAIN ? votersInRoundRobinOrder(status) : status.successors();
        List<String> voters = candidates.stream()
                .filter(name -> request.reason() != Reason.SLOW_DISK
                        || diskLatencies.fasterQuorum().contains(name))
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
        List<String> rejectionReasons = new ArrayList<>();
        for (String name : voters) {
            MemberStatus response = responses.get(name);
            if (response == null) {
                rejectionReasons.add(name + " does not answer");
            } else if (request.reason().isAutomatic() && !hasSpaceToLead(response, request)) {
                rejectionReasons.add(name + " has no disk space");
            } else if (request.reason() == Reason.DISK_RESERVE
                    && (response.isBelowDiskReserve() || !diskLatencies.isFast(name))) {
                rejectionReasons.add(name + " is not known to have a fast disk with space");
            } else if (request.refusedBytes() > 0 && diskLatencies.isSlow(name)) {
                // It would hand the leadership back, because this member still has space for small writes.
                rejectionReasons.add(name + " has a slow disk");
            } else if (isMemoryLimitAcceptable(response.capabilities().memoryBytesMax(), request.reason())) {
                suitable.add(name);
            } else {
                rejectionReasons.add(name + " has a memory.max of "
                        + (response.capabilities().memoryBytesMax() >> 20) + MemberCapabilities.MEGABYTES);
            }
        }
        if (suitable.isEmpty() && request.reason() != Reason.SHUTDOWN) {
            throw new IOException("no successor can take over the "
                    + Math.ceilDiv(node.budget().usedBytes(), 1 << 20) + MemberCapabilities.MEGABYTES + " of data: "
                    + String.join(", ", rejectionReasons));
        }
        // A full disk is the worst, because it stops its member. A slow disk delays all requests, while a disk
        // below its reserve causes only some to be refused.
        List<String> withSpace =
                matchingOrAll(suitable, name -> hasSpaceToLead(Objects.requireNonNull(responses.get(name)), request));
        List<String> fast = matchingOrAll(withSpace, name -> !diskLatencies.isSlow(name));
        return suitable.isEmpty()
                ? voters
                : matchingOrAll(
                        fast,
                        name -> !Objects.requireNonNull(responses.get(name)).isBelowDiskReserve());
    }

    private static boolean hasSpaceToLead(MemberStatus voter, Request request) {
        return DiskHandoverPolicy.hasSpaceToLead(
                request.reason(), voter.logSpaceBytes(), voter.isBelowDiskReserve(), request.refusedBytes());
    }

    /** The voters that meet a condition, or all if none does. */
    private static List<String> matchingOrAll(List<String> voters, Predicate<String> condition) {
        List<String> preferred = voters.stream().filter(condition).toList();
        return preferred.isEmpty() ? voters : preferred;
    }

    /**
     * Returns the up-to-date voters in round-robin order, so that a drained member is the last to lead again, followed
     * by the lagging voters. Names are in descending order, because rolling maintenance usually proceeds in ascending
     * order.
     */
    private static List<String> votersInRoundRobinOrder(ClusterStatus status) {
        // All up-to-date voters tie on lag. Among them, names that sort before the leader's come first.
        Comparator<String> byLag = Comparator.comparingLong(name ->
                Math.max(UP_TO_DATE_LAG_MAX, status.member(name).orElseThrow().lag()));
        return status.successors().stream()
                .sorted(byLag.thenComparing(name -> name.compareTo(status.leader()) > 0)
                        .thenComparing(Comparator.reverseOrder()))
                .toList();
    }

    /**
     * Returns whether a successor's limit holds the data. If not, the limit must be larger than this member's for
     * OUT_OF_MEMORY, and otherwise not smaller.
     */
    private boolean isMemoryLimitAcceptable(long limitBytes, Reason reason) {
        long ownLimitBytes = capabilitiesCache.own().memoryBytesMax();
        return limitBytes >= node.budget().usedBytes()
                || (reason == Reason.OUT_OF_MEMORY
                        ? MemberCapabilities.isMoreMemory(limitBytes, ownLimitBytes)
                        : !MemberCapabilities.isMoreMemory(ownLimitBytes, limitBytes));
    }
}
