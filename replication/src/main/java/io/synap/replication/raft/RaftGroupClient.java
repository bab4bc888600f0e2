package io.synap.replication.raft;

import io.synap.replication.raft.v1.MembershipProtos.DivergenceReport;
import io.synap.replication.raft.v1.MembershipProtos.MemberRequest;
import io.synap.replication.raft.v1.MembershipProtos.MemberResponse;
import io.synap.replication.raft.v1.MembershipProtos.TransferRequest;
import io.synap.replication.replica.UnsupportedVersionException;
import io.synap.replication.scheduler.ClusterScheduler;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.client.api.GroupManagementApi;
import org.apache.ratis.proto.RaftProtos.LogInfoProto;
import org.apache.ratis.protocol.GroupInfoReply;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.exceptions.TimeoutIOException;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.util.ProtoUtils;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends membership and administration RPCs to the members of one Raft group. The member list starts as the setting
 * {@code cluster.nodes}, and then follows the Raft configuration. The cluster id is the id of the Raft group; a spare
 * is a non-voting standby server. Thread-safe; the RPCs block.
 */
public final class RaftGroupClient {
    /** The bootstrap stage of a server's cluster. */
    public enum BootstrapStage {
        /** The server belongs to no cluster. */
        NONE,
        /** The cluster is waiting for its first election. */
        BOOTSTRAPPING,
        /** The cluster has log entries. */
        EXISTS
    }

    /** Another server wants to bootstrap a cluster with other members. */
    static final class MemberListMismatchException extends IOException {
        MemberListMismatchException(String name) {
            super(name
                    + " has another list of members (cluster.nodes); start it again with the same list as this server,"
                    + " and with an empty folder (--data)");
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(RaftGroupClient.class);

    /** The commit index of a member that has just started. */
    private static final long NO_COMMIT_INDEX = -1;

    private static final long STATUS_MILLIS_MAX = 1_000;
    static final TimeDuration RPC_TIMEOUT = TimeDuration.valueOf(3, TimeUnit.SECONDS);
    /**
     * The timeout of a configuration change, which includes the new member's catch-up, and of a leadership transfer.
     */
    private static final TimeDuration CHANGE_TIMEOUT = TimeDuration.valueOf(10, TimeUnit.SECONDS);

    private final @Nullable RaftTls tls;
    private final ClusterScheduler scheduler;
    private final RaftProvider provider;
    private final RaftProvider.Clients clientFactory;
    private final RaftClientPool pool = new RaftClientPool();
    private final BootstrapGuard bootstrapGuard = new BootstrapGuard();
    private final UnsupportedVersionLogger unsupportedVersions;
    private volatile RaftGroup raftGroup;

    /** Creates a client that uses Ratis and the system's clock. */
    public RaftGroupClient(List<ClusterMember> members, @Nullable RaftTls tls) {
        this(members, tls, ClusterScheduler.system(), RaftProvider.RATIS);
    }

    /** Creates a client. A {@link RaftNode} that is started with it uses the same scheduler and provider. */
    public RaftGroupClient(
            List<ClusterMember> members, @Nullable RaftTls tls, ClusterScheduler scheduler, RaftProvider provider) {
        this(members, tls, scheduler, provider, provider.newClients(tls));
    }

    private RaftGroupClient(
            List<ClusterMember> members,
            @Nullable RaftTls tls,
            ClusterScheduler scheduler,
            RaftProvider provider,
            RaftProvider.Clients clientFactory) {
        this.scheduler = scheduler;
        this.provider = provider;
        this.tls = tls;
        this.clientFactory = clientFactory;
        this.unsupportedVersions = new UnsupportedVersionLogger(scheduler);
        // The random id becomes the cluster id only if this server bootstraps the cluster. Otherwise it is a
        // placeholder until the real id is known.
        this.raftGroup = RaftGroup.valueOf(RaftGroupId.randomId(), toRaftPeers(members));
    }

    static List<RaftPeer> toRaftPeers(List<ClusterMember> members) {
        return members.stream()
                .map(member -> RaftPeer.newBuilder()
                        .setId(member.id())
                        .setAddress(member.address())
                        .build())
                .toList();
    }

    List<ClusterMember> members() {
        return toClusterMembers(raftGroup.getPeers());
    }

    static List<ClusterMember> toClusterMembers(Collection<RaftPeer> peers) {
        return peers.stream()
                .map(member -> new ClusterMember(ClusterMember.name(member.getId()), member.getAddress()))
                .sorted(Comparator.comparing(ClusterMember::name))
                .toList();
    }

    /** Returns the member that chooses the id of a new cluster: the first by name. */
    String bootstrapMember() {
        return members().getFirst().name();
    }

    public BootstrapGuard bootstrapGuard() {
        return bootstrapGuard;
    }

    /** The voters of a new cluster. Further members become spares. */
    List<ClusterMember> initialVoters() {
        return members().stream().limit(VoterPromotion.VOTERS_MAX).toList();
    }

    RaftClientPool pool() {
        return pool;
    }

    UnsupportedVersionLogger unsupportedVersions() {
        return unsupportedVersions;
    }

    RaftGroup raftGroup() {
        return raftGroup;
    }

    /**
     * Fetches the cluster ids of the other members in parallel. Members that are unreachable or have no cluster are
     * omitted.
     */
    Map<String, RaftGroupId> fetchClusterIds(String self) {
        Map<String, RaftGroupId> ids = new ConcurrentSkipListMap<>();
        callOthers(self, other -> fetchClusterId(other).ifPresent(id -> ids.put(other.name(), id)));
        return ids;
    }

    /** The cluster that a member belongs to, if any. */
    Optional<RaftGroupId> fetchClusterId(ClusterMember member) throws IOException {
        return call(
                        member.name(),
                        client -> client.getGroupManagementApi(member.id()).list())
                .getGroupIds()
                .stream()
                .findFirst();
    }

    @FunctionalInterface
    interface MemberRpc {
        void call(ClusterMember member) throws IOException;
    }

    /** Calls all other members in parallel, and waits until each call has completed or failed. */
    void callOthers(String self, MemberRpc rpc) {
        try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
            for (ClusterMember other : otherMembers(self)) {
                executor.execute(() -> {
                    try {
                        rpc.call(other);
                    } catch (IOException e) {
                        LOG.debug("{} does not answer", other.name(), e);
                    }
                });
            }
        }
    }

