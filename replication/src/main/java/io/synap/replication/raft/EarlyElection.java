package io.synap.replication.raft;

import io.synap.replication.raft.v1.MembershipProtos.Empty;
import io.synap.replication.raft.v1.MembershipProtos.LeaderSuspicion;
import io.synap.replication.raft.v1.MembershipProtos.MemberRequest;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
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
 * Starts an election before Ratis' election timeout, when a majority suspects the leader (decision 78). Thread-safe. Its thread does no
 * network I/O, because the {@link LeaderFailureDetector} takes a late tick for a pause.
 */
final class EarlyElection implements RaftTermGuard.Listener, AutoCloseable {
    private record Response(LeaderSuspicion suspicion, long askedNanos) {}

    static final MemberRequest REQUEST =
            MemberRequest.newBuilder().setSuspicion(Empty.getDefaultInstance()).build();

    private static final Logger LOG = LoggerFactory.getLogger(EarlyElection.class);
    private static final long RESPONSE_AGE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);

    /** How long a majority waits for the other followers, one of which can be a better candidate. */
    private static final long MINORITY_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(150);

    /** Firewalls drop idle connections silently, and a restarted member can have another IP address. */
    private static final long KEEPALIVE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final int CONNECT_MILLIS_MAX = 500;
    private static final Comparator<LeaderSuspicion> BY_LOG =
            Comparator.comparingLong(LeaderSuspicion::getLastTerm).thenComparingLong(LeaderSuspicion::getLastIndex);

    private final RaftGroupClient group;
    private final RaftTermGuard guard;
    private final LongSupplier clock;
    private final LeaderFailureDetector detector;
    private final FormerLeaderLease lease;
    private final Map<String, Response> responses = new ConcurrentHashMap<>();

    /** The members with a call in flight; each has at most one. */
    private final Set<ClusterMember> called = ConcurrentHashMap.newKeySet();

    private final LongAdder started = new LongAdder();
    private volatile BooleanSupplier enabled = () -> false;
    private volatile BooleanSupplier yields = () -> false;
    private volatile @Nullable Thread thread;

    /** Null before the first append. */
    private volatile RaftServer.@Nullable Division division;

    // Confined to the thread.
    private long connectedTerm;
    private long connectedNanos;
    private long attemptedTerm;
    private boolean suspecting;
    private long suspectedNanos;

    /** @param clock measures the silence and the lease, in nanoseconds */
    EarlyElection(RaftGroupClient group, RaftTermGuard guard, LongSupplier clock) {
        this.group = group;
        this.guard = guard;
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

    void enableWhen(BooleanSupplier condition) {
        enabled = condition;
    }

    /** While the condition holds, this member reports an empty log, so that another one becomes the candidate. It still votes. */
    void yieldWhen(BooleanSupplier condition) {
        yields = condition;
    }

    long started() {
        return started.sum();
    }

    FormerLeaderLease lease() {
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

    /** Ratis counts a pause of this process as the leader's silence, and would grant a pre-vote after it. */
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

    /** This member's response to {@link #REQUEST}. */
    LeaderSuspicion suspicion() {
        RaftServer.Division member = division;
        if (member == null) {
            return LeaderSuspicion.getDefaultInstance();
        }
        // The term comes first, so that the silence of one leader is not held against the next.
        LeaderSuspicion.Builder own = LeaderSuspicion.newBuilder()
                .setTerm(member.getInfo().getCurrentTerm())
                .setSuspects(leader().isPresent() && detector.suspects());
        TermIndex last = member.getRaftLog().getLastEntryTermIndex();
        if (last != null && !yields.getAsBoolean()) {
            own.setLastTerm(last.getTerm()).setLastIndex(last.getIndex());
        }
        return own.build();
    }

    private void run() {
        while (thread != null) {
            LockSupport.parkNanos(detector.tick(leader().isPresent()));
            RaftServer.Division member = division;
            Optional<RaftPeerId> leader = leader();
            try {
                if (thread != null && member != null && leader.isPresent() && enabled.getAsBoolean()) {
                    check(member, leader.get());
                }
            } catch (IOException | RuntimeException failed) {
                LOG.warn("an early election cannot start, so the election timeout applies", failed);
                attemptedTerm = connectedTerm;
            }
        }
    }

    private void check(RaftServer.Division member, RaftPeerId leader) throws IOException {
        long term = member.getInfo().getCurrentTerm();
        if (!suspecting) {
            suspectedNanos = System.nanoTime();
        }
        suspecting = detector.suspects();
        // A round at the start of a term opens the connections and loads the classes that a failover needs.
        boolean asks =
                term != connectedTerm || clock.getAsLong() - connectedNanos >= KEEPALIVE_NANOS || detector.isOverdue();
        if (asks) {
            connectedTerm = term;
            connectedNanos = clock.getAsLong();
        }
        RaftConfiguration configuration = member.getRaftConf();
        if (!(asks || detector.needsProbe())
                || term == attemptedTerm
                || !configuration.getPreviousPeers().isEmpty()
                || configuration.getPeer(member.getId()) == null) {
            return;
        }
        List<ClusterMember> voters = RaftGroupClient.members(configuration.getCurrentPeers());
        responses.values().removeIf(each -> System.nanoTime() - each.askedNanos() > RESPONSE_AGE_NANOS_MAX);
        if (suspecting && tryStart(member, leader, voters)) {
            return;
        }
        for (ClusterMember each : voters) {
            if (each.id().equals(leader)) {
                if (detector.needsProbe()) {
                    callAsync(each, this::probe);
                }
            } else if (asks
                    && !each.id().equals(member.getId())
                    && (suspecting || !responses.containsKey(each.name()))) {
                callAsync(each, other -> ask(member, other));
            }
        }
    }

    private boolean tryStart(RaftServer.Division member, RaftPeerId leader, List<ClusterMember> voters)
            throws IOException {
        Map<String, LeaderSuspicion> others = new HashMap<>();
        responses.forEach((name, response) -> others.put(name, response.suspicion()));
        others.keySet().retainAll(voters.stream().map(ClusterMember::name).toList());
        boolean waits = others.size() < voters.size() - 2 && System.nanoTime() - suspectedNanos < MINORITY_NANOS_MAX;
        LeaderSuspicion own = suspicion();
        if (waits
                || yields.getAsBoolean()
                || !isCandidate(ClusterMember.name(member.getId()), own, others, voters.size())) {
            return false;
        }
        attemptedTerm = own.getTerm();
        // Ratis refuses unless this entry is of the current term, so a late attempt cannot end a later term.
        StartLeaderElectionRequestProto request = StartLeaderElectionRequestProto.newBuilder()
                .setServerRequest(header(member, leader, member.getId()))
                .setLeaderLastEntry(
                        TermIndex.valueOf(own.getLastTerm(), own.getLastIndex()).toProto())
                .build();
        if (guard.startElection(member.getRaftServer(), request)
                .getServerReply()
                .getSuccess()) {
            started.increment();
            LOG.info(
                    "a majority suspects the leader {}, so this server starts an election", ClusterMember.name(leader));
        }
        return true;
    }

    /** Whether a majority suspects the leader of this member's term, and this member has the newest log. The first name wins a tie. */
    static boolean isCandidate(String self, LeaderSuspicion own, Map<String, LeaderSuspicion> others, int voters) {
        int suspecting = 1;
        for (Map.Entry<String, LeaderSuspicion> each : others.entrySet()) {
            LeaderSuspicion other = each.getValue();
            int order = BY_LOG.compare(other, own);
            if (other.getTerm() > own.getTerm()
                    || order > 0
                    || (order == 0 && each.getKey().compareTo(self) < 0)) {
                return false;
            }
            if (other.getSuspects() && other.getTerm() == own.getTerm()) {
                suspecting++;
            }
        }
        return own.getSuspects() && 2 * suspecting > voters;
    }

    private void callAsync(ClusterMember other, RaftGroupClient.MemberRpc rpc) {
        if (called.add(other)) {
            Thread.startVirtualThread(() -> {
                try {
                    rpc.call(other);
                } catch (IOException | RuntimeException unreachable) {
                    LOG.debug("{} does not answer", other.name(), unreachable);
                } finally {
                    called.remove(other);
                }
            });
        }
    }

    private void probe(ClusterMember leader) throws IOException {
        long appends = detector.appends();
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(leader.host(), leader.port()), CONNECT_MILLIS_MAX);
        } catch (ConnectException refused) {
            detector.onConnectionRefused(appends);
            LockSupport.unpark(thread);
        }
    }

    private void ask(RaftServer.Division member, ClusterMember other) throws IOException {
        if (!responses.containsKey(other.name())) {
            connectForVotes(member, other.id());
        }
        long asked = System.nanoTime();
        LeaderSuspicion suspicion = group.call(other.name(), REQUEST).getSuspicion();
        Response before = responses.put(other.name(), new Response(suspicion, asked));
        if (suspicion.getSuspects() && (before == null || !before.suspicion().getSuspects())) {
            LockSupport.unpark(thread);
        }
    }

    /**
     * Sends a pre-vote with an empty log, which changes nothing. Votes have their own connection. After a member was down, gRPC fails
     * them until its reconnect backoff ends, which grows to two minutes.
     */
    private void connectForVotes(RaftServer.Division member, RaftPeerId other) throws IOException {
        var transport = member.getRaftServer().getServerRpc();
        try {
            var _ = transport.requestVote(RequestVoteRequestProto.newBuilder()
                    .setServerRequest(header(member, member.getId(), other))
                    .setPreVote(true)
                    .build());
        } catch (IOException | RuntimeException failed) {
            // A leader's appends use this connection too. A candidate needs another one, and Ratis opens none.
            if (!member.getInfo().isLeader()) {
                transport.handleException(other, failed, true);
            }
            throw failed;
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
