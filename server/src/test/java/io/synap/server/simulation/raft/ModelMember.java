package io.synap.server.simulation.raft;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.synap.replication.raft.ModelLog;
import io.synap.replication.raft.RaftStateMachine;
import io.synap.server.simulation.runtime.SimulatedProcess;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.protocol.exceptions.TimeoutIOException;
import org.apache.ratis.protocol.exceptions.TransferLeadershipException;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.LifeCycle.State;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/**
 * One member of a Raft group: its term, vote and role, and the RPCs that it receives. Confined to the simulation.
 *
 * <p>As in Ratis, RPCs and timers hold the member's monitor, also while they store the vote or call the state machine.
 * Readers take no lock. A member that its configuration does not list is STARTING: it accepts entries, but neither
 * votes nor serves clients until a leader has added it.
 */
final class ModelMember {
    static final long ELECTION_MILLIS_MIN = 1_000;
    static final long ELECTION_MILLIS_MAX = 2_000;
    /** After a longer pause, a leader steps down and a follower skips one election timeout. */
    static final long PAUSE_MILLIS_MAX = 10_000;
    /** The election backoff of a leader that has lost its quorum. */
    private static final long STEP_DOWN_WAIT_MILLIS = 10_000;

    /** A step of the protocol, which fails if the term cannot be stored. */
    @FunctionalInterface
    interface Step {
        void run() throws IOException;
    }

    final ModelServer server;
    final RaftModel model;
    final SimulatedProcess process;
    final RaftPeerId id;
    final RaftGroupMemberId memberId;
    final RaftStateMachine stateMachine;
    final StoredState stored;
    final ModelLog<LogEntryProto> log;
    final LogFlusher flusher;
    final MemberView view;
    /** The commit index that each member has reported. */
    final Map<RaftPeerId, Long> commitIndexes = new HashMap<>();

    State state = State.STARTING;
    RaftPeerRole role = RaftPeerRole.FOLLOWER;
    long term;
    long lastContactMillis;

    @Nullable
    RaftPeerId leaderId;

    @Nullable
    ModelLeader leader;

    private final Mailbox steps;
    private final LogApplier applier;
    private final TreeMap<Long, Configuration> configurations = new TreeMap<>();
    private @Nullable RaftPeerId votedFor;
    /** Counts the role changes. The timers and replies of an earlier role are dropped. */
    private int roleEpoch;

    private long noElectionBeforeMillis;
    private boolean awaitsFullSync;
    /** Completes when this member learns of its next leader. */
    private CompletableFuture<RaftPeerId> nextLeader = new CompletableFuture<>();

    ModelMember(ModelServer server, StoredState stored, RaftGroup group) {
        this.server = server;
        this.stored = stored;
        model = server.provider.model();
        process = server.provider.process();
        id = server.options.serverId();
        memberId = RaftGroupMemberId.valueOf(id, stored.groupId);
        stateMachine = server.options.stateMachine();
        TermIndex applied = stateMachine.getLastAppliedTermIndex();
        stored.continueAfter(applied.getTerm(), applied.getIndex());
        log = stored.log;
        term = stored.term;
        votedFor = stored.votedFor;
        configurations.put(-1L, new Configuration(List.copyOf(group.getPeers()), List.of(), -1));
        steps = new Mailbox(process, "raft-member");
        flusher = new LogFlusher(this);
        applier = new LogApplier(this);
        view = new MemberView(this);
    }

    void start() {
        Optional.ofNullable(stored.configuration).ifPresent(this::adoptConfiguration);
        log.slice(log.baseIndex(), log.lastIndex()).forEach(entry -> adoptConfiguration(entry.content()));
        trace("starts in term %d with %s, applied %d of %d"
                .formatted(term, configuration(), log.commitIndex(), log.lastIndex()));
        process.onCrash(() -> {
            state = State.CLOSED;
            // The threads of the crashed process keep the original, so they cannot change what the next start finds.
            model.storedStates.replaceAll(each -> each.equals(stored) ? stored.afterCrash(model.random) : each);
        });
        if (configuration().hasVoterInBoth(id)) {
            state = State.RUNNING;
            becomeFollower();
        }
    }

    /** Stops the member, and waits until it has applied the committed entries. */
    void close() {
        synchronized (this) {
            state = State.CLOSED;
            changeRole(role);
        }
        applier.close();
        steps.release();
    }

    boolean isAlive() {
        return state != State.CLOSED;
    }

    void ensureRunning() throws IOException {
        if (state != State.RUNNING) {
            throw new ServerNotReadyException(id + " is " + state);
        }
    }

