package io.synap.replication.raft;

import io.synap.replication.raft.MemberStateMachine.State;
import io.synap.replication.raft.v1.MembershipProtos.MatchIndexList;
import io.synap.replication.raft.v1.MembershipProtos.SpareList;
import io.synap.replication.replica.UnsupportedVersionException;
import io.synap.replication.scheduler.Task;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that this server is still a valid member of its Raft cluster. Thread-safe. It detects:
 *
 * <ul>
 * <li>a rollback of the data directory: the log ends before this member's match index, the highest index that it is
 * known to have acknowledged. Members exchange these indexes as {@link MatchIndexes};
 * <li>a data directory of another cluster;
 * <li>another member whose version is too old;
 * <li>a recovery from quorum loss that excluded this member, which is then fenced;
 * <li>the member's removal, or its replacement by a spare (a non-voting standby server).
 * </ul>
 *
 * <p>The monitor also tracks the heartbeats of spares. A division is Ratis' name for the local member of a Raft group.
 */
final class MembershipMonitor implements RaftTermGuard.Listener, Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(MembershipMonitor.class);

    /** The number of periodic checks after startup that also compare cluster ids. */
    private static final int CLUSTER_ID_CHECKS = 15;

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);
    private static final int CHECKS_PER_SAVE = 5;

    private final RaftGroupClient group;
    private final RaftServer server;
    private final String self;

    /** Used here only for access to the data directory and its file store. */
    private final VoterPromotion promotion;

    private final RoleListener roleListener;
    private final MemberStateMachine membership;
    private final ClonedMemberGuard cloneGuard;
    private final MatchIndexes matchIndexes = new MatchIndexes();
    private final SpareNodeRegistry spares = new SpareNodeRegistry();
    private volatile @Nullable Task task;
    private volatile boolean isClosed;
    private volatile Map<String, Long> savedRemovals = Map.of();

    /** The members whose match indexes have shown, since startup, that this member was not rolled back. */
    private final Set<RaftPeerId> rollbackCheckedWith = ConcurrentHashMap.newKeySet();

    /** The exchange in flight with each member. It completes with true if that member has responded. */
    private final Map<RaftPeerId, CompletableFuture<Boolean>> exchanges = new ConcurrentHashMap<>();

    /** The last log index at the start; empty if the folder belonged to no cluster. */
    private volatile OptionalLong lastIndexAtStartup = OptionalLong.empty();

    /** The members of another cluster that were last logged. Confined to the monitor thread. */
    private List<String> foreignMembers = List.of();
    /** Whether Ratis was stopped at the previous check. Confined to the monitor thread. */
    private boolean wasStopped;

    MembershipMonitor(
            RaftGroupClient group,
            RaftServer server,
            VoterPromotion promotion,
            RoleListener roleListener,
            MemberStateMachine membership) {
        this.group = group;
        this.server = server;
        this.self = ClusterMember.name(server.getId());
        this.promotion = promotion;
        this.roleListener = roleListener;
        this.membership = membership;
        this.cloneGuard = new ClonedMemberGuard(group.scheduler());
    }

    ClonedMemberGuard cloneGuard() {
        return cloneGuard;
    }

    /**
     * Exchanges match indexes with the other members before this member starts. Both sides check their logs against the
     * result.
     *
     * @param lastLogIndex this member's last log index
     * @throws MemberDataQuarantine.RolledBackException if the log ends before this member's match index
     * @throws UnsupportedVersionException if another member is too old
     * @throws IOException if the cluster was recovered without this member
     */
    void runStartupSafetyChecks(long lastLogIndex) throws IOException {
        matchIndexes.read(promotion.files(), raftFolder());
        // Run both rounds of RPCs in parallel, because each waits for unreachable members.
        CompletableFuture<Map<String, RaftGroupId>> clusterIds =
                group.scheduler().submit("synap-cluster-ids", () -> group.fetchClusterIds(self));
        lastIndexAtStartup = OptionalLong.of(lastLogIndex);
        AtomicReference<UnsupportedVersionException> unsupported = new AtomicReference<>();
        group.callOthers(self, other -> {
            try {
                group.ensureSupportedVersion(other.name());
            } catch (UnsupportedVersionException e) {
                unsupported.set(e);
                return;
            }
            matchIndexes.exchange(group, other.name());
            rollbackCheckedWith.add(other.id());
        });
        fenceIfSuperseded(clusterIds.join());
        UnsupportedVersionException refusal = unsupported.get();
        if (refusal != null) {
            throw refusal;
        }
        // Only the first start after a quorum recovery has no stored Raft configuration. Check then that no other
        // member was recovered too, which would be a split brain.
        if (!group.provider()
                .storage(promotion.files(), promotion.directory())
                .hasConfiguration(group.raftGroup().getGroupId())) {
            FormerMemberFence.ensureOnlyRecovery(group.raftGroup().getGroupId(), clusterIds.join());
        }
        // Persist the indexes, so that the next start detects the rollback even if no member responds.
        matchIndexes.write(promotion.files(), raftFolder());
        if (matchIndexes.matchIndex(self) > lastLogIndex) {
            throw new MemberDataQuarantine.RolledBackException(lastLogIndex, matchIndexes.matchIndex(self));
        }
    }

    @Override
    public void beforeAppend(RaftServer.Division member, AppendEntriesRequestProto request) throws IOException {
        ensureRollbackCheckedWith(RaftPeerId.valueOf(request.getServerRequest().getRequestorId()));
    }

    @Override
    public boolean mayBlockAppend(AppendEntriesRequestProto request) {
        return isRollbackCheckDue(RaftPeerId.valueOf(request.getServerRequest().getRequestorId()));
    }

    private boolean isRollbackCheckDue(RaftPeerId sender) {
        return lastIndexAtStartup.isPresent()
                && !rollbackCheckedWith.contains(sender)
                && group.raftGroup().getPeer(sender) != null;
    }

    /**
     * Refuses to vote for a voter that lacks entries that it has acknowledged. A removed member's request passes, so
     * that Ratis tells it to stop.
     */
    @Override
    public boolean allowsVote(RequestVoteRequestProto request) throws IOException {
        RaftPeerId candidate = RaftPeerId.valueOf(request.getServerRequest().getRequestorId());
        if (request.getPreVote() && !isRollbackCheckDue(candidate)) {
            confirmCandidate(candidate);
        }
        ensureRollbackCheckedWith(candidate);
        return group.raftGroup().getPeer(candidate) == null
                || request.getCandidateLastEntry().getIndex() >= matchIndexes.matchIndex(ClusterMember.name(candidate));
    }

    /**
     * Sends match indexes to a candidate's address in the background. If the candidate has just restarted, its
     * {@link ClonedMemberGuard} would otherwise wait for the next periodic check.
     */
    private void confirmCandidate(RaftPeerId candidate) {
        if (group.raftGroup().getPeer(candidate) != null && !exchanges.containsKey(candidate)) {
            group.scheduler().start("synap-candidate-check", () -> tryExchangeMatchIndexes(candidate));
        }
    }

    /**
     * Retries the rollback check with a member that was unreachable at startup, before this server votes for it or
     * follows it. A member that was added meanwhile is skipped, because its address only arrives with its entries.
     */
    private void ensureRollbackCheckedWith(RaftPeerId sender) throws IOException {
        if (!isRollbackCheckDue(sender)) {
            return;
        }
        if (!tryExchangeMatchIndexes(sender)) {
            // Omit the cause: Ratis serializes this exception, and gRPC exceptions are not serializable.
            throw new IOException(ClusterMember.name(sender) + " does not answer the rollback check");
        }
        long acknowledgedIndex = matchIndexes.matchIndex(self);
        long lastLogIndex = Math.max(
                lastIndexAtStartup.getAsLong(),
                division().map(MembershipMonitor::lastIndex).orElse(-1L));
        if (acknowledgedIndex > lastLogIndex) {
            var rolledBack = new MemberDataQuarantine.RolledBackException(lastLogIndex, acknowledgedIndex);
            rollbackCheckedWith.clear();
            roleListener.onFailure(rolledBack);
            throw rolledBack;
        }
        rollbackCheckedWith.add(sender);
    }

    /**
     * Exchanges match indexes with the sender, and returns whether it responded. Concurrent RPCs share one exchange,
     * because a candidate retries sooner than an exchange times out. With a TLS handshake for each retry, members that
     * are short of CPU would complete no exchange and elect no leader. A sender that is too old counts as silent, so
     * that this member neither votes for it nor follows it.
     */
    private boolean tryExchangeMatchIndexes(RaftPeerId sender) {
        CompletableFuture<Boolean> exchange = new CompletableFuture<>();
        CompletableFuture<Boolean> inFlight = exchanges.putIfAbsent(sender, exchange);
        if (inFlight != null) {
            return inFlight.join();
        }
        boolean responded = false;
        try {
            if (isRollbackCheckDue(sender)) {
                group.ensureSupportedVersion(ClusterMember.name(sender));
            }
            matchIndexes.exchange(group, ClusterMember.name(sender));
            responded = true;
        } catch (IOException e) {
            LOG.debug("{} does not answer", ClusterMember.name(sender), e);
        } finally {
            exchanges.remove(sender, exchange);
            exchange.complete(responded);
        }
        return responded;
    }

    private static long lastIndex(RaftServer.Division division) {
        return Math.max(
                division.getRaftLog().getNextIndex() - 1, division.getInfo().getLastAppliedIndex());
    }

    /**
     * Starts the monitor thread.
     *
     * @param hasCluster whether the folder already belongs to a cluster
     */
    void start(boolean hasCluster) {
        task = group.scheduler().start("synap-cluster-check", () -> runChecks(hasCluster));
    }

    /** Whether this server has applied a final, non-joint configuration that lists it as a voter. */
    boolean isVoter() {
        return division()
                .filter(division -> {
                    RaftConfiguration configuration = division.getRaftConf();
                    return configuration.getPreviousPeers().isEmpty()
                            && configuration.getPeer(server.getId()) != null
                            && division.getInfo().getLastAppliedIndex() >= configuration.getLogEntryIndex();
                })
                .isPresent();
    }

    /** Whether this server knows that a spare has started to replace it. */
    boolean isReplaced() {
        return isReplaced(isOutOfConfiguration());
    }

    private boolean isReplaced(boolean isOutOfConfiguration) {
        // While this server can be a voter, an old record and a stale status must not make it discard its log.
        return isOutOfConfiguration ? matchIndexes.wasRemovedBySpare(self) : matchIndexes.isReplaced(self);
    }

    /** Whether Ratis has reported the removal of this server, or its latest configuration omits it. */
    private boolean isOutOfConfiguration() {
        return membership.state() == State.REMOVED
                || division()
                        .filter(division -> division.getRaftConf().getCurrentPeers().stream()
                                .noneMatch(peer -> peer.getId().equals(server.getId())))
                        .isPresent();
    }

    /**
     * Notifies the members that this server is about to replace a lost member, so that the lost member can learn why it
     * was removed.
     */
    void announceReplacement(String lostMember, String leader) throws IOException {
        matchIndexes.exchange(group, leader);
        // The first exchange fetched the latest index, at which the replacement is recorded. The next ones publish the
        // record; only the leader has to respond.
        matchIndexes.markReplaced(lostMember);
        matchIndexes.exchange(group, leader);
        matchIndexes.exchangeWithOthers(group, lostMember);
    }

    private Path raftFolder() {
        return RaftNode.raftStorageDirectory(
                promotion.directory(), group.raftGroup().getGroupId());
    }

    /** Returns the local Ratis member; empty until it has opened its log. */
    Optional<RaftServer.Division> division() {
        try {
            RaftServer.Division division = server.getDivision(group.raftGroup().getGroupId());
            // Ratis lists the division before it has opened the log, and this call throws until then.
            var _ = division.getRaftLog();
            return Optional.of(division);
        } catch (IOException | IllegalStateException e) {
            return Optional.empty();
        }
    }

    /** Records the heartbeats of spares, and returns all known spares and the voters that are in a full sync. */
    SpareList recordHeartbeatsAndListSpares(SpareList heartbeats) {
        long now = group.scheduler().nanoTime();
        MembershipRpcCodec.fromProto(heartbeats).forEach(spare -> {
            spares.onHeartbeat(spare, now);
            spare.fullSync().ifPresent(roleListener::onFullSyncProgress);
        });
        group.members().forEach(member -> spares.removeVoter(member.name(), now));
        return MembershipRpcCodec.toProto(spares.all(now));
    }

    /** Merges the match indexes of another member, and returns the result. */
    MatchIndexList mergeMatchIndexesAndCheckRollback(MatchIndexList received) {
        cloneGuard.confirmOriginal();
        matchIndexes.merge(received);
        if (!matchIndexes.removalRecords().equals(savedRemovals)) {
            // The sender changes the configuration next, so save the reason for that change first. A failed write is
            // only logged, because one bad disk must not prevent a replacement.
            saveMatchIndexes(false);
        }
        division().ifPresent(this::failIfRolledBack);
        return matchIndexes.toProto();
    }

    /**
     * Updates the match indexes, and stops this member if they show a rollback. This covers a member that started
     * before the members that know of its rollback.
     */
    private void failIfRolledBack(RaftServer.Division division) {
        recordCommitIndexes(division);
        // Read the match index before the log index, because both grow concurrently.
        long acknowledgedIndex = matchIndexes.matchIndex(self);
        long lastLogIndex = lastIndex(division);
        if (membership.wasPromoted() && acknowledgedIndex > lastLogIndex) {
            roleListener.onFailure(new MemberDataQuarantine.RolledBackException(lastLogIndex, acknowledgedIndex));
        }
    }

    /** Records the commit index that each member has reported as its match index. */
    private void recordCommitIndexes(RaftServer.Division division) {
        division.getCommitInfos()
                .forEach(commitInfo -> matchIndexes.acknowledge(
                        ClusterMember.name(commitInfo.getServer()), commitInfo.getCommitIndex()));
    }

    /**
     * Runs the periodic checks. Polling is needed because Ratis can stop without notice, for example when it is out of
     * memory. The first checks also compare cluster ids, because members of another cluster may start later.
     */
    private void runChecks(boolean hasCluster) {
        try {
            for (int i = 0; group.scheduler().trySleep(CHECK_INTERVAL); i++) {
                if (hasCluster && i < CLUSTER_ID_CHECKS) {
                    checkClusterIds();
                } else if (membership.wasPromoted()
                        && division()
                                .filter(MembershipMonitor::hasUnreachableMember)
                                .isPresent()) {
                    fenceIfSuperseded(group.fetchClusterIds(self));
                }
                if (i % CHECKS_PER_SAVE == 0) {
                    saveMatchIndexes(false);
                }
                handleMembershipLoss();
            }
        } catch (IOException | RuntimeException e) {
            if (!isClosed) {
                roleListener.onFailure(e);
            } else {
                LOG.debug("a check has failed while the server stops", e);
            }
        }
    }

    /** Whether the leader or a follower is unreachable, and so may belong to a recovered cluster. */
    private static boolean hasUnreachableMember(RaftServer.Division division) {
        return division.getInfo().getLeaderId() == null
                || division.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
                        .anyMatch(follower -> follower.getLastRpcElapsedTimeMs() > CHECK_INTERVAL.toMillis());
    }

    /**
     * Fences this data directory and throws if another member's cluster id shows that the cluster was recovered without
     * this member.
     */
    private void fenceIfSuperseded(Map<String, RaftGroupId> clusterIds) throws IOException {
        FormerMemberFence.fenceIfSuperseded(
                group.raftGroup().getGroupId(), clusterIds.values(), promotion.files(), promotion.directory());
    }

    /**
     * Starts a full sync if this server was replaced, or was rejected while joining. Throws if it was removed or Ratis
     * has stopped.
     */
    private void handleMembershipLoss() throws IOException {
        Optional<RaftServer.Division> localDivision = division();
        boolean stopped = localDivision
                .filter(division -> division.getInfo().getLifeCycleState().isClosingOrClosed())
                .isPresent();
        boolean leaderless = localDivision
                .filter(division -> division.getInfo().getLeaderId() == null)
                .isPresent();
        boolean wasRemoved = membership.state() == State.REMOVED;
        // Read this before the exchange, whose responses can lack the record of a later removal.
        boolean wasOutOfConfiguration = isOutOfConfiguration();
        boolean hasExchanged = membership.wasPromoted()
                && (stopped || leaderless || wasRemoved)
                && matchIndexes.exchangeWithOthers(group, self);
        if (hasExchanged && isReplaced(wasOutOfConfiguration) && becomeSpareIfUnlisted()) {
            return;
        }
        if (membership.state() == State.REJECTED) {
            // Ratis closes a joining server that loses the leader before it was added.
            fetchStatusIfLeaderKnown().ifPresent(this::requestFullSyncFromLeader);
            return;
        }
        if (membership.state() == State.REMOVED) {
            // Only another member's response after the removal rules out a replacement. The next check asks again.
            if (!wasRemoved || !hasExchanged || isReplaced()) {
                return;
            }
            throw new IOException(
                    "this server was removed from the cluster; to let it join again, start it with an empty"
                            + " folder (--data)");
        }
        // Require two consecutive checks, because Ratis reports a removal only after it has closed.
        if (stopped && wasStopped) {
            throw new IOException("the Raft server of this member has stopped");
        }
        wasStopped = stopped;
    }

    /** Turns this replaced server into a spare if the cluster's status omits it. Returns whether it did. */
    private boolean becomeSpareIfUnlisted() {
        Optional<ClusterStatus> statusWithoutSelf =
                fetchStatusIfLeaderKnown().filter(status -> status.member(self).isEmpty());
        statusWithoutSelf.ifPresent(status -> {
            LOG.warn("a spare has replaced this server, which stands by from here on");
            requestFullSyncFromLeader(status);
        });
        return statusWithoutSelf.isPresent();
    }

    private Optional<ClusterStatus> fetchStatusIfLeaderKnown() {
        try {
            return Optional.of(group.fetchClusterStatus(group.otherMembers(self)))
                    .filter(status -> !status.leader().isEmpty());
        } catch (IOException e) {
            LOG.debug("no other member answers", e);
            return Optional.empty();
        }
    }

    private void requestFullSyncFromLeader(ClusterStatus status) {
        group.setMembers(status);
        roleListener.onFullSyncNeeded(status.leader());
    }

    /**
     * Compares the cluster ids of the other members with this server's.
     *
     * @throws IOException if most members belong to another cluster, which means that this server has the wrong folder
     */
    private void checkClusterIds() throws IOException {
        Map<String, RaftGroupId> clusterIds = group.fetchClusterIds(self);
        fenceIfSuperseded(clusterIds);
        RaftGroupId ownId = group.raftGroup().getGroupId();
        // Ignore members of this cluster, and of the cluster that it was recovered from, because those fence
        // themselves.
        clusterIds.values().removeIf(id -> id.equals(ownId) || FormerMemberFence.supersedes(ownId, id));
        List<String> foreignNames = List.copyOf(clusterIds.keySet());
        if (2 * foreignNames.size() > group.raftGroup().getPeers().size()) {
            throw new IOException(
                    "the folder of this server belongs to another cluster than " + String.join(" and ", foreignNames)
                            + "; start it with its own folder, or with an empty one (--data)");
        }
        if (!foreignNames.isEmpty() && !foreignNames.equals(foreignMembers)) {
            LOG.warn("{} and this server have the folders of different clusters", String.join(", ", foreignNames));
        }
        foreignMembers = foreignNames;
    }

    /**
     * Persists the match indexes. The final save also stops the monitor thread. Nothing is written after it, because a
     * restarted Raft node may own the folder by then.
     */
    private synchronized void saveMatchIndexes(boolean isFinalSave) {
        Optional<RaftServer.Division> localDivision = division();
        try {
            if (!isClosed && localDivision.isPresent() && promotion.files().exists(raftFolder())) {
                recordCommitIndexes(localDivision.get());
                Map<String, Long> removals = matchIndexes.removalRecords();
                matchIndexes.write(promotion.files(), raftFolder());
                savedRemovals = removals;
            }
        } catch (IOException e) {
            LOG.warn("the match indexes cannot be stored: {}", e.getMessage());
        } finally {
            if (isFinalSave) {
                isClosed = true;
                Task.closeIfStarted(task);
            }
        }
    }

    @Override
    public void close() {
        saveMatchIndexes(true);
    }
}
