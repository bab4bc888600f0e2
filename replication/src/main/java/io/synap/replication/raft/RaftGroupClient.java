package io.synap.replication.raft;

import io.synap.replication.raft.v1.MembershipProtos.DivergenceReport;
import io.synap.replication.raft.v1.MembershipProtos.MemberRequest;
import io.synap.replication.raft.v1.MembershipProtos.MemberResponse;
import io.synap.replication.raft.v1.MembershipProtos.TransferRequest;
import java.io.File;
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
import org.apache.ratis.conf.Parameters;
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
 * Sends RPCs to the members of one Raft group: at first those of cluster.nodes, then those of the Raft configuration.
 * Thread-safe; the RPCs block.
 */
public final class RaftGroupClient {
    /**
     * Certificates for the connections between members, in PEM files.
     *
     * @param authorities those that have signed the members' certificates
     */
    public record Tls(File key, File certificate, File authorities) {}

    /** The bootstrap stage of a server's cluster. */
    public enum BootstrapStage {
        /** The server belongs to none. */
        NONE,
        /** It waits for the first election. */
        BOOTSTRAPPING,
        /** It has log entries. */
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

    private static final long STATUS_MILLIS_MAX = 1_000;
    static final TimeDuration REPLY_TIME_MAX = TimeDuration.valueOf(3, TimeUnit.SECONDS);
    /** A new member has to catch up in this time, and another leader has to be found. */
    private static final TimeDuration CHANGE_TIME_MAX = TimeDuration.valueOf(10, TimeUnit.SECONDS);

    private final @Nullable Tls tls;
    private final RaftClientFactory clientFactory;
    private final TlsFailureLogger tlsFailures;
    private final RaftClientPool pool = new RaftClientPool();
    private final BootstrapGuard bootstrapGuard = new BootstrapGuard();
    private volatile RaftGroup raft;

    public RaftGroupClient(List<ClusterMember> members, @Nullable Tls tls) {
        this(members, tls, new RaftClientFactory(tls), new TlsFailureLogger());
    }

    private RaftGroupClient(
            List<ClusterMember> members, @Nullable Tls tls, RaftClientFactory clientFactory, TlsFailureLogger logger) {
        this.tlsFailures = logger;
        this.tls = tls;
        this.clientFactory = clientFactory;
        // Only the bootstrap member's id counts; the others adopt it.
        this.raft = RaftGroup.valueOf(RaftGroupId.randomId(), peers(members));
    }

    static List<RaftPeer> peers(List<ClusterMember> members) {
        return members.stream()
                .map(each -> RaftPeer.newBuilder()
                        .setId(each.id())
                        .setAddress(each.address())
                        .build())
                .toList();
    }

    List<ClusterMember> members() {
        return members(raft.getPeers());
    }

    static List<ClusterMember> members(Collection<RaftPeer> peers) {
        return peers.stream()
                .map(each -> new ClusterMember(ClusterMember.name(each.getId()), each.getAddress()))
                .sorted(Comparator.comparing(ClusterMember::name))
                .toList();
    }

    /** The member that chooses the id of a new cluster. */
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

    RaftGroup raft() {
        return raft;
    }

    /** Asks the other members at the same time for their cluster. Those that do not answer, or have none, are left out. */
    Map<String, RaftGroupId> clusterIds(String self) {
        Map<String, RaftGroupId> ids = new ConcurrentSkipListMap<>();
        callOthers(self, other -> clusterId(other).ifPresent(id -> ids.put(other.name(), id)));
        return ids;
    }

    /** The cluster that a member belongs to, if any. */
    Optional<RaftGroupId> clusterId(ClusterMember member) throws IOException {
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

    /** Calls all other members at the same time, and waits until each has answered or failed. */
    void callOthers(String self, MemberRpc rpc) {
        try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
            for (ClusterMember other : others(self)) {
                executor.execute(() -> {
                    try {
                        rpc.call(other);
                    } catch (IOException unreachable) {
                        LOG.debug("{} does not answer", other.name(), unreachable);
                    }
                });
            }
        }
    }

