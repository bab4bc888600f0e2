package io.synap.replication.raft;

import io.synap.replication.raft.MemberStateMachine.State;
import io.synap.replication.raft.v1.MembershipProtos.MatchIndexList;
import io.synap.replication.raft.v1.MembershipProtos.SpareList;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that this server is still a valid member of its cluster. It owns the {@link MatchIndexes} and the spare registry.
 * Thread-safe.
 */
final class MembershipMonitor implements RaftTermGuard.Listener, Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(MembershipMonitor.class);
    private static final int CLUSTER_ID_CHECKS = 15;
    private static final long CHECK_SECONDS = 2;
    private static final int CHECKS_PER_SAVE = 5;

    private final RaftGroupClient group;
    private final RaftServer server;
    private final String self;
    private final VoterPromotion promotion;
    private final RoleListener roleListener;
    private final MemberStateMachine membership;
    private final MatchIndexes matchIndexes = new MatchIndexes();
    private final SpareNodeRegistry spares = new SpareNodeRegistry();
    private final CountDownLatch closing = new CountDownLatch(1);

    /** The members whose match indexes have shown no rollback of this one since its start. */
    private final Set<RaftPeerId> checkedWith = ConcurrentHashMap.newKeySet();

    /** The rollback check in flight with each member. It completes with true if that member has answered. */
    private final Map<RaftPeerId, CompletableFuture<Boolean>> exchanges = new ConcurrentHashMap<>();

    /** The last log index at the start; empty if the folder belonged to no cluster. */
    private volatile OptionalLong startIndex = OptionalLong.empty();

    /** The last that were logged. Confined to the thread that checks. */
    private List<String> foreignMembers = List.of();
    /** The result of the last check. Confined to the thread that checks. */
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
    }

    /**
     * Fetches this member's match index before it starts. The others check their own logs against the request.
     *
     * @param last its last log index
     * @throws MemberDataQuarantine.RolledBackException if the log ends before the match index
     * @throws IOException if the cluster was recovered without this member
     */
    void ensureNotRolledBack(long last) throws IOException {
        matchIndexes.read(promotion.files(), folder());
        // At the same time, because each waits for members that do not answer.
        CompletableFuture<Map<String, RaftGroupId>> ids =
                CompletableFuture.supplyAsync(() -> group.clusterIds(self), Thread::startVirtualThread);
        startIndex = OptionalLong.of(last);
        group.callOthers(self, other -> {
            matchIndexes.exchange(group, other.name());
            checkedWith.add(other.id());
        });
        checkFence(ids.join());
        if (RaftNode.storedMembers(promotion.directory(), group.raft().getGroupId())
                .isEmpty()) {
            FormerMemberFence.ensureOnlyRecovery(group.raft().getGroupId(), ids.join());
        }
        // So that the next start knows it, also if nobody answers then.
        matchIndexes.write(promotion.files(), folder());
        if (matchIndexes.matchIndex(self) > last) {
            throw new MemberDataQuarantine.RolledBackException(last, matchIndexes.matchIndex(self));
        }
    }

    @Override
    public void beforeAppend(RaftServer.Division member, AppendEntriesRequestProto request) throws IOException {
        ensureCheckedWith(RaftPeerId.valueOf(request.getServerRequest().getRequestorId()));
    }

    /** A voter that lacks entries that it has acknowledged gets no vote. Ratis tells a removed one to stop. */
    @Override
    public boolean allowsVote(RequestVoteRequestProto request) throws IOException {
        RaftPeerId candidate = RaftPeerId.valueOf(request.getServerRequest().getRequestorId());
        ensureCheckedWith(candidate);
        return group.raft().getPeer(candidate) == null
                || request.getCandidateLastEntry().getIndex() >= matchIndexes.matchIndex(ClusterMember.name(candidate));
    }

    /**
     * Repeats the rollback check with a member that did not answer at the start, before this one votes for it or follows it. A member that
     * was added meanwhile cannot be asked: its address comes with its entries.
     */
    private void ensureCheckedWith(RaftPeerId sender) throws IOException {
        if (startIndex.isEmpty() || checkedWith.contains(sender) || group.raft().getPeer(sender) == null) {
            return;
        }
        if (!exchangeWith(sender)) {
            // Without a cause: Ratis serializes this exception, and those of gRPC are not serializable.
            throw new IOException(ClusterMember.name(sender) + " does not answer the rollback check");
        }
        long confirmed = matchIndexes.matchIndex(self);
        long last = Math.max(
                startIndex.getAsLong(),
                division().map(MembershipMonitor::lastIndex).orElse(-1L));
        if (confirmed > last) {
            var rolledBack = new MemberDataQuarantine.RolledBackException(last, confirmed);
            checkedWith.clear();
            roleListener.onFailure(rolledBack);
            throw rolledBack;
        }
        checkedWith.add(sender);
    }

    /**
     * Concurrent RPCs share one exchange. A candidate retries sooner than an exchange times out. With a TLS handshake for each retry,
     * members that are short of CPU would complete none, and elect no leader.
     */
    private boolean exchangeWith(RaftPeerId sender) {
        CompletableFuture<Boolean> own = new CompletableFuture<>();
        CompletableFuture<Boolean> running = exchanges.putIfAbsent(sender, own);
        if (running != null) {
            return running.join();
        }
        boolean answered = false;
        try {
            matchIndexes.exchange(group, ClusterMember.name(sender));
            answered = true;
        } catch (IOException unreachable) {
            LOG.debug("{} does not answer", ClusterMember.name(sender), unreachable);
        } finally {
            exchanges.remove(sender, own);
            own.complete(answered);
        }
        return answered;
    }

    private static long lastIndex(RaftServer.Division division) {
        return Math.max(
                division.getRaftLog().getNextIndex() - 1, division.getInfo().getLastAppliedIndex());
    }

    /** @param belongs whether the folder belongs to a cluster already */
    void start(boolean belongs) {
        Thread.ofVirtual().name("synap-cluster-check").start(() -> check(belongs));
    }

    /** Whether this server has applied the entry that makes it a voter for good. */
    boolean isVoter() {
        return division()
                .filter(each -> {
                    RaftConfiguration members = each.getRaftConf();
                    return members.getPreviousPeers().isEmpty()
                            && members.getPeer(server.getId()) != null
                            && each.getInfo().getLastAppliedIndex() >= members.getLogEntryIndex();
                })
                .isPresent();
    }

    /** Whether this server knows that a spare has started to replace it. */
    boolean isReplaced() {
        return matchIndexes.isReplaced(self);
    }

    /** Tells the members that this server is about to replace one of them, so that it can learn why it was removed. */
    void announceReplacement(String lost, String leader) throws IOException {
        matchIndexes.exchange(group, leader);
        matchIndexes.markReplaced(lost);
        matchIndexes.exchange(group, leader);
        matchIndexes.exchangeWithOthers(group, lost);
    }

    private Path folder() {
        return RaftNode.folder(promotion.directory(), group.raft().getGroupId());
    }

    Optional<RaftServer.Division> division() {
        try {
            RaftServer.Division division = server.getDivision(group.raft().getGroupId());
            // Ratis lists it before it has opened the log, and refuses this call until then.
            var _ = division.getRaftLog();
            return Optional.of(division);
        } catch (IOException | IllegalStateException notYet) {
            return Optional.empty();
        }
    }

    /** Records the heartbeats of spares, and returns all known spares. */
    SpareList onHeartbeats(SpareList heartbeats) {
        long now = System.nanoTime();
        MembershipRpcCodec.fromProto(heartbeats).forEach(each -> spares.onHeartbeat(each, now));
        group.members().forEach(each -> spares.remove(each.name()));
        return MembershipRpcCodec.toProto(spares.all(now));
    }

    /** Merges the match indexes of another member, and returns the result. */
    MatchIndexList onMatchIndexes(MatchIndexList received) {
        matchIndexes.merge(received);
        division().ifPresent(this::checkRollback);
        return matchIndexes.toProto();
    }

    /** Updates the match indexes. This member stops if it has started before those that know of its rollback. */
    private void checkRollback(RaftServer.Division division) {
        recordCommitIndexes(division);
        // First, because both grow.
        long confirmed = matchIndexes.matchIndex(self);
        long last = lastIndex(division);
        if (membership.wasPromoted() && confirmed > last) {
            roleListener.onFailure(new MemberDataQuarantine.RolledBackException(last, confirmed));
        }
    }

    private void recordCommitIndexes(RaftServer.Division division) {
        division.getCommitInfos()
                .forEach(each -> matchIndexes.acknowledge(ClusterMember.name(each.getServer()), each.getCommitIndex()));
    }

    /**
     * Ratis can stop by itself, for example without memory, and nobody is told. Members of another cluster are looked for during some
     * time, because they can start later.
     */
    private void check(boolean belongs) {
        try {
            for (int i = 0; !closing.await(CHECK_SECONDS, TimeUnit.SECONDS); i++) {
                if (belongs && i < CLUSTER_ID_CHECKS) {
                    checkClusterIds();
                } else if (membership.wasPromoted()
                        && division()
                                .filter(MembershipMonitor::hasUnreachableMember)
                                .isPresent()) {
                    checkFence(group.clusterIds(self));
                }
                if (i % CHECKS_PER_SAVE == 0) {
                    saveMatchIndexes(false);
                }
                checkMembership();
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        } catch (IOException | RuntimeException failed) {
            if (closing.getCount() > 0) {
                roleListener.onFailure(failed);
            } else {
                LOG.debug("a check has failed while the server stops", failed);
            }
        }
    }

    /** Whether the leader or a follower is silent, and so can belong to a recovered cluster. */
    private static boolean hasUnreachableMember(RaftServer.Division division) {
        return division.getInfo().getLeaderId() == null
                || division.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
                        .anyMatch(each -> each.getLastRpcElapsedTimeMs() > TimeUnit.SECONDS.toMillis(CHECK_SECONDS));
    }

    private void checkFence(Map<String, RaftGroupId> ids) throws IOException {
        FormerMemberFence.check(group.raft().getGroupId(), ids.values(), promotion.files(), promotion.directory());
    }

    private void checkMembership() throws IOException {
        Optional<RaftServer.Division> current = division();
        boolean stopped = current.filter(
                        each -> each.getInfo().getLifeCycleState().isClosingOrClosed())
                .isPresent();
        boolean leaderless =
                current.filter(each -> each.getInfo().getLeaderId() == null).isPresent();
        if (membership.wasPromoted()
                && (stopped || leaderless || membership.state() == State.REMOVED)
                && becomeSpareIfReplaced()) {
            return;
        }
        if (membership.state() == State.REJECTED) {
            // Ratis closes a joining server that loses the leader before it was added.
            statusWithLeader().ifPresent(this::fullSyncFromLeader);
            return;
        }
        if (membership.state() == State.REMOVED) {
            throw new IOException(
                    "this server was removed from the cluster; to let it join again, start it with an empty"
                            + " folder (--data)");
        }
        // Ratis reports a removal only after it has closed, so the first check can come in between.
        if (stopped && wasStopped) {
            throw new IOException("the Raft server of this member has stopped");
        }
        wasStopped = stopped;
    }

    /** Lets this server continue as a spare if one has replaced it; returns whether that is so. */
    private boolean becomeSpareIfReplaced() {
        matchIndexes.exchangeWithOthers(group, self);
        if (!isReplaced()) {
            return false;
        }
        Optional<ClusterStatus> without =
                statusWithLeader().filter(status -> status.member(self).isEmpty());
        without.ifPresent(status -> {
            LOG.warn("a spare has replaced this server, which stands by from here on");
            fullSyncFromLeader(status);
        });
        return without.isPresent();
    }

    private Optional<ClusterStatus> statusWithLeader() {
        try {
            return Optional.of(group.status(group.others(self)))
                    .filter(status -> !status.leader().isEmpty());
        } catch (IOException unreachable) {
            LOG.debug("no other member answers", unreachable);
            return Optional.empty();
        }
    }

    private void fullSyncFromLeader(ClusterStatus status) {
        group.setMembers(status);
        roleListener.onFullSyncNeeded(status.leader());
    }

    /** @throws IOException if most members belong to another cluster, so that this server has the wrong folder */
    private void checkClusterIds() throws IOException {
        Map<String, RaftGroupId> ids = group.clusterIds(self);
        checkFence(ids);
        RaftGroupId own = group.raft().getGroupId();
        // Former members of a recovered cluster stop by themselves.
        ids.values().removeIf(id -> id.equals(own) || FormerMemberFence.supersedes(own, id));
        List<String> found = List.copyOf(ids.keySet());
        if (2 * found.size() > group.raft().getPeers().size()) {
            throw new IOException("the folder of this server belongs to another cluster than "
                    + String.join(" and ", found) + "; start it with its own folder, or with an empty one (--data)");
        }
        if (!found.isEmpty() && !found.equals(foreignMembers)) {
            LOG.warn("{} and this server have the folders of different clusters", String.join(", ", found));
        }
        foreignMembers = found;
    }

    /** Nothing is written after the last time, because the folder can be in use again by then. */
    private synchronized void saveMatchIndexes(boolean last) {
        Optional<RaftServer.Division> current = division();
        try {
            if (closing.getCount() > 0
                    && current.isPresent()
                    && promotion.files().exists(folder())) {
                recordCommitIndexes(current.get());
                matchIndexes.write(promotion.files(), folder());
            }
        } catch (IOException failed) {
            LOG.warn("the match indexes cannot be stored: {}", failed.getMessage());
        } finally {
            if (last) {
                closing.countDown();
            }
        }
    }

    @Override
    public void close() {
        saveMatchIndexes(true);
    }
}