    /** Returns a Raft group with this cluster's id and only these members. */
    RaftGroup raftGroupOf(List<ClusterMember> initialMembers) {
        return RaftGroup.valueOf(raftGroup.getGroupId(), toRaftPeers(initialMembers));
    }

    /** The id of the Raft group, which each bootstrap generates. It is valid once this server is a member. */
    public String clusterIdText() {
        return raftGroup.getGroupId().getUuid().toString();
    }

    /** Sets the cluster id, and keeps the member list. */
    void setClusterId(RaftGroupId id) {
        raftGroup = RaftGroup.valueOf(id, raftGroup.getPeers());
    }

    /** Sets the members, unless the list is empty. */
    void setMembers(Collection<RaftPeer> members) {
        if (!members.isEmpty()) {
            raftGroup = RaftGroup.valueOf(raftGroup.getGroupId(), members);
        }
    }

    /** Sets the members to the voters of this status. Used by a server that receives no Raft entries. */
    public void setMembers(ClusterStatus status) {
        setMembers(toRaftPeers(status.voters()));
    }

    /** Returns all members except {@code self}. */
    public List<ClusterMember> otherMembers(String self) {
        return members().stream().filter(member -> !member.name().equals(self)).toList();
    }

    /**
     * Returns the member with this name.
     *
     * @throws IllegalArgumentException if there is none
     */
    public ClusterMember member(String name) {
        return members().stream()
                .filter(member -> member.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("no member has the name " + name));
    }

    public ClusterScheduler scheduler() {
        return scheduler;
    }

    RaftProvider provider() {
        return provider;
    }

    @Nullable
    RaftTls tls() {
        return tls;
    }

    /**
     * Sends an RPC to this server itself, so that a warning is logged if the other members would refuse its
     * certificate. {@link RaftTls#checkOwnCertificate} repeats this after each renewal.
     */
    public void warnIfOwnCertificateRefused(ClusterMember self) {
        if (tls != null) {
            tls.addOwnCertificateCheck(() -> callSelf(self));
            callSelf(self);
        }
    }

    private void callSelf(ClusterMember self) {
        try {
            var _ = newClientFor(List.of(self)).discoverAndAdoptCluster(self);
        } catch (IOException e) {
            LOG.debug("this server does not answer itself", e);
        }
    }

    /**
     * Checks that a member is not too old. Unlike {@link #fetchMemberStatus}, it needs no commit index on that member.
     *
     * @throws UnsupportedVersionException if it is too old
     */
    void ensureSupportedVersion(String name) throws IOException {
        var _ = call(name, client -> send(client, member(name), MembershipRpcCodec.STATUS_REQUEST, NO_COMMIT_INDEX));
    }