    /** The same cluster with some of the members; others join later. */
    RaftGroup withMembers(List<ClusterMember> first) {
        return RaftGroup.valueOf(raft.getGroupId(), peers(first));
    }

    /** The id of the Raft group, which each bootstrap generates. It is valid once this server is a member. */
    public String id() {
        return raft.getGroupId().getUuid().toString();
    }

    /** Sets the cluster id; the members are not known yet. */
    void setClusterId(RaftGroupId id) {
        raft = RaftGroup.valueOf(id, raft.getPeers());
    }

    /** Sets the members, unless the list is empty. */
    void setMembers(Collection<RaftPeer> members) {
        if (!members.isEmpty()) {
            raft = RaftGroup.valueOf(raft.getGroupId(), members);
        }
    }

    /** Sets the members to the voters of this status. For a server that receives no entries. */
    public void setMembers(ClusterStatus status) {
        setMembers(peers(status.voters()));
    }

    /** The members except one. */
    public List<ClusterMember> others(String self) {
        return members().stream().filter(each -> !each.name().equals(self)).toList();
    }

    /** @throws IllegalArgumentException if no member has this name */
    public ClusterMember member(String name) {
        return members().stream()
                .filter(each -> each.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("no member has the name " + name));
    }

    Parameters parameters() {
        return clientFactory.parameters();
    }

    /** Warns if the others cannot accept the certificate of this server: then it cannot ask itself either. */
    public void checkCertificate(ClusterMember self) {
        try {
            if (tls != null) {
                var _ = other(List.of(self)).discover(self);
            }
        } catch (IOException unreachable) {
            LOG.debug("this server does not answer itself", unreachable);
        }
    }

    /** Fetches the status of a member. */
    public MemberStatus fetchStatus(String name) throws IOException {
        return MembershipRpcCodec.fromProto(
                call(name, MembershipRpcCodec.STATUS_REQUEST).getStatus());
    }

    /**
     * Transfers the leadership, if this member leads.
     *
     * @param client the connection of the client of that member that wants it; 0 for none
     */
    public void transferLeadership(String name, long client) throws IOException {
        transferLeadership(name, client, "");
    }

    /** As {@link #transferLeadership(String, long)}, to one voter. */
    public void transferLeadership(String name, long client, String successor) throws IOException {
        MemberRequest request = MemberRequest.newBuilder()
                .setTransfer(TransferRequest.newBuilder().setClient(client).setSuccessor(successor))
                .build();
        if (!call(name, request).hasTransferred()) {
            throw new IOException("the version of " + name + " cannot choose its successor; drain it without one");
        }
    }

    /** Whether an RPC has timed out or lost its connection, so that the member can have executed it. */
    public static boolean isOutcomeUnknown(IOException failure) {
        return failure instanceof TimeoutIOException || failure.getCause() instanceof StatusRuntimeException;
    }

    /**
     * Tells a member that the data of another one differs from the leader's after an entry.
     *
     * @param term in which the entry's operations were executed
     * @return whether that member has compared its data after the entry, and has the leader's
     */
    public boolean reportDivergence(String name, String diverged, long term, long number) throws IOException {
        DivergenceReport.Builder report =
                DivergenceReport.newBuilder().setMember(diverged).setTerm(term).setNumber(number);
        return call(name, MemberRequest.newBuilder().setDivergence(report).build())
                .getMatchesLeader();
    }

    /** Opens a connection to a member, for a server of another group. {@link #discover} comes first. */
    public ShardGroupRpcConnection connect(String name, Duration timeout) {
        TimeDuration millis = TimeDuration.valueOf(timeout.toMillis(), TimeUnit.MILLISECONDS);
        return new ShardGroupRpcConnection(client(name, millis), member(name).id());
    }

    /** Another group, which is asked with the certificates of this one. */
    public RaftGroupClient other(List<ClusterMember> members) {
        return new RaftGroupClient(members, tls, clientFactory, tlsFailures);
    }