    void trace(String message) {
        if (!process.isCrashed()) {
            model.simulator.trace(process.host().name(), "Raft: " + message);
        }
    }

    // --- Steps and timers ---

    long nowMillis() {
        return TimeUnit.NANOSECONDS.toMillis(model.simulator.now());
    }

    long randomElectionMillis() {
        return model.random.nextLong(ELECTION_MILLIS_MIN, ELECTION_MILLIS_MAX + 1);
    }

    /** Runs a step later under the monitor, unless the member has stopped. Simulator events may call it. */
    void submit(Step step) {
        if (isAlive()) {
            steps.execute(() -> runStep(step));
        }
    }

    private synchronized void runStep(Step step) {
        try {
            if (isAlive()) {
                step.run();
            }
        } catch (IOException e) {
            trace(String.valueOf(e.getMessage()));
            becomeFollower();
        }
    }

    /** Returns a function that submits steps, which are dropped once the current role has ended. */
    Consumer<Step> inCurrentRole() {
        int epoch = roleEpoch;
        return step -> submit(() -> {
            if (epoch == roleEpoch) {
                step.run();
            }
        });
    }

    /** Starts a timer of the current role. */
    void after(long millis, Step step) {
        Consumer<Step> inRole = inCurrentRole();
        model.simulator.schedule(TimeUnit.MILLISECONDS.toNanos(millis), () -> inRole.accept(step));
    }

    // --- Roles and terms ---

    private void changeRole(RaftPeerRole next) {
        role = next;
        roleEpoch++;
        ModelLeader former = leader;
        if (former != null) {
            leader = null;
            trace("no longer leads term " + term);
            former.stop();
            stateMachine.notifyNotLeader(List.of());
            leaderId = null;
        }
    }

    void becomeFollower() {
        changeRole(RaftPeerRole.FOLLOWER);
        lastContactMillis = nowMillis();
        noElectionBeforeMillis = 0;
        startElectionTimer();
    }

    void stepDownWithoutQuorum() {
        trace("has lost its quorum");
        becomeFollower();
        noElectionBeforeMillis = nowMillis() + STEP_DOWN_WAIT_MILLIS;
    }

    /** Ratis does not restart this timer at each RPC, so an election can start up to two timeouts after the last one. */
    private void startElectionTimer() {
        long timeout = randomElectionMillis();
        long due = nowMillis() + timeout;
        after(timeout, () -> {
            long now = nowMillis();
            if (now - lastContactMillis >= timeout
                    && now - due <= PAUSE_MILLIS_MAX
                    && now >= noElectionBeforeMillis
                    && state == State.RUNNING
                    && !flusher.hasWaiters()) {
                startRound(ModelElection.Phase.PRE_VOTE);
            } else {
                startElectionTimer();
            }
        });
    }

    void startRound(ModelElection.Phase phase) throws IOException {
        changeRole(RaftPeerRole.CANDIDATE);
        leaderId = null;
        if (phase != ModelElection.Phase.PRE_VOTE) {
            term++;
            votedFor = id;
            trace("is a candidate in term " + term
                    + (phase == ModelElection.Phase.FORCED_VOTE ? " without a pre-vote" : ""));
            storeVote();
        }
        new ModelElection(this, phase).start();
    }

    void becomeLeader() {
        trace("is elected in term " + term + " after entry " + log.lastIndex());
        model.invariants(stored.groupId).onElected(id, term, log);
        changeRole(RaftPeerRole.LEADER);
        ModelLeader elected = new ModelLeader(this);
        leader = elected;
        setLeader(id);
        elected.start();
    }

    /** Becomes a follower, and stores the term if it is later. */
    void follow(long seenTerm) throws IOException {
        if (role != RaftPeerRole.FOLLOWER) {
            becomeFollower();
        }
        raiseTerm(seenTerm);
        storeVote();
    }

    private void raiseTerm(long seenTerm) {
        if (seenTerm > term) {
            term = seenTerm;
            votedFor = null;
            leaderId = null;
        }
    }

    private void storeVote() throws IOException {
        if (term != stored.term || !Objects.equals(votedFor, stored.votedFor)) {
            flusher.syncFile();
            if (server.provider.disk().isFull() || !isAlive()) {
                throw new IOException("cannot store term " + term);
            }
            stored.term = term;
            stored.votedFor = votedFor;
        }
    }

    private void setLeader(RaftPeerId elected) {
        if (!elected.equals(leaderId)) {
            leaderId = elected;
            stateMachine.notifyLeaderChanged(memberId, elected);
            nextLeader.complete(elected);
            nextLeader = new CompletableFuture<>();
        }
    }