    /**
     * Fetches the status of a member.
     *
     * @throws UnsupportedVersionException if the member is too old
     */
    public MemberStatus fetchMemberStatus(String name) throws IOException {
        return MembershipRpcCodec.fromProto(
                call(name, MembershipRpcCodec.STATUS_REQUEST).getStatus());
    }

    /**
     * Asks a member to transfer the leadership, if it is the leader.
     *
     * @param connectionId the id of the requesting client's connection to that member; 0 for none
     */
    public void transferLeadership(String name, long connectionId) throws IOException {
        transferLeadership(name, connectionId, "");
    }

    /** Asks a member to transfer the leadership to a successor. With an empty successor, the leader chooses it. */
    public void transferLeadership(String name, long connectionId, String successor) throws IOException {
        MemberRequest request = MemberRequest.newBuilder()
                .setTransfer(
                        TransferRequest.newBuilder().setClient(connectionId).setSuccessor(successor))
                .build();
        var _ = call(name, request);
    }

    /** Whether an RPC has timed out or lost its connection, so that the member may have executed it. */
    public static boolean isOutcomeUnknown(IOException failure) {
        return failure instanceof TimeoutIOException || failure.getCause() instanceof StatusRuntimeException;
    }

    /**
     * Notifies a member that another member's data differs from the leader's after an entry.
     *
     * @param term the term in which the entry's operations were executed
     * @return whether the notified member has compared its own data after that entry, and it matched the leader's
     */
    public boolean reportDivergence(String name, String divergedMember, long term, long entryNumber)
            throws IOException {
        DivergenceReport.Builder report = DivergenceReport.newBuilder()
                .setMember(divergedMember)
                .setTerm(term)
                .setNumber(entryNumber);
        return call(name, MemberRequest.newBuilder().setDivergence(report).build())
                .getMatchesLeader();
    }

    /** Opens a connection to a member for RPCs between shard groups. Call {@link #discoverAndAdoptCluster} first. */
    public ShardGroupRpcConnection connect(String name, Duration timeout) {
        TimeDuration ratisTimeout = TimeDuration.valueOf(timeout.toMillis(), TimeUnit.MILLISECONDS);
        return new ShardGroupRpcConnection(
                newRatisClient(name, ratisTimeout), member(name).id());
    }

    /** Creates a client for other members that shares this client's certificates. */
    public RaftGroupClient newClientFor(List<ClusterMember> members) {
        return new RaftGroupClient(members, tls, scheduler, provider, clientFactory);
    }

    /** Fetches the spares, and the voters in a full sync, that send heartbeats to this leader. */
    public List<SpareNodeStatus> fetchSpares(String leader) throws IOException {
        return MembershipRpcCodec.fromProto(
                call(leader, MembershipRpcCodec.sparesRequest(List.of())).getSpares());
    }

    MemberResponse send(RaftClient client, ClusterMember member, MemberRequest request) throws IOException {
        boolean isServedAtOnce = request.hasSpares() || request.hasMatchIndexes() || request.hasSuspicion();
        return send(client, member, request, isServedAtOnce ? NO_COMMIT_INDEX : 0);
    }

    /** Membership RPCs travel as Ratis stale reads, which any member serves once it has reached a minimum commit index. */
    private MemberResponse send(RaftClient client, ClusterMember member, MemberRequest request, long commitIndexMin)
            throws IOException {
        MembershipRpcCodec.RpcChannel channel = content -> {
            RaftClientReply reply = client.io().sendStaleRead(Message.valueOf(content), commitIndexMin, member.id());
            if (!reply.isSuccess()) {
                throw new IOException(member.name() + " refuses: " + rootCauseMessage(reply), reply.getException());
            }
            return reply.getMessage().getContent();
        };
        try {
            return MembershipRpcCodec.call(member.name(), channel, request);
        } catch (UnsupportedVersionException e) {
            unsupportedVersions.onFailure(e);
            throw e;
        }
    }

    private static String rootCauseMessage(RaftClientReply reply) {
        Throwable reason = reply.getException();
        while (reason != null && reason.getCause() != null) {
            reason = reason.getCause();
        }
        return reason == null ? "no reason given" : String.valueOf(reason.getMessage());
    }

    /**
     * Fetches the cluster status from all members in parallel.
     *
     * @throws IOException if no member responds
     */
    public ClusterStatus fetchClusterStatus() throws IOException {
        return fetchClusterStatus(members());
    }

