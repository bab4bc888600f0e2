package io.synap.replication.raft;

import io.synap.replication.files.FileStore;
import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.LogCapacity;
import io.synap.replication.log.ReplicatedLog;
import io.synap.replication.raft.MemberStateMachine.State;
import io.synap.replication.replica.ReplicationStorage;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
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
import org.apache.ratis.server.storage.RaftStorage.StartupOption;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.AtomicFileOutputStream;
import org.apache.ratis.util.FileUtils;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** This server's Raft node. Thread-safe. Ratis provides the Raft log, leader election and the transport. */
public final class RaftNode implements ReplicatedLog.Proposer, Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftNode.class);
    static final String CURRENT = "current";

    /** Where Ratis keeps the last configuration entry. */
    static final String MEMBERS = CURRENT + "/raft-meta.conf";

    private final ReplicatedLog log;
    private final RaftGroupClient group;
    private final RaftServer server;
    private final RaftStateMachine stateMachine;
    /** New for each leadership, so that no reply to an earlier one can be mistaken for one of this. */
    private volatile ClientId client = ClientId.randomId();

    private final AtomicLong calls = new AtomicLong();
    private final MembershipMonitor monitor;
    private final EarlyElection election;
    private final RaftTermGuard guard;
    private final FlushLatencySampler sampler = new FlushLatencySampler();
    private final RaftPeerReconnector reconnector = new RaftPeerReconnector();
    private @Nullable ClusterJoiner joiner;

    private RaftNode(
            ReplicatedLog log,
            RaftGroupClient group,
            RaftStateMachine stateMachine,
            RaftServer server,
            MembershipMonitor monitor,
            EarlyElection election,
            RaftTermGuard guard) {
        this.stateMachine = stateMachine;
        this.log = log;
        this.group = group;
        this.server = server;
        this.monitor = monitor;
        this.election = election;
        this.guard = guard;
    }

    /**
     * Starts the node. A directory without an applied index votes only if all others are new too; otherwise it may have
     * lost acknowledged entries, so it needs a full sync first.
     *
     * @param name the name of this member
     * @param host the address to listen on
     * @param keepsData whether the cluster can be bootstrapped with the data of this server
     * @param memberStatus builds this member's status from its applied index
     */
    public static RaftNode start(
            RaftGroupClient group,
            String name,
            String host,
            boolean keepsData,
            VoterPromotion promotion,
            ReplicationStorage data,
            ReplicatedLog log,
            ReplicatedLog.Replayer replayer,
            RoleListener roleListener,
            Function<@Nullable AppliedIndex, MemberStatus> memberStatus)
            throws IOException {
        Path directory = data.directory();
        FormerMemberFence.ensureOpen(data.files(), directory);
        RaftGroupId id = clusterIdOf(data.files(), directory);
        AppliedIndex appliedIndex = appliedIndexOf(data, id, keepsData, group, name);
        // The others get the data before the first entry by a full sync, and join then.
        boolean alone = AppliedIndex.BOOTSTRAP.equals(appliedIndex);
        MemberStateMachine membership = new MemberStateMachine(data.files(), directory, id != null, appliedIndex);
        State initial = membership.state();
        ClusterMember self = group.member(name);
        ensurePortFree(host, self.port());
        DuplicateMemberCheck.ensureAbsent(group, self);
        MembershipRpcHandler rpcHandler = new MembershipRpcHandler(roleListener, memberStatus);
        RaftStateMachine stateMachine = new RaftStateMachine(
                group, log, data.files(), directory, replayer, roleListener, rpcHandler, membership::onRemoved);
        RaftTermGuard guard = new RaftTermGuard(log::stepDown);
        EarlyElection election = new EarlyElection(group, guard, System::nanoTime);
        RaftServer.Builder builder = builder(group, self, host, directory, stateMachine, guard, election)
                .setOption(id == null ? StartupOption.FORMAT : StartupOption.RECOVER);
        long last = -1;
        if (id != null) {
            group.setClusterId(id);
            last = RaftStorageCheck.verifyAndRepair(data.files(), folder(directory, id), appliedIndex);
        }
        if (id != null || alone) {
            // The list of the configuration would let a server vote that has not been added yet.
            builder.setGroup(group.withMembers(
                    initial == State.CATCHING_UP ? List.of() : alone ? List.of(self) : group.initialVoters()));
        }
        RaftServer server = builder.build();
        MembershipMonitor monitor = new MembershipMonitor(group, server, promotion, roleListener, membership);
        rpcHandler.attach(monitor, election);
        RaftNode started = new RaftNode(log, group, stateMachine, server, monitor, election, guard);
        started.startServer(directory, id, last, initial, self, roleListener);
        monitor.start(id != null || alone);
        if (initial == State.RECOVERING) {
            membership.resume();
        } else {
            started.join(self, membership, memberStatus.apply(null), promotion, roleListener, data);
        }
        return started;
    }

    private void startServer(
            Path directory,
            @Nullable RaftGroupId id,
            long lastIndex,
            State initial,
            ClusterMember self,
            RoleListener roleListener)
            throws IOException {
        try {
            if (id == null) {
                guard.setListeners(election, monitor);
                server.start();
            } else {
                TornTailGuard tornTail = new TornTailGuard(folder(directory, id), server, id);
                guard.setListeners(tornTail, election, monitor);
                monitor.ensureNotRolledBack(lastIndex);
                server.start();
                tornTail.onStarted();
            }
            if (id != null && initial == State.RECOVERING) {
                loadConfiguration(id, self, roleListener);
            }
        } catch (IOException | RuntimeException failed) {
            server.close();
            guard.onServerClosed();
            stateMachine.closeWatermark();
            throw failed;
        }
        group.pool().open();
        sampler.start(monitor::division);
        reconnector.start(monitor::division);
        election.yieldWhen(() -> diskLatencies().isOwnDiskSlow() || log.capacity() != LogCapacity.ENOUGH);
        election.start();
    }

    /** Ratis would end the whole process if it cannot listen. */
    private static void ensurePortFree(String host, int port) throws IOException {
        try (ServerSocket probe = new ServerSocket()) {
            probe.bind(new InetSocketAddress(host, port));
        } catch (IOException refused) {
            throw new IOException(
                    "cannot listen for members on " + host + ":" + port + " (" + refused.getMessage()
                            + "): stop the program that listens there, or correct cluster.host or this server's entry"
                            + " in cluster.nodes",
                    refused);
        }
    }

    private static RaftServer.Builder builder(
            RaftGroupClient group,
            ClusterMember self,
            String host,
            Path directory,
            RaftStateMachine stateMachine,
            RaftTermGuard guard,
            EarlyElection election) {
        Parameters parameters = group.parameters();
        parameters.put(RaftTransport.GUARD, guard, RaftTermGuard.class);
        GrpcConfigKeys.Server.setServicesCustomizer(
                parameters,
                (services, _) -> services.intercept(new DurableRaftReplyInterceptor(stateMachine))
                        .intercept(new AppendStreamInterceptor(election::onStreamClosed)));
        return RaftServer.newBuilder()
                .setStateMachine(stateMachine)
                .setServerId(self.id())
                .setParameters(parameters)
                .setProperties(RatisProperties.of(directory, host, self));
    }

    private void join(
            ClusterMember self,
            MemberStateMachine membership,
            MemberStatus own,
            VoterPromotion promotion,
            RoleListener roleListener,
            ReplicationStorage data) {
        ClusterJoiner.GroupActions entries =
                new ClusterJoiner.GroupActions(initialGroup -> bootstrap(initialGroup, data), this::addGroup);
        joiner = new ClusterJoiner(
                group, self, membership, own.capabilities(), promotion, roleListener, monitor, entries);
        joiner.start();
    }

    /** The applied index of a directory; the bootstrap index if the cluster begins with its data. */
    private static @Nullable AppliedIndex appliedIndexOf(
            ReplicationStorage data, @Nullable RaftGroupId id, boolean keepsData, RaftGroupClient group, String name)
            throws IOException {
        AppliedIndex appliedIndex = AppliedIndex.read(data.files(), data.directory());
        if (appliedIndex != null) {
            appliedIndex.ensureLogged(data.sequences(), data.directory());
        }
        boolean isOlder = appliedIndex == null || appliedIndex.equals(AppliedIndex.BOOTSTRAP);
        if (id != null || !isOlder || data.sequences().total() == 0) {
            return appliedIndex;
        }
        if (!keepsData) {
            throw new IOException(
                    data.directory() + " has data from before the cluster; start with an empty folder (--data),"
                            + " or let the cluster begin with this data (cluster.keep_data)");
        }
        ClusterJoiner.ensureNew(group, name);
        AppliedIndex.BOOTSTRAP.write(data.files(), data.directory());
        LOG.info("the cluster begins with the data of this server");
        return AppliedIndex.BOOTSTRAP;
    }

    /** The Raft configuration overrides cluster.nodes, which can be older. */
    private void loadConfiguration(RaftGroupId id, ClusterMember self, RoleListener roleListener) throws IOException {
        Collection<RaftPeer> members = server.getDivision(id).getRaftConf().getCurrentPeers();
        for (RaftPeer each : members) {
            if (ClusterMember.name(each.getId()).equals(self.name())
                    && !each.getId().equals(self.id())) {
                throw new MemberDataQuarantine.AddressChangedException(self, each.getAddress());
            }
        }
        if (members.size() > 1 && group.others(self.name()).isEmpty()) {
            LOG.warn("cluster.nodes names only this server, so an empty folder would bootstrap a second cluster;"
                    + " add the other members");
        }
        group.setMembers(members);
        if (!members.isEmpty()
                && !monitor.isReplaced()
                && members.stream().noneMatch(each -> each.getId().equals(server.getId()))) {
            String names = members.stream()
                    .map(each -> ClusterMember.name(each.getId()))
                    .collect(Collectors.joining(", "));
            roleListener.onFailure(new IOException("this server was removed from the cluster of " + names
                    + ", or has the folder of another server; start it with its own folder, or with an empty one"
                    + " (--data)"));
        }
    }

    /** All members have one history, named after the cluster, so that cursors and replicas can continue on any of them. */
    private void bootstrap(RaftGroup initialGroup, ReplicationStorage data) throws IOException {
        UUID id = initialGroup.getGroupId().getUuid();
        ReplicationHistoryId shared =
                new ReplicationHistoryId(id.getMostSignificantBits(), id.getLeastSignificantBits());
        var _ = data.manifest()
                .change(own -> own.following(List.of(new ReplicationHistory(
                        shared,
                        new ReplicationHistory.Origin.Initial(),
                        own.history().startedMillis()))));
        addGroup(initialGroup);
    }

    private void addGroup(RaftGroup into) throws IOException {
        RaftClientReply reply = server.groupManagement(
                GroupManagementRequest.newAdd(client, server.getId(), calls.incrementAndGet(), into, true));
        if (!reply.isSuccess()) {
            throw new IOException("this server cannot join the Raft group", reply.getException());
        }
    }

    /**
     * Stores the Raft configuration after a full sync, which skips the configuration entries. A directory without
     * a Raft log stores only the cluster id.
     *
     * @param appliedIndex what the full sync contains
     */
    public static void installConfiguration(
            ReplicationStorage data, String clusterId, String self, AppliedIndex appliedIndex, ClusterStatus status)
            throws IOException {
        Path directory = data.directory();
        RaftGroupId id = clusterIdOf(data.files(), directory);
        if (id == null || status.member(self).isEmpty()) {
            MemberStateMachine.markSynced(data.files(), directory, clusterId);
        }
        if (id == null) {
            return;
        }
        if (status.member(self).isEmpty()) {
            // It fell behind while it was being added, and joins again.
            FileUtils.deleteFully(directory.resolve(AppliedIndex.RAFT_DIRECTORY));
            return;
        }
        LogEntryProto entry = LogEntryProto.newBuilder()
                .setTerm(appliedIndex.term())
                .setIndex(appliedIndex.index())
                .setConfigurationEntry(RaftConfigurationProto.newBuilder()
                        .addAllPeers(ProtoUtils.toRaftPeerProtos(RaftGroupClient.peers(status.voters()))))
                .build();
        Path file = folder(directory, id).resolve(MEMBERS);
        // The next start records the checksum of this entry.
        RaftWatermark.store(
                folder(directory, id), RaftWatermark.read(folder(directory, id)).withConfiguration(new byte[0]));
        try (OutputStream out = new AtomicFileOutputStream(file.toFile())) {
            entry.writeTo(out);
        }
        data.files().syncDirectory(folder(directory, id).resolve(CURRENT));
    }

    /** Whether a directory has a Raft log of this cluster. */
    public static boolean hasRaftLog(ReplicationStorage data, String clusterId) throws IOException {
        RaftGroupId id = clusterIdOf(data.files(), data.directory());
        return id != null && id.getUuid().toString().equals(clusterId);
    }

    /** Whether a directory has applied a later entry of this cluster, and its data still contains that entry. */
    public static boolean hasAppliedAfter(ReplicationStorage data, String clusterId, long index) throws IOException {
        AppliedIndex own = hasRaftLog(data, clusterId) ? AppliedIndex.read(data.files(), data.directory()) : null;
        if (own == null || own.index() <= index) {
            return false;
        }
        ShardSequenceVector sequences = own.sequences();
        return sequences != null && sequences.isWithin(data.sequences());
    }

    /** Whether the data or the Raft log of a directory has each entry after this index that the directory has applied. */
    public static boolean canResumeAt(ReplicationStorage data, String clusterId, AppliedIndex target)
            throws IOException {
        AppliedIndex own = hasRaftLog(data, clusterId) ? AppliedIndex.read(data.files(), data.directory()) : null;
        return own == null
                || own.index() <= target.index()
                || hasAppliedAfter(data, clusterId, target.index())
                || RaftLogSegment.continues(data.directory().resolve(AppliedIndex.RAFT_DIRECTORY), target);
    }

    /** The voters that a directory has last applied. */
    static List<ClusterMember> storedMembers(Path directory, RaftGroupId id) throws IOException {
        Path file = folder(directory, id).resolve(MEMBERS);
        if (!Files.exists(file)) {
            return List.of();
        }
        RaftConfigurationProto stored =
                LogEntryProto.parseFrom(Files.readAllBytes(file)).getConfigurationEntry();
        return RaftGroupClient.members(ProtoUtils.toRaftPeers(stored.getPeersList()));
    }

    /** The Raft storage directory, with the log and the vote. */
    static Path folder(Path directory, RaftGroupId id) {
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
                    .map(each -> RaftGroupId.valueOf(
                            UUID.fromString(each.getFileName().toString())))
                    .orElse(null);
        }
    }

    /** Allows elections before the election timeout while this holds. All members must respect {@link #formerLeaseNanos} by then. */
    public void enableEarlyElections(BooleanSupplier condition) {
        election.enableWhen(condition);
    }

    /** The elections that this member has started because a majority suspected the leader. */
    public long earlyElections() {
        return election.started();
    }

    /** For how long an earlier leader can still have a read lease. The leader of a term must wait for this time before it serves. */
    public long formerLeaseNanos(long term) {
        return election.lease().remainingNanos(term);
    }

    /** How long entries take to reach the disks of this member and its followers. */
    public MemberDiskLatencies diskLatencies() {
        return sampler.latencies();
    }

    /** This member's local view of the cluster. It does not block. */
    public ClusterStatus status() throws IOException {
        return ClusterStatus.of(List.of(server.getGroupInfo(
                new GroupInfoRequest(client, server.getId(), group.raft().getGroupId(), calls.incrementAndGet()))));
    }

    /**
     * Transfers the leadership of a term to the first successor that takes it. Everything that this member has executed must be committed,
     * unless its log has stepped down.
     *
     * @return whether this member leads no more in that term
     */
    public boolean transferLeadership(long term, List<String> successors) throws IOException {
        RaftServer.Division member = server.getDivision(group.raft().getGroupId());
        // Late responses to this leadership are of no interest.
        client = ClientId.randomId();
        stateMachine.leads(false);
        if (RaftLeadershipTransfer.run(member, term, successors)) {
            return true;
        }
        // First, so that the end of the leadership is not missed.
        stateMachine.leads(true);
        boolean leads = RaftLeadershipTransfer.leads(member.getInfo(), term);
        stateMachine.leads(leads);
        return !leads;
    }

    @Override
    public void propose(byte[] entry) {
        ClientId sender = client;
        RaftClientRequest request = RaftClientRequest.newBuilder()
                .setClientId(sender)
                .setServerId(server.getId())
                .setGroupId(group.raft().getGroupId())
                .setCallId(calls.incrementAndGet())
                .setMessage(Message.valueOf(UnsafeByteOperations.unsafeWrap(entry)))
                .setType(RaftClientRequest.writeRequestType())
                .build();
        try {
            // The server's own method would hand the request to a pool thread, and wait for it.
            var division = (RaftClientAsynchronousProtocol) server.getDivision(request.getRaftGroupId());
            var _ = division.submitClientRequestAsync(request).whenComplete((reply, failure) -> {
                if (sender.equals(client)) {
                    onProposalReply(reply, failure);
                }
            });
        } catch (IOException | RuntimeException refused) {
            log.stepDown(refused);
        }
    }

    /** Commits arrive through the state machine. A failure makes the leader step down; a success means nothing. */
    private void onProposalReply(@Nullable RaftClientReply reply, @Nullable Throwable failure) {
        if (failure != null) {
            log.stepDown(failure);
        } else if (reply != null && !reply.isSuccess()) {
            log.stepDown(new IOException("Raft has rejected a proposal", reply.getException()));
        }
    }

    @Override
    public void close() throws IOException {
        ClusterJoiner started = joiner;
        if (started != null) {
            started.close();
        }
        election.close();
        sampler.close();
        reconnector.close();
        monitor.close();
        server.close();
        guard.onServerClosed();
        group.pool().close();
        stateMachine.closeWatermark();
        LOG.debug("left the cluster");
    }
}