    /** Follows the sender of an RPC. Returns false if it is a former leader. */
    private boolean acceptLeader(RaftRpcRequestProto header, long leaderTerm) throws IOException {
        if (!isAlive()) {
            throw new ServerNotReadyException(id + " has stopped");
        }
        if (leaderTerm < term) {
            return false;
        }
        follow(leaderTerm);
        setLeader(RaftPeerId.valueOf(header.getRequestorId()));
        lastContactMillis = nowMillis();
        return true;
    }

    // --- The log ---

    /** Returns the last configuration in the log, whether or not it is committed. */
    Configuration configuration() {
        return configurations.lastEntry().getValue();
    }

    void adoptConfiguration(LogEntryProto entry) {
        if (entry.hasConfigurationEntry()) {
            configurations.put(entry.getIndex(), Configuration.of(entry));
        }
    }

    TermIndexProto termIndex(long index) {
        return TermIndexProto.newBuilder()
                .setTerm(log.termAt(index))
                .setIndex(index)
                .build();
    }

    RaftRpcRequestProto header(RaftPeer receiver) {
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(id.toByteString())
                .setReplyId(receiver.getId().toByteString())
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(stored.groupId))
                .build();
    }

    void onCommit() {
        applier.onCommit();
    }

    // --- RPCs of other members ---

    synchronized CompletableFuture<AppendEntriesReplyProto> appendEntries(AppendEntriesRequestProto request)
            throws IOException {
        AppendEntriesReplyProto.Builder reply =
                AppendEntriesReplyProto.newBuilder().setTerm(term).setMatchIndex(-1);
        if (!acceptLeader(request.getServerRequest(), request.getLeaderTerm())) {
            return completedFuture(reply.setResult(AppendResult.NOT_LEADER).build());
        }
        if (state == State.STARTING && !request.getInitializing()) {
            state = State.RUNNING;
            becomeFollower();
        }
        TermIndexProto previous = request.getPreviousLog();
        if (awaitsFullSync || !log.matches(previous.getTerm(), previous.getIndex())) {
            long nextIndex = Math.clamp(previous.getIndex(), 0, log.lastIndex() + 1);
            return completedFuture(reply.setResult(AppendResult.INCONSISTENCY)
                    .setNextIndex(nextIndex)
                    .build());
        }
        for (CommitInfoProto info : request.getCommitInfosList()) {
            commitIndexes.merge(RaftPeerId.valueOf(info.getServer().getId()), info.getCommitIndex(), Math::max);
        }
        long endIndex = previous.getIndex() + request.getEntriesCount();
        CompletableFuture<Boolean> flushed = completedFuture(true);
        if (request.getEntriesCount() > 0) {
            merge(previous.getIndex(), request.getEntriesList());
            reply.setMatchIndex(endIndex);
            flushed = flusher.whenFlushed(endIndex);
        }
        return flushed.thenApply(_ -> {
            lastContactMillis = nowMillis();
            log.commitAsFollower(request.getLeaderCommit(), Math.min(endIndex, stored.flushIndex));
            onCommit();
            return reply.setResult(AppendResult.SUCCESS)
                    .setFollowerCommit(log.commitIndex())
                    .build();
        });
    }

    private void merge(long previousIndex, List<LogEntryProto> entries) {
        long formerLastIndex = log.lastIndex();
        long unchangedIndex = log.merge(
                previousIndex,
                entries.stream()
                        .map(entry -> new ModelLog.Entry<>(entry.getTerm(), entry))
                        .toList());
        if (unchangedIndex < formerLastIndex) {
            trace("truncates the entries " + (unchangedIndex + 1) + " to " + formerLastIndex);
            flusher.onTruncated(unchangedIndex);
        }
        configurations.tailMap(unchangedIndex, false).clear();
        entries.forEach(this::adoptConfiguration);
        flusher.flush();
    }

    synchronized RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
        ensureRunning();
        RaftPeerId candidate = RaftPeerId.valueOf(request.getServerRequest().getRequestorId());
        TermIndexProto last = request.getCandidateLastEntry();
        boolean recognized = recognizesCandidate(candidate, request);
        boolean granted = recognized && log.allowsVoteFor(last.getTerm(), last.getIndex());
        if (recognized && !request.getPreVote()) {
            becomeFollower();
            raiseTerm(request.getCandidateTerm());
            if (granted) {
                votedFor = candidate;
                leaderId = null;
            }
            storeVote();
        }
        if (granted) {
            lastContactMillis = nowMillis();
        }
        return RequestVoteReplyProto.newBuilder()
                .setServerReply(RaftRpcReplyProto.newBuilder().setSuccess(granted))
                .setTerm(term)
                .setShouldShutdown(leader != null && leader.hasRemoved(candidate, last.getIndex()))
                .build();
    }

    /** Leader stickiness applies to pre-votes, but not to a vote in a later term. Early elections rely on that. */
    private boolean recognizesCandidate(RaftPeerId candidate, RequestVoteRequestProto request) {
        if (!configuration().hasVoter(candidate)) {
            return false;
        }
        if (!request.getPreVote() && request.getCandidateTerm() != term) {
            return request.getCandidateTerm() > term;
        }
        if (!request.getPreVote() && votedFor != null && !votedFor.equals(candidate)) {
            return false;
        }
        if (leader != null) {
            return !leader.checkQuorum();
        }
        return leaderId == null || leaderId.equals(candidate) || nowMillis() - lastContactMillis >= ELECTION_MILLIS_MIN;
    }

    synchronized StartLeaderElectionReplyProto startElection(StartLeaderElectionRequestProto request)
            throws IOException {
        ensureRunning();
        TermIndexProto last = request.getLeaderLastEntry();
        boolean accepted =
                role == RaftPeerRole.FOLLOWER && last.getTerm() == term && log.matches(term, last.getIndex());
        if (accepted) {
            runStep(() -> startRound(ModelElection.Phase.FORCED_VOTE));
        }
        return StartLeaderElectionReplyProto.newBuilder()
                .setServerReply(RaftRpcReplyProto.newBuilder().setSuccess(accepted))
                .build();
    }

    /** Handles the notification of the leader's first entry, which also carries the leader's configuration. */
    synchronized InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request) throws IOException {
        InstallSnapshotReplyProto.Builder reply =
                InstallSnapshotReplyProto.newBuilder().setTerm(term);
        if (!acceptLeader(request.getServerRequest(), request.getLeaderTerm())) {
            return reply.setResult(InstallSnapshotResult.NOT_LEADER).build();
        }
        LogEntryProto entry = request.getLastRaftConfigurationLogEntryProto();
        configurations.tailMap(entry.getIndex()).clear();
        adoptConfiguration(entry);
        TermIndex first = TermIndex.valueOf(request.getNotification().getFirstAvailableTermIndex());
        SnapshotInfo snapshot = stateMachine.getLatestSnapshot();
        reply.setResult(InstallSnapshotResult.IN_PROGRESS);
        if (!awaitsFullSync && snapshot != null && snapshot.getIndex() + 1 >= first.getIndex()) {
            reply.setResult(InstallSnapshotResult.ALREADY_INSTALLED).setSnapshotIndex(snapshot.getIndex());
        } else if (!awaitsFullSync) {
            trace("needs a full sync, because the leader's log starts at entry " + first.getIndex());
            awaitsFullSync = true;
            var _ = stateMachine
                    .notifyInstallSnapshotFromLeader(view.getRoleInfoProto(), first)
                    .whenComplete((_, _) -> awaitsFullSync = false);
        }
        applier.storeConfiguration(entry);
        return reply.build();
    }

    // --- Requests for the leader ---

    synchronized CompletableFuture<RaftClientReply> propose(RaftClientRequest request) throws IOException {
        return requireLeader()
                .propose(request.getMessage())
                .thenApply(_ -> ModelServer.success(request).build());
    }

    synchronized CompletableFuture<Boolean> setConfiguration(SetConfigurationRequest.Arguments change)
            throws IOException {
        return requireLeader().setConfiguration(change.getServersInCurrentConf(), change.getServersInNewConf());
    }

    /** Waits until the successor leads. Without a successor, the member only steps down. */
    void transferLeadership(@Nullable RaftPeerId successor, long timeoutMillis) throws IOException {
        ModelLeader transferring;
        synchronized (this) {
            transferring = requireLeader();
            if (successor == null) {
                becomeFollower();
                return;
            }
            transferring.startTransfer(successor);
        }
        try {
            if (!RpcChannel.await(nextLeader, timeoutMillis).equals(successor)) {
                throw new TransferLeadershipException("DIFFERENT_LEADER");
            }
        } catch (TimeoutIOException e) {
            throw new TransferLeadershipException("TIMED_OUT", e);
        } finally {
            transferring.endTransfer();
        }
    }

    private ModelLeader requireLeader() throws IOException {
        ensureRunning();
        if (leader == null) {
            throw new NotLeaderException(memberId, null, null);
        }
        return leader;
    }
}
