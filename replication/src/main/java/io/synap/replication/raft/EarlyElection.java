package io.synap.replication.raft;

import io.synap.replication.raft.v1.MembershipProtos.Empty;
import io.synap.replication.raft.v1.MembershipProtos.LeaderSuspicion;
import io.synap.replication.raft.v1.MembershipProtos.MemberRequest;
import java.io.IOException;
import java.net.ConnectException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts an election before Ratis' election timeout when a majority suspects that the leader has failed (design
 * decision 78). Thread-safe.
 *
 * <p>When the leader's heartbeat is overdue, a follower polls the other followers for their <em>suspicion</em>: whether
 * they consider the leader failed, plus their term and last log entry. It may also <em>probe</em> the leader's port,
 * because a refused connection indicates a dead process. If a majority suspects the leader, the follower with the
 * newest log starts an election, at most once per term.
 *
 * <p>The thread of this class does no network I/O, because the {@link LeaderFailureDetector} treats a late tick as a
 * process pause.
 */
final class EarlyElection implements RaftTermGuard.Listener, AutoCloseable {
    private record Response(LeaderSuspicion suspicion, long requestedNanos) {}

    static final MemberRequest SUSPICION_REQUEST =
            MemberRequest.newBuilder().setSuspicion(Empty.getDefaultInstance()).build();