    ClusterStatus fetchClusterStatus(List<ClusterMember> queriedMembers) throws IOException {
        List<GroupInfoReply> responses = collectResponses(
                queriedMembers.stream().map(this::fetchGroupInfo).toList(), STATUS_MILLIS_MAX);
        if (responses.isEmpty()) {
            throw new IOException(
                    "no member of the cluster responds; a new cluster is bootstrapped once all its members are"
                            + " running");
        }
        return ClusterStatus.of(responses);
    }

    /**
     * Collects the responses that arrive within this time, skipping failed calls. If there are none, it waits for the
     * full RPC timeout, because this server may be the slow side, as in its first TLS handshakes.
     */
    static <T> List<T> collectResponses(List<CompletableFuture<Optional<T>>> calls, long millis) {
        List<T> responses = List.of();
        for (long waitMillis : new long[] {millis, RPC_TIMEOUT.toLong(TimeUnit.MILLISECONDS)}) {
            if (responses.isEmpty()) {
                CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
                        .completeOnTimeout(null, waitMillis, TimeUnit.MILLISECONDS)
                        .join();
                responses = calls.stream()
                        .flatMap(call -> call.getNow(Optional.empty()).stream())
                        .toList();
            }
        }
        return responses;
    }

    private CompletableFuture<Optional<GroupInfoReply>> fetchGroupInfo(ClusterMember member) {
        CompletableFuture<Optional<GroupInfoReply>> response = new CompletableFuture<>();
        Thread.ofVirtual().name("synap-cluster-status").start(() -> {
            try {
                response.complete(Optional.of(call(
                        member.name(),
                        client -> client.getGroupManagementApi(member.id()).info(raftGroup.getGroupId()))));
            } catch (IOException | RuntimeException e) {
                LOG.debug("{} does not answer", member.name(), e);
                response.complete(Optional.empty());
            }
        });
        return response;
    }

    /** Fetches the Raft group of the server at the member's address; empty if it belongs to no cluster. */
    private Optional<GroupInfoReply> fetchAnyGroupInfo(ClusterMember member) throws IOException {
        return call(member.name(), client -> {
            GroupManagementApi groups = client.getGroupManagementApi(member.id());
            List<RaftGroupId> ids = groups.list().getGroupIds();
            return ids.isEmpty() ? Optional.empty() : Optional.of(groups.info(ids.getFirst()));
        });
    }

    /** Whether the server at the member's address has the member's peer id. */
    boolean hasPeerIdOf(ClusterMember member) throws IOException {
        return fetchAnyGroupInfo(member)
                .map(info -> info.getRoleInfoProto().getSelf().getId())
                .filter(member.id().toByteString()::equals)
                .isPresent();
    }

    /**
     * Asks a member which cluster it belongs to. If it has a cluster, this client adopts that cluster's id and members.
     */
    public BootstrapStage discoverAndAdoptCluster(ClusterMember member) throws IOException {
        Optional<GroupInfoReply> response = fetchAnyGroupInfo(member);
        if (response.isEmpty()) {
            return BootstrapStage.NONE;
        }
        GroupInfoReply groupInfo = response.get();
        List<RaftPeer> peers = groupInfo
                .getConf()
                .map(members -> ProtoUtils.toRaftPeers(members.getPeersList()))
                .orElse(List.of());
        LogInfoProto log = groupInfo.getLogInfoProto();
        boolean exists = log.hasLastEntry() || log.hasLastSnapshot();
        if (!exists && peers.isEmpty()) {
            return BootstrapStage.NONE;
        }
        if (!exists && !toClusterMembers(peers).equals(initialVoters())) {
            throw new MemberListMismatchException(member.name());
        }
        setClusterId(groupInfo.getGroup().getGroupId());
        setMembers(peers);
        return exists ? BootstrapStage.EXISTS : BootstrapStage.BOOTSTRAPPING;
    }

    /**
     * Whether another reachable member is the leader, which means that the other members have all acknowledged writes.
     */
    boolean hasLeaderOtherThan(String self) {
        for (ClusterMember other : otherMembers(self)) {
            try {
                if (discoverAndAdoptCluster(other) == BootstrapStage.EXISTS) {
                    ClusterStatus status = fetchClusterStatus();
                    return !status.leader().equals(self)
                            && status.member(status.leader())
                                    .filter(ClusterStatus.MemberProgress::reachable)
                                    .isPresent();
                }
            } catch (IOException e) {
                LOG.debug("{} does not answer", other.name(), e);
            }
        }
        return false;
    }