    /** The spares that report to a leader. */
    public List<SpareNodeStatus> spares(String leader) throws IOException {
        return MembershipRpcCodec.fromProto(
                call(leader, MembershipRpcCodec.sparesRequest(List.of())).getSpares());
    }

    static MemberResponse send(RaftClient client, ClusterMember member, MemberRequest request) throws IOException {
        // A member that has just started responds to these too, although it has no commit index yet.
        long commitIndexMin = request.hasSpares() || request.hasMatchIndexes() || request.hasSuspicion() ? -1 : 0;
        MembershipRpcCodec.RpcChannel channel = content -> {
            RaftClientReply reply = client.io().sendStaleRead(Message.valueOf(content), commitIndexMin, member.id());
            if (!reply.isSuccess()) {
                throw new IOException(member.name() + " refuses: " + reason(reply), reply.getException());
            }
            return reply.getMessage().getContent();
        };
        return MembershipRpcCodec.call(channel, request);
    }

    private static String reason(RaftClientReply reply) {
        Throwable reason = reply.getException();
        while (reason != null && reason.getCause() != null) {
            reason = reason.getCause();
        }
        return reason == null ? "no reason given" : String.valueOf(reason.getMessage());
    }

    /**
     * Asks all members at the same time.
     *
     * @throws IOException if none answers
     */
    public ClusterStatus status() throws IOException {
        return status(members());
    }

    ClusterStatus status(List<ClusterMember> some) throws IOException {
        List<GroupInfoReply> responses =
                collect(some.stream().map(this::fetchGroupInfo).toList(), STATUS_MILLIS_MAX);
        if (responses.isEmpty()) {
            throw new IOException("no member answers that belongs to the cluster; it is founded when all members run");
        }
        return ClusterStatus.of(responses);
    }

