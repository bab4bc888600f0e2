package io.synap.replication.raft;

import io.synap.replication.files.FileStore;
import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.ReplicatedLog;
import io.synap.replication.raft.MemberStateMachine.State;
import io.synap.replication.replica.ReplicationStorage;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupInfoRequest;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This server's member of a Raft group (Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm",
 * USENIX ATC 2014). Apache Ratis provides the Raft log, leader election and the transport; this class starts Ratis
 * through the {@link RaftProvider}, and connects it to the {@link ReplicatedLog}. Thread-safe.
 *
 * <p>The leader executes a write first and commits it afterwards:
 *
 * <ol>
 *   <li>The replicated log batches executed operations into an entry and calls {@link #propose}.
 *   <li>Ratis replicates the entry, and commits it when a quorum has it on disk.
 *   <li>On each member, {@link RaftStateMachine} passes the committed entry to the replicated log. The leader releases
 *       the waiting replies, and followers replay the operations.
 * </ol>
 *
 * <p>An entry is never proposed twice. If a proposal fails, the leader steps down, because its memory may contain
 * operations that will never be committed. Role changes and fatal errors go to the {@link RoleListener}.
 *
 * <p>A member must not vote if it may have lost acknowledged entries. Before Ratis starts, {@link RaftStorageCheck}
 * therefore verifies its files, and {@link MembershipMonitor} asks the other members whether the folder was rolled
 * back. A server that is not yet a voter runs a {@link ClusterJoiner}.
 */
public final class RaftNode implements ReplicatedLog.Proposer, Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftNode.class);
    static final String CURRENT_DIRECTORY = "current";

    /** The file in which Ratis keeps the last configuration entry. */
    static final String CONFIGURATION_FILE = CURRENT_DIRECTORY + "/raft-meta.conf";

    private final ReplicatedLog log;
    private final RaftGroupClient group;
    private final RaftServer server;
    private final RaftStateMachine stateMachine;
    /**
     * The Ratis client id of proposals. It changes at each leadership transfer, so that late replies to earlier
     * proposals are ignored.
     */
    private volatile ClientId clientId = ClientId.randomId();

    private final AtomicLong lastCallId = new AtomicLong();
    private final MembershipMonitor monitor;
    private final EarlyElection earlyElection;

    /** Serializes the incoming Raft RPCs that can change the term, and lets listeners veto appends and votes. */
    private final RaftTermGuard termGuard;

    private final FlushLatencySampler diskLatencySampler = new FlushLatencySampler();
    private final RaftPeerReconnector reconnector;
    private @Nullable ClusterJoiner joiner;

    private RaftNode(
            ReplicatedLog log,
            RaftGroupClient group,
            RaftStateMachine stateMachine,
            RaftServer server,
            MembershipMonitor monitor,
            EarlyElection earlyElection,
            RaftTermGuard termGuard) {
        this.stateMachine = stateMachine;
        this.log = log;
        this.group = group;
        this.server = server;
        this.monitor = monitor;
        this.earlyElection = earlyElection;
        this.termGuard = termGuard;
        this.reconnector = new RaftPeerReconnector(group.provider());
    }

    /**
     * Starts the node. A server without an applied index may have lost acknowledged entries together with its data. It
     * therefore votes only if the whole cluster is being bootstrapped, and otherwise needs a full sync first.
     *
     * @param name the name of this member
     * @param host the address to listen on
     * @param mayBootstrapWithData whether the cluster can be bootstrapped with the data of this server
     * @param memberStatus builds this member's status from its applied index
     */
    public static RaftNode start(
            RaftGroupClient group,
            String name,
            String host,
            boolean mayBootstrapWithData,
            VoterPromotion promotion,
            ReplicationStorage storage,
            ReplicatedLog log,
            ReplicatedLog.Replayer replayer,
            RoleListener roleListener,
            Function<@Nullable AppliedIndex, MemberStatus> memberStatus)
            throws IOException {
        Path directory = storage.directory();
        // Refuse a folder whose cluster was recovered without it after a quorum loss, or whose own recovery is
        // unfinished.
        FormerMemberFence.ensureStartable(storage.files(), directory);
        RaftGroupId storedClusterId = raftStorage(storage, group).clusterId();
        AppliedIndex appliedIndex =
                loadOrBootstrapAppliedIndex(storage, storedClusterId, mayBootstrapWithData, group, name);
        // A server that bootstraps with existing data is the only initial voter. The other members get that data by a
        // full sync, and then join.
        boolean isSoleInitialVoter = AppliedIndex.BOOTSTRAP.equals(appliedIndex);
        MemberStateMachine membership =
                new MemberStateMachine(storage.files(), directory, storedClusterId != null, appliedIndex);
        State initialState = membership.state();
        ClusterMember self = group.member(name);
        ensurePortFree(group.provider(), host, self.port());
        DuplicateMemberCheck.ensureAbsent(group, self);
        MembershipRpcHandler rpcHandler =
                new MembershipRpcHandler(roleListener, memberStatus, group.unsupportedVersions());
        RaftStateMachine stateMachine = new RaftStateMachine(
                group, log, storage.files(), directory, replayer, roleListener, rpcHandler, membership::onRemoved);
        RaftTermGuard termGuard = new RaftTermGuard(log::stepDown);
        EarlyElection earlyElection = new EarlyElection(group, termGuard, group.scheduler()::nanoTime);
        long lastIndex = -1;
        if (storedClusterId != null) {
            group.setClusterId(storedClusterId);
            lastIndex = raftStorage(storage, group).verifyAndRepair(storedClusterId, appliedIndex);
        }
        Optional<RaftGroup> initialGroup = storedClusterId != null || isSoleInitialVoter
                ? Optional.of(group.raftGroupOf(initialPeers(group, self, initialState, isSoleInitialVoter)))
                : Optional.empty();
        var options = new RaftProvider.ServerOptions(
                group,
                self,
                host,
                storage.files(),
                directory,
                storedClusterId != null,
                initialGroup,
                stateMachine,
                termGuard,
                earlyElection::onStreamClosed);
        RaftServer server = group.provider().newServer(options);
        MembershipMonitor monitor = new MembershipMonitor(group, server, promotion, roleListener, membership);
        rpcHandler.attach(monitor, earlyElection);
        RaftNode node = new RaftNode(log, group, stateMachine, server, monitor, earlyElection, termGuard);
        node.startServer(storage, storedClusterId, lastIndex, initialState, self, roleListener);
        monitor.start(initialGroup.isPresent());
        if (initialState == State.RECOVERING) {
            // RECOVERING means that this server already is a voter, so it need not join.
            membership.resume();
        } else {
            // The joiner needs only the capabilities from the status, so no applied index is passed.
            node.startJoiner(self, membership, memberStatus.apply(null), promotion, roleListener, storage);
        }
        return node;
    }

    /**
     * Starts Ratis and the background monitors.
     *
     * @param storedClusterId null if the directory has no Raft log
     * @param lastIndex the last Raft index in the directory, for the rollback check
     */
    private void startServer(
            ReplicationStorage storage,
            @Nullable RaftGroupId storedClusterId,
            long lastIndex,
            State initialState,
            ClusterMember self,
            RoleListener roleListener)
            throws IOException {
        try {
            if (storedClusterId == null) {
                termGuard.setListeners(monitor.cloneGuard(), earlyElection, monitor);
                server.start();
            } else {
                // This guard restricts the member's vote if an incomplete last entry was removed from its log.
                TornTailGuard tornTail = new TornTailGuard(
                        storage.files(),
                        raftStorageDirectory(storage.directory(), storedClusterId),
                        server,
                        storedClusterId);
                termGuard.setListeners(monitor.cloneGuard(), tornTail, earlyElection, monitor);
                monitor.runStartupSafetyChecks(lastIndex);
                server.start();
                tornTail.onStarted();
            }
            if (storedClusterId != null && initialState == State.RECOVERING) {
                adoptAndVerifyStoredConfiguration(storedClusterId, self, roleListener);
            }
        } catch (IOException | RuntimeException e) {
            server.close();
            termGuard.onServerClosed();
            stateMachine.closeWatermark();
            throw e;
        }
        group.pool().open();
        diskLatencySampler.start(group.scheduler(), monitor::division);
        reconnector.start(group.scheduler(), monitor::division);
        earlyElection.declineCandidacyWhen(() -> diskLatencies().isOwnDiskSlow() || log.isDiskFull());
        earlyElection.start();
    }

    /** Checks the port in advance, because Ratis exits the process if it cannot listen. */
    private static void ensurePortFree(RaftProvider provider, String host, int port) throws IOException {
        try {
            provider.ensurePortFree(host, port);
        } catch (IOException e) {
            throw new IOException(
                    "cannot listen for members on " + host + ":" + port + " (" + e.getMessage()
                            + "): stop the program that listens there, or correct cluster.host or this server's entry"
                            + " in cluster.nodes",
                    e);
        }
    }

    private static List<ClusterMember> initialPeers(
            RaftGroupClient group, ClusterMember self, State initialState, boolean isSoleInitialVoter) {
        // A server that is catching up starts without peers, because the configured list would let it vote before it
        // was added.
        if (initialState == State.CATCHING_UP) {
            return List.of();
        }
        return isSoleInitialVoter ? List.of(self) : group.initialVoters();
    }

    private void startJoiner(
            ClusterMember self,
            MemberStateMachine membership,
            MemberStatus ownStatus,
            VoterPromotion promotion,
            RoleListener roleListener,
            ReplicationStorage storage) {
        ClusterJoiner.GroupActions actions =
                new ClusterJoiner.GroupActions(initialGroup -> bootstrap(initialGroup, storage), this::addGroup);
        joiner = new ClusterJoiner(
                group, self, membership, ownStatus.capabilities(), promotion, roleListener, monitor, actions);
        joiner.start();
    }

    /**
     * Reads the directory's applied index; null if it has none. If the directory has standalone data that the cluster
     * is to start with, this stores and returns {@link AppliedIndex#BOOTSTRAP}.
     */
    private static @Nullable AppliedIndex loadOrBootstrapAppliedIndex(
            ReplicationStorage storage,
            @Nullable RaftGroupId id,
            boolean mayBootstrapWithData,
            RaftGroupClient group,
            String name)
            throws IOException {
        AppliedIndex appliedIndex = AppliedIndex.read(storage.files(), storage.directory());
        if (appliedIndex != null) {
            // Fail if the local data lacks operations that the applied index claims.
            appliedIndex.ensureLogged(storage.sequences(), storage.directory());
        }
        boolean predatesCluster = appliedIndex == null || appliedIndex.equals(AppliedIndex.BOOTSTRAP);
        // Continue only for standalone data: no Raft log, no applied entry, and at least one operation.
        if (id != null || !predatesCluster || storage.sequences().total() == 0) {
            return appliedIndex;
        }
        if (!mayBootstrapWithData) {
            throw new IOException(
                    storage.directory() + " has data from before the cluster; start with an empty folder (--data),"
                            + " or let the cluster begin with this data (cluster.keep_data)");
        }
        ClusterJoiner.ensureNoClusterExists(group, name);
        AppliedIndex.BOOTSTRAP.write(storage.files(), storage.directory());
        LOG.info("the cluster begins with the data of this server");
        return AppliedIndex.BOOTSTRAP;
    }

    /**
     * Adopts the stored Raft configuration, which overrides a possibly outdated cluster.nodes, and checks that it lists
     * this server.
     */
    private void adoptAndVerifyStoredConfiguration(RaftGroupId id, ClusterMember self, RoleListener roleListener)
            throws IOException {
        Collection<RaftPeer> members = server.getDivision(id).getRaftConf().getCurrentPeers();
        for (RaftPeer peer : members) {
            if (ClusterMember.name(peer.getId()).equals(self.name())
                    && !peer.getId().equals(self.id())) {
                throw new MemberDataQuarantine.AddressChangedException(self, peer.getAddress());
            }
        }
        if (members.size() > 1 && group.otherMembers(self.name()).isEmpty()) {
            LOG.warn("cluster.nodes names only this server, so an empty folder would bootstrap a second cluster;"
                    + " add the other members");
        }
        group.setMembers(members);
        // A server that the configuration omits must stop, unless a spare replaced it; then it becomes a spare itself.
        if (!members.isEmpty()
                && !monitor.isReplaced()
                && members.stream().noneMatch(peer -> peer.getId().equals(server.getId()))) {
            String names = members.stream()
                    .map(peer -> ClusterMember.name(peer.getId()))
                    .collect(Collectors.joining(", "));
            roleListener.onFailure(new IOException("this server was removed from the cluster of " + names
                    + ", or has the folder of another server; start it with its own folder, or with an empty one"
                    + " (--data)"));
        }
    }

    /**
     * Bootstraps the Raft group. All members share one replication history id (like a Redis replication ID), derived
     * from the cluster id, so that change feed cursors and replicas can continue on any member.
     */
    private void bootstrap(RaftGroup initialGroup, ReplicationStorage storage) throws IOException {
        UUID id = initialGroup.getGroupId().getUuid();
        ReplicationHistoryId shared =
                new ReplicationHistoryId(id.getMostSignificantBits(), id.getLeastSignificantBits());
        var _ = storage.manifest()
                .change(manifest -> manifest.withPrimaryHistories(List.of(new ReplicationHistory(
                        shared,
                        new ReplicationHistory.Origin.Initial(),
                        manifest.history().startedMillis()))));
        monitor.cloneGuard().confirmOriginal();
        addGroup(initialGroup);
    }

    private void addGroup(RaftGroup raftGroup) throws IOException {
        RaftClientReply reply = server.groupManagement(
                GroupManagementRequest.newAdd(clientId, server.getId(), lastCallId.incrementAndGet(), raftGroup, true));
        if (!reply.isSuccess()) {
            throw new IOException("this server cannot join the Raft group", reply.getException());
        }
    }

    /**
     * Stores the Raft configuration after a full sync, which skips the configuration entries. A directory without a
     * Raft log stores only the cluster id.
     *
     * @param appliedIndex the last entry that the full sync contains
     */
    public static void installConfiguration(
            ReplicationStorage storage,
            RaftGroupClient group,
            String self,
            AppliedIndex appliedIndex,
            ClusterStatus status)
            throws IOException {
        Path directory = storage.directory();
        RaftProvider.Storage raftStorage = raftStorage(storage, group);
        RaftGroupId id = raftStorage.clusterId();
        if (id == null || status.member(self).isEmpty()) {
            MemberStateMachine.markSynced(storage.files(), directory, group.clusterIdText());
        }
        if (id == null) {
            return;
        }
        if (status.member(self).isEmpty()) {
            // The server fell behind while it was being added, so it must join again.
            raftStorage.delete();
            return;
        }
        LogEntryProto entry = LogEntryProto.newBuilder()
                .setTerm(appliedIndex.term())
                .setIndex(appliedIndex.index())
                .setConfigurationEntry(RaftConfigurationProto.newBuilder()
                        .addAllPeers(ProtoUtils.toRaftPeerProtos(RaftGroupClient.toRaftPeers(status.voters()))))
                .build();
        raftStorage.storeConfiguration(id, entry);
    }

    /** Whether a directory has this cluster's Raft log, or else the data of a full sync from this cluster. */
    public static boolean isSyncedWithCluster(ReplicationStorage storage, RaftGroupClient group) throws IOException {
        return raftStorage(storage, group).clusterId() == null
                ? MemberStateMachine.isSyncedWith(storage.files(), storage.directory(), group.clusterIdText())
                : hasRaftLog(storage, group);
    }

    /**
     * Stores a later applied index in a directory that has completed a full sync, and has received more operations since. Does
     * nothing if the index is not later, or if the server was removed meanwhile, which its Raft node must find out.
     *
     * @param appliedIndex an entry that the data contains
     */
    public static void advanceAppliedIndex(
            ReplicationStorage storage,
            RaftGroupClient group,
            String self,
            AppliedIndex appliedIndex,
            ClusterStatus status)
            throws IOException {
        AppliedIndex stored = AppliedIndex.read(storage.files(), storage.directory());
        if (stored == null
                || stored.index() >= appliedIndex.index()
                || !isSyncedWithCluster(storage, group)
                || (hasRaftLog(storage, group) && status.member(self).isEmpty())) {
            return;
        }
        // The stored applied index must cover only data that is on disk.
        storage.log().awaitSynced(storage.log().appended());
        installConfiguration(storage, group, self, appliedIndex, status);
        appliedIndex.write(storage.files(), storage.directory());
    }

    private static RaftProvider.Storage raftStorage(ReplicationStorage storage, RaftGroupClient group) {
        return group.provider().storage(storage.files(), storage.directory());
    }

    /** Whether a directory has a Raft log of this cluster. */
    public static boolean hasRaftLog(ReplicationStorage storage, RaftGroupClient group) throws IOException {
        return group.raftGroup().getGroupId().equals(raftStorage(storage, group).clusterId());
    }

    /**
     * Whether a directory has applied an entry of this cluster after the index, and its data still contains that entry.
     */
    public static boolean hasAppliedAfter(ReplicationStorage storage, RaftGroupClient group, long index)
            throws IOException {
        AppliedIndex ownApplied =
                hasRaftLog(storage, group) ? AppliedIndex.read(storage.files(), storage.directory()) : null;
        if (ownApplied == null || ownApplied.index() <= index) {
            return false;
        }
        ShardSequenceVector sequences = ownApplied.sequences();
        return sequences != null && sequences.isWithin(storage.sequences());
    }

    /**
     * Whether the member can resume at the target without losing an applied entry: each later one is still in its data
     * or its Raft log.
     */
    public static boolean canResumeAt(ReplicationStorage storage, RaftGroupClient group, AppliedIndex target)
            throws IOException {
        AppliedIndex ownApplied =
                hasRaftLog(storage, group) ? AppliedIndex.read(storage.files(), storage.directory()) : null;
        return ownApplied == null
                || ownApplied.index() <= target.index()
                || hasAppliedAfter(storage, group, target.index())
                || raftStorage(storage, group).continuesAfter(target);
    }

    /** The voters that a directory has last applied. */
    static List<ClusterMember> readStoredVoters(Path directory, RaftGroupId id) throws IOException {
        Path file = raftStorageDirectory(directory, id).resolve(CONFIGURATION_FILE);
        if (!Files.exists(file)) {
            return List.of();
        }
        RaftConfigurationProto stored =
                LogEntryProto.parseFrom(Files.readAllBytes(file)).getConfigurationEntry();
        return RaftGroupClient.toClusterMembers(ProtoUtils.toRaftPeers(stored.getPeersList()));
    }

    /** The Raft storage directory, with the log and the vote. */
    static Path raftStorageDirectory(Path directory, RaftGroupId id) {
        return directory
                .resolve(AppliedIndex.RAFT_DIRECTORY)
                .resolve(id.getUuid().toString());
    }

    /** The id of the cluster that a directory belongs to; null if it belongs to none. */
    static @Nullable RaftGroupId clusterIdOf(FileStore files, Path directory) throws IOException {
        Path folder = directory.resolve(AppliedIndex.RAFT_DIRECTORY);
        if (!files.exists(folder)) {
            return null;
        }
        try (Stream<Path> groups = Files.list(folder)) {
            return groups.findFirst()
                    .map(groupFolder -> RaftGroupId.valueOf(
                            UUID.fromString(groupFolder.getFileName().toString())))
                    .orElse(null);
        }
    }

    /**
     * Removes all present entries from the files of the Raft log, once every member has them. It blocks.
     *
     * @throws IOException with the obstacle, if that is not done within the timeout
     */
    public void eraseLog(ReplicationStorage storage, Duration timeout) throws IOException {
        new RaftLogEraser(stateMachine, storage, group.scheduler()).erase(timeout);
    }

    /** The number of elections that this member has started because a majority suspected the leader. */
    public long earlyElectionCount() {
        return earlyElection.electionsStarted();
    }

    /**
     * Returns how much longer a former leader may hold a read lease. The leader of this term must wait that long before
     * it serves.
     */
    public long formerLeaseRemainingNanos(long term) {
        return earlyElection.formerLeaderLease().remainingNanos(term);
    }

    /** How long entries take to reach the disks of this member and its followers. */
    public MemberDiskLatencies diskLatencies() {
        return diskLatencySampler.latencies();
    }

    /** This member's local view of the cluster. It does not block. */
    public ClusterStatus localClusterStatus() throws IOException {
        return ClusterStatus.of(List.of(server.getGroupInfo(new GroupInfoRequest(
                clientId, server.getId(), group.raftGroup().getGroupId(), lastCallId.incrementAndGet()))));
    }

    /**
     * Transfers the leadership of a term to the first successor that accepts it. Everything that this member has
     * executed must be committed, unless its log has stepped down.
     *
     * @return whether this member is no longer the leader of that term
     */
    public boolean transferLeadership(long term, List<String> successors) throws IOException {
        RaftServer.Division member = server.getDivision(group.raftGroup().getGroupId());
        // Ignore late replies to the proposals of this leadership.
        clientId = ClientId.randomId();
        stateMachine.setLeader(false);
        if (RaftLeadershipTransfer.run(member, term, successors)) {
            return true;
        }
        // Set the flag before checking the role, so that a concurrent step-down is not missed.
        stateMachine.setLeader(true);
        boolean isLeader = RaftLeadershipTransfer.isLeaderInTerm(member.getInfo(), term);
        stateMachine.setLeader(isLeader);
        return !isLeader;
    }

    @Override
    public void propose(byte[] entry) {
        ClientId sender = clientId;
        RaftClientRequest request = RaftClientRequest.newBuilder()
                .setClientId(sender)
                .setServerId(server.getId())
                .setGroupId(group.raftGroup().getGroupId())
                .setCallId(lastCallId.incrementAndGet())
                .setMessage(Message.valueOf(UnsafeByteOperations.unsafeWrap(entry)))
                .setType(RaftClientRequest.writeRequestType())
                .build();
        try {
            // Call the division directly: the server's method would hand the request to a pool thread and wait for it.
            var division = (RaftClientAsynchronousProtocol) server.getDivision(request.getRaftGroupId());
            var _ = division.submitClientRequestAsync(request).whenComplete((reply, failure) -> {
                if (sender.equals(clientId)) {
                    onProposalReply(reply, failure);
                }
            });
        } catch (IOException | RuntimeException e) {
            log.stepDown(e);
        }
    }

    @Override
    public boolean confirmLeadership(long term, long position) {
        try {
            return stateMachine.leadershipConfirmer().tryStartRound(term, position);
        } catch (RuntimeException e) {
            log.stepDown(e);
            return false;
        }
    }

    /**
     * Steps down if a proposal has failed. A successful reply is ignored, because commits arrive through the state
     * machine.
     */
    private void onProposalReply(@Nullable RaftClientReply reply, @Nullable Throwable failure) {
        if (failure != null) {
            log.stepDown(failure);
        } else if (reply != null && !reply.isSuccess()) {
            log.stepDown(new IOException("Raft has rejected a proposal", reply.getException()));
        }
    }

    @Override
    public void close() throws IOException {
        ClusterJoiner runningJoiner = joiner;
        if (runningJoiner != null) {
            runningJoiner.close();
        }
        earlyElection.close();
        diskLatencySampler.close();
        reconnector.close();
        monitor.close();
        server.close();
        termGuard.onServerClosed();
        group.pool().close();
        stateMachine.closeWatermark();
        LOG.debug("left the cluster");
    }
}