    /**
     * Adds or removes one voter by compare-and-set. A new member has to catch up first.
     *
     * <p>A larger change could split the cluster. A leader that Ratis elects during a change drops the old voters from
     * the joint configuration, even if that is not committed. This is safe only if every old majority overlaps every
     * new one.
     *
     * @throws IOException if the leader refuses, or is no longer the leader
     */
    public void changeMembers(List<ClusterMember> newVoters, ClusterStatus currentStatus) throws IOException {
        List<ClusterMember> oldVoters = currentStatus.voters();
        long keptCount = newVoters.stream().filter(oldVoters::contains).count();
        if (oldVoters.size() + newVoters.size() - 2 * keptCount > 1) {
            throw new IllegalArgumentException(
                    "more than one voter differs between " + oldVoters + " and " + newVoters);
        }
        try {
            setConfiguration(newVoters, currentStatus);
        } catch (IOException e) {
            // A Ratis leader can keep replicating to a member that was removed while it was down. After an attempt to
            // add that member again, the leader refuses every change with this exception until it steps down.
            if (String.valueOf(e.getMessage()).startsWith(IllegalStateException.class.getName())) {
                LOG.warn(
                        "{} cannot change the members any more, so another member has to lead",
                        currentStatus.leader(),
                        e);
                transferLeadership(currentStatus.leader(), 0);
            }
            throw e;
        }
    }

    /** Removes a member permanently through {@link #changeMembers}, so that it does not return as a spare. */
    public void removeMemberPermanently(String name, ClusterStatus currentStatus) throws IOException {
        MatchIndexes matchIndexes = MatchIndexes.fetch(this, currentStatus.leader());
        matchIndexes.exchangeWithOthers(this, name);
        // Members share removal records together with their match indexes. The exchange above fetched the latest index,
        // at which the removal is recorded; the next exchange publishes the record.
        matchIndexes.markRemoved(name);
        matchIndexes.exchangeWithOthers(this, name);
        changeMembers(currentStatus.votersExcept(name), currentStatus);
    }

    private void setConfiguration(List<ClusterMember> newVoters, ClusterStatus currentStatus) throws IOException {
        var _ = call(currentStatus.leader(), CHANGE_TIMEOUT, client -> {
            RaftClientReply reply = client.admin()
                    .setConfiguration(SetConfigurationRequest.Arguments.newBuilder()
                            .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                            .setServersInCurrentConf(toRaftPeers(currentStatus.voters()))
                            .setServersInNewConf(toRaftPeers(newVoters))
                            .build());
            if (!reply.isSuccess()) {
                throw new IOException("the leader refuses: " + rootCauseMessage(reply), reply.getException());
            }
            return true;
        });
    }

    @FunctionalInterface
    interface ClientRpc<T> {
        T call(RaftClient client) throws IOException;
    }

    /** Sends a membership RPC. The response has no result if the member's version does not know it. */
    MemberResponse call(String name, MemberRequest request) throws IOException {
        TimeDuration timeout = request.hasTransfer() ? CHANGE_TIMEOUT : RPC_TIMEOUT;
        return call(name, timeout, client -> send(client, member(name), request));
    }

    private <T> T call(String name, ClientRpc<T> rpc) throws IOException {
        return call(name, RPC_TIMEOUT, rpc);
    }

    private <T> T call(String name, TimeDuration timeout, ClientRpc<T> rpc) throws IOException {
        ClusterMember target = null;
        try {
            target = member(name);
            // The timeout is a property of the client, so only clients with the default timeout are pooled. Others use
            // an unopened pool, which closes the client after the call.
            RaftClientPool clients = timeout.equals(RPC_TIMEOUT) ? pool : new RaftClientPool();
            return clients.call(raftGroup, target.id(), () -> newRatisClient(name, timeout), rpc);
        } catch (IOException e) {
            logTlsFailure(target, e);
            throw e;
        } catch (RuntimeException e) { // The gRPC transport reports some failures as unchecked exceptions.
            logTlsFailure(target, e);
            throw new IOException(name + " does not answer", e);
        }
    }

    private void logTlsFailure(@Nullable ClusterMember target, Exception failure) {
        if (tls != null && target != null) {
            tls.failures().onOutboundFailure(target.host(), target.port(), failure);
        }
    }

    RaftClient newRatisClient(String member, TimeDuration timeout) {
        return clientFactory.create(raftGroup, member(member).id(), timeout);
    }
}