    /**
     * The responses that arrive within this time; a failed call has none. Without any, this server may be the slow one, as in its first
     * TLS handshakes, so the calls get their whole timeout.
     */
    static <T> List<T> collect(List<CompletableFuture<Optional<T>>> calls, long millis) {
        List<T> responses = List.of();
        for (long wait : new long[] {millis, REPLY_TIME_MAX.toLong(TimeUnit.MILLISECONDS)}) {
            if (responses.isEmpty()) {
                CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
                        .completeOnTimeout(null, wait, TimeUnit.MILLISECONDS)
                        .join();
                responses = calls.stream()
                        .flatMap(each -> each.getNow(Optional.empty()).stream())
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
                        client -> client.getGroupManagementApi(member.id()).info(raft.getGroupId()))));
            } catch (IOException | RuntimeException unreachable) {
                LOG.debug("{} does not answer", member.name(), unreachable);
                response.complete(Optional.empty());
            }
        });
        return response;
    }

    /** Empty if the server at the member's address belongs to no cluster. */
    private Optional<GroupInfoReply> fetchAnyGroupInfo(ClusterMember member) throws IOException {
        return call(member.name(), client -> {
            GroupManagementApi groups = client.getGroupManagementApi(member.id());
            List<RaftGroupId> ids = groups.list().getGroupIds();
            return ids.isEmpty() ? Optional.empty() : Optional.of(groups.info(ids.getFirst()));
        });
    }

    /** Whether the server at the member's address has the member's peer id. */
    boolean answersAs(ClusterMember member) throws IOException {
        return fetchAnyGroupInfo(member)
                .map(info -> info.getRoleInfoProto().getSelf().getId())
                .filter(member.id().toByteString()::equals)
                .isPresent();
    }

    /** Asks a member which cluster it belongs to. If it belongs to one, that is the cluster of this group from here on. */
    public BootstrapStage discover(ClusterMember member) throws IOException {
        Optional<GroupInfoReply> response = fetchAnyGroupInfo(member);
        if (response.isEmpty()) {
            return BootstrapStage.NONE;
        }
        GroupInfoReply found = response.get();
        List<RaftPeer> peers = found.getConf()
                .map(members -> ProtoUtils.toRaftPeers(members.getPeersList()))
                .orElse(List.of());
        LogInfoProto log = found.getLogInfoProto();
        boolean exists = log.hasLastEntry() || log.hasLastSnapshot();
        if (!exists && peers.isEmpty()) {
            return BootstrapStage.NONE;
        }
        if (!exists && !members(peers).equals(initialVoters())) {
            throw new MemberListMismatchException(member.name());
        }
        setClusterId(found.getGroup().getGroupId());
        setMembers(peers);
        return exists ? BootstrapStage.EXISTS : BootstrapStage.BOOTSTRAPPING;
    }

    /** Whether the others have a leader without this server, so that they have everything that was acknowledged. */
    boolean hasLeaderWithout(String self) {
        for (ClusterMember other : others(self)) {
            try {
                if (discover(other) == BootstrapStage.EXISTS) {
                    ClusterStatus status = status();
                    return !status.leader().equals(self)
                            && status.member(status.leader())
                                    .filter(ClusterStatus.MemberProgress::reachable)
                                    .isPresent();
                }
            } catch (IOException unreachable) {
                LOG.debug("{} does not answer", other.name(), unreachable);
            }
        }
        return false;
    }

    /**
     * Changes the Raft configuration by compare-and-set. A new member has to catch up first.
     *
     * @throws IOException if the leader refuses, or is none any more
     */
    public void changeMembers(List<ClusterMember> next, ClusterStatus current) throws IOException {
        try {
            setConfiguration(next, current);
        } catch (IOException refused) {
            // A leader of Ratis can go on sending to a member that was removed while it failed. After an attempt
            // to add that member again, it refuses every change in this way for as long as it leads.
            if (String.valueOf(refused.getMessage()).startsWith(IllegalStateException.class.getName())) {
                LOG.warn(
                        "{} cannot change the members any more, so another member has to lead",
                        current.leader(),
                        refused);
                transferLeadership(current.leader(), 0);
            }
            throw refused;
        }
    }

    /** Removes a member for good, as {@link #changeMembers} does: it does not return as a spare. */
    public void remove(String name, ClusterStatus current) throws IOException {
        MatchIndexes matchIndexes = MatchIndexes.fetch(this, current.leader());
        matchIndexes.exchangeWithOthers(this, name);
        matchIndexes.markRemoved(name);
        matchIndexes.exchangeWithOthers(this, name);
        changeMembers(current.without(name), current);
    }

    private void setConfiguration(List<ClusterMember> next, ClusterStatus current) throws IOException {
        var _ = call(current.leader(), CHANGE_TIME_MAX, client -> {
            RaftClientReply reply = client.admin()
                    .setConfiguration(SetConfigurationRequest.Arguments.newBuilder()
                            .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                            .setServersInCurrentConf(peers(current.voters()))
                            .setServersInNewConf(peers(next))
                            .build());
            if (!reply.isSuccess()) {
                throw new IOException("the leader refuses: " + reason(reply), reply.getException());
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
        TimeDuration timeout = request.hasTransfer() ? CHANGE_TIME_MAX : REPLY_TIME_MAX;
        return call(name, timeout, client -> send(client, member(name), request));
    }

    private <T> T call(String name, ClientRpc<T> query) throws IOException {
        return call(name, REPLY_TIME_MAX, query);
    }

    private <T> T call(String name, TimeDuration timeout, ClientRpc<T> query) throws IOException {
        // With the address, because the members of other groups can have the same names.
        String called = name;
        try {
            called = member(name).toString();
            // The timeout is a property of the client.
            RaftClientPool clients = timeout.equals(REPLY_TIME_MAX) ? pool : new RaftClientPool();
            T response = clients.call(raft, member(name).id(), () -> client(name, timeout), query);
            tlsFailures.onResponse(called);
            return response;
        } catch (IOException unreachable) {
            tlsFailures.onFailure(called, unreachable);
            throw unreachable;
        } catch (RuntimeException unreachable) { // the transport throws these
            tlsFailures.onFailure(called, unreachable);
            throw new IOException(name + " does not answer", unreachable);
        }
    }

    RaftClient client(String member, TimeDuration timeout) {
        return clientFactory.create(raft, member(member).id(), timeout);
    }
}