    private static final Logger LOG = LoggerFactory.getLogger(EarlyElection.class);
    private static final long RESPONSE_AGE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);

    /** How long a majority waits for the other followers, one of which can be a better candidate. */
    private static final long STRAGGLER_WAIT_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(150);

    /**
     * The interval for refreshing connections: firewalls silently drop idle connections, and a restarted member may
     * have another IP address.
     */
    private static final long KEEPALIVE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final int CONNECT_MILLIS_MAX = 500;
    private static final Comparator<LeaderSuspicion> BY_LAST_LOG_ENTRY =
            Comparator.comparingLong(LeaderSuspicion::getLastTerm).thenComparingLong(LeaderSuspicion::getLastIndex);

    private final RaftGroupClient group;

    /** Intercepts this member's Raft RPCs, and calls the listener methods of this class. */
    private final RaftTermGuard termGuard;

    private final LongSupplier clock;
    private final LeaderFailureDetector detector;

    /** Tracks how long the previous leader may still serve reads from its lease. */
    private final FormerLeaderLease lease;

    private final Map<String, Response> responses = new ConcurrentHashMap<>();

    /** The members with a call in flight; each has at most one. */
    private final Set<ClusterMember> callsInFlight = ConcurrentHashMap.newKeySet();

    private final LongAdder electionsStarted = new LongAdder();
    private volatile BooleanSupplier declinesCandidacy = () -> false;
    private volatile @Nullable Thread thread;

    /** Ratis' handle for this member of the Raft group; null before the first AppendEntries. */
    private volatile RaftServer.@Nullable Division division;

    // Confined to the thread.
    private long lastPollTerm;
    private long lastPollNanos;

    /** The last term in which an early election was attempted or failed with an error. */
    private long attemptedTerm;

    private boolean suspecting;
    private long suspectingSinceNanos;

    /**
     * Creates the election trigger.
     *
     * @param clock the time source for the leader's silence and its lease, in nanoseconds
     */
    EarlyElection(RaftGroupClient group, RaftTermGuard termGuard, LongSupplier clock) {
        this.group = group;
        this.termGuard = termGuard;
        this.clock = clock;
        this.detector = new LeaderFailureDetector(clock);
        this.lease = new FormerLeaderLease(clock);
    }

    void start() {
        Thread created =
                Thread.ofPlatform().daemon().name("synap-early-election").unstarted(this::run);
        thread = created;
        created.start();
    }

    /** While the condition holds, this member reports an empty log, so that another one becomes the candidate. It still votes. */
    void declineCandidacyWhen(BooleanSupplier condition) {
        declinesCandidacy = condition;
    }

    long electionsStarted() {
        return electionsStarted.sum();
    }

    FormerLeaderLease formerLeaderLease() {
        return lease;
    }

    @Override
    public void beforeAppend(RaftServer.Division member, AppendEntriesRequestProto request) {
        if (request.getLeaderTerm() >= member.getInfo().getCurrentTerm()) {
            detector.onAppend();
            division = member;
            if (request.getEntriesCount() > 0) {
                lease.onEntries();
            }
        }
    }

    @Override
    public void afterAppend() {
        detector.onReply();
    }

    /**
     * Refuses a pre-vote against a leader that is not overdue. Ratis would grant it after a pause of this process,
     * which it counts as silence of the leader.
     */
    @Override
    public boolean allowsVote(RequestVoteRequestProto request) {
        RaftPeerId candidate = RaftPeerId.valueOf(request.getServerRequest().getRequestorId());
        return !request.getPreVote()
                || detector.isOverdue()
                || leader().map(candidate::equals).orElse(true);
    }

    @Override
    public void beforeTransfer(long term) {
        lease.onTransfer(term);
    }

    /** Called when the leader's AppendEntries stream closes. Wakes the thread to check the leader at once. */
    void onStreamClosed() {
        detector.onStreamClosed();
        LockSupport.unpark(thread);
    }

    /** The leader that this member follows. */
    private Optional<RaftPeerId> leader() {
        return Optional.ofNullable(division)
                .map(RaftServer.Division::getInfo)
                .filter(info -> info.isAlive() && info.isFollower())
                .map(info -> info.getLeaderId());
    }

    /** Returns this member's response to a suspicion poll. */
    LeaderSuspicion ownSuspicion() {
        RaftServer.Division member = division;
        if (member == null) {
            return LeaderSuspicion.getDefaultInstance();
        }
        // Read the term first, so that the silence of one leader is not attributed to the next.
        LeaderSuspicion.Builder ownSuspicion = LeaderSuspicion.newBuilder()
                .setTerm(member.getInfo().getCurrentTerm())
                .setSuspects(leader().isPresent() && detector.suspectsLeader());
        TermIndex last = member.getRaftLog().getLastEntryTermIndex();
        if (last != null && !declinesCandidacy.getAsBoolean()) {
            ownSuspicion.setLastTerm(last.getTerm()).setLastIndex(last.getIndex());
        }
        return ownSuspicion.build();
    }

    private void run() {
        while (thread != null) {
            // A tick updates the failure detector, and returns the delay until the next tick.
            LockSupport.parkNanos(detector.tick(leader().isPresent()));
            RaftServer.Division member = division;
            Optional<RaftPeerId> leader = leader();
            try {
                if (thread != null && member != null && leader.isPresent()) {
                    startElectionOrPollPeers(member, leader.get());
                }
            } catch (IOException | RuntimeException e) {
                LOG.warn("an early election cannot start, so the election timeout applies", e);
                attemptedTerm = lastPollTerm;
            }
        }
    }

    /**
     * Starts an election if this member is the candidate. Otherwise polls the followers and probes the leader, as
     * needed.
     */
    private void startElectionOrPollPeers(RaftServer.Division member, RaftPeerId leader) throws IOException {
        long term = member.getInfo().getCurrentTerm();
        if (!suspecting) {
            suspectingSinceNanos = System.nanoTime();
        }
        suspecting = detector.suspectsLeader();
        // One poll at the start of each term opens the connections and loads the classes that a failover needs.
        boolean pollsFollowers =
                term != lastPollTerm || clock.getAsLong() - lastPollNanos >= KEEPALIVE_NANOS || detector.isOverdue();
        if (pollsFollowers) {
            lastPollTerm = term;
            lastPollNanos = clock.getAsLong();
        }
        RaftConfiguration configuration = member.getRaftConf();
        // Stop if nothing is due, this term already had an attempt, a membership change is in progress, or this member
        // is no voter.
        if (!(pollsFollowers || detector.needsProbe())
                || term == attemptedTerm
                || !configuration.getPreviousPeers().isEmpty()
                || configuration.getPeer(member.getId()) == null) {
            return;
        }
        List<ClusterMember> voters = RaftGroupClient.toClusterMembers(configuration.getCurrentPeers());
        responses.values().removeIf(response -> System.nanoTime() - response.requestedNanos() > RESPONSE_AGE_NANOS_MAX);
        if (suspecting && tryStartElection(member, leader, voters)) {
            return;
        }
        for (ClusterMember voter : voters) {
            if (voter.id().equals(leader)) {
                if (detector.needsProbe()) {
                    callAsync(voter, this::probeLeaderPort);
                }
            } else if (pollsFollowers
                    && !voter.id().equals(member.getId())
                    && (suspecting || !responses.containsKey(voter.name()))) {
                callAsync(voter, other -> requestSuspicion(member, other));
            }
        }
    }

    /** Requests an election if this member is the best candidate. Returns whether it did, even if Ratis refused. */
    private boolean tryStartElection(RaftServer.Division member, RaftPeerId leader, List<ClusterMember> voters)
            throws IOException {
        Map<String, LeaderSuspicion> others = new HashMap<>();
        responses.forEach((name, response) -> others.put(name, response.suspicion()));
        others.keySet().retainAll(voters.stream().map(ClusterMember::name).toList());
        // Responses are expected from all voters except two: this member and the leader.
        boolean awaitsStragglers = others.size() < voters.size() - 2
                && System.nanoTime() - suspectingSinceNanos < STRAGGLER_WAIT_NANOS_MAX;
        LeaderSuspicion ownSuspicion = ownSuspicion();
        if (awaitsStragglers
                || declinesCandidacy.getAsBoolean()
                || !shouldStartElection(ClusterMember.name(member.getId()), ownSuspicion, others, voters.size())) {
            return false;
        }
        attemptedTerm = ownSuspicion.getTerm();
        // Use Ratis' leadership transfer request (TimeoutNow), as if the leader had sent it. Ratis refuses it unless
        // the last entry is of the current term, so a delayed attempt cannot disrupt a later term.
        StartLeaderElectionRequestProto request = StartLeaderElectionRequestProto.newBuilder()
                .setServerRequest(header(member, leader, member.getId()))
                .setLeaderLastEntry(TermIndex.valueOf(ownSuspicion.getLastTerm(), ownSuspicion.getLastIndex())
                        .toProto())
                .build();
        if (termGuard
                .startElection(member.getRaftServer(), request)
                .getServerReply()
                .getSuccess()) {
            electionsStarted.increment();
            LOG.info(
                    "a majority suspects the leader {}, so this server starts an election (current term {})",
                    ClusterMember.name(leader),
                    attemptedTerm);
        }
        return true;
    }

    /** Whether a majority suspects the leader of this member's term, and this member has the newest log. The first name wins a tie. */
    static boolean shouldStartElection(
            String self, LeaderSuspicion ownSuspicion, Map<String, LeaderSuspicion> others, int voterCount) {
        int suspectingCount = 1;
        for (Map.Entry<String, LeaderSuspicion> entry : others.entrySet()) {
            LeaderSuspicion other = entry.getValue();
            int order = BY_LAST_LOG_ENTRY.compare(other, ownSuspicion);
            if (other.getTerm() > ownSuspicion.getTerm()
                    || order > 0
                    || (order == 0 && entry.getKey().compareTo(self) < 0)) {
                return false;
            }
            if (other.getSuspects() && other.getTerm() == ownSuspicion.getTerm()) {
                suspectingCount++;
            }
        }
        return ownSuspicion.getSuspects() && 2 * suspectingCount > voterCount;
    }

    private void callAsync(ClusterMember other, RaftGroupClient.MemberRpc rpc) {
        if (callsInFlight.add(other)) {
            Thread.startVirtualThread(() -> {
                try {
                    rpc.call(other);
                } catch (IOException | RuntimeException e) {
                    LOG.debug("{} does not answer", other.name(), e);
                } finally {
                    callsInFlight.remove(other);
                }
            });
        }
    }

    private void probeLeaderPort(ClusterMember leader) throws IOException {
        // This count lets the detector ignore the probe if an append arrives meanwhile.
        long appends = detector.appendCount();
        try {
            group.provider().probe(leader, CONNECT_MILLIS_MAX);
        } catch (ConnectException e) {
            detector.onConnectionRefused(appends);
            LockSupport.unpark(thread);
        }
    }

    private void requestSuspicion(RaftServer.Division member, ClusterMember other) throws IOException {
        if (!responses.containsKey(other.name())) {
            connectForVotes(member, other.id());
        }
        long requestedNanos = System.nanoTime();
        LeaderSuspicion suspicion = group.call(other.name(), SUSPICION_REQUEST).getSuspicion();
        Response previous = responses.put(other.name(), new Response(suspicion, requestedNanos));
        if (suspicion.getSuspects()
                && (previous == null || !previous.suspicion().getSuspects())) {
            LockSupport.unpark(thread);
        }
    }

    /**
     * Opens the connection for votes by sending a pre-vote with an empty log, which has no effect. After a member was
     * down, gRPC fails votes until its reconnect backoff ends, which grows to two minutes.
     */
    private void connectForVotes(RaftServer.Division member, RaftPeerId other) throws IOException {
        var transport = member.getRaftServer().getServerRpc();
        try {
            var _ = transport.requestVote(RequestVoteRequestProto.newBuilder()
                    .setServerRequest(header(member, member.getId(), other))
                    .setPreVote(true)
                    .build());
        } catch (IOException | RuntimeException e) {
            // Reset the connection, because Ratis does not reconnect for a candidate. A leader keeps it, because its
            // appends use it too.
            if (!member.getInfo().isLeader()) {
                transport.handleException(other, e, true);
            }
            throw e;
        }
    }

    private static RaftRpcRequestProto.Builder header(RaftServer.Division member, RaftPeerId from, RaftPeerId to) {
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(from.toByteString())
                .setReplyId(to.toByteString())
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(
                        member.getMemberId().getGroupId()));
    }

    @Override
    public void close() {
        Thread running = thread;
        thread = null;
        LockSupport.unpark(running);
    }
}
