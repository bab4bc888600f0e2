package io.synap.replication.raft;

import io.synap.replication.raft.v1.MembershipProtos.MemberCapabilitiesProto;
import io.synap.replication.raft.v1.MembershipProtos.MemberRequest;
import io.synap.replication.raft.v1.MembershipProtos.MemberResponse;
import io.synap.replication.raft.v1.MembershipProtos.MemberStatusProto;
import io.synap.replication.replica.UnsupportedVersionException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.JavaUtils;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/** A Ratis server with our settings, for which the test plays the other two members. Thread-safe. */
final class ScriptedFollower extends BaseStateMachine {
    static final int LEADER = 1;
    static final int RIVAL = 2;

    final RaftGroupId id;
    final RaftServer ratis;
    final RaftServer guarded;
    final RaftTermGuard guard = new RaftTermGuard(_ -> {});
    final MatchIndexes matchIndexes = new MatchIndexes();

    /** Not started. */
    final EarlyElection election;

    /** The clock of the election. */
    final AtomicLong nanos = new AtomicLong();

    /** How often another member has asked whether this one suspects the leader. */
    final AtomicInteger asked = new AtomicInteger();

    /** How often another member has sent its match indexes. */
    final AtomicInteger matchIndexExchanges = new AtomicInteger();

    /** A flush or a truncation ends only when this is complete. */
    volatile CompletableFuture<Void> disk = CompletableFuture.completedFuture(null);

    /** The highest feature level that it reports. Its stored level is 0. */
    volatile int levelMax = UnsupportedVersionException.LEVEL_MIN;

    final List<ClusterMember> members;

    ScriptedFollower(Path directory) throws IOException {
        this(directory, false);
    }

    /** Without an election timeout, it stays a follower however long the test takes. */
    ScriptedFollower(Path directory, boolean electionTimeout) throws IOException {
        this(directory, electionTimeout, RaftGroupId.randomId(), InProcessRaftMember.threeOnFreePorts());
    }

    /** @param members this one, the leader and the rival */
    ScriptedFollower(Path directory, boolean electionTimeout, RaftGroupId id, List<ClusterMember> members)
            throws IOException {
        this.id = id;
        this.members = members;
        RaftProperties properties = RatisProperties.of(directory, "127.0.0.1", members.getFirst());
        if (!electionTimeout) {
            properties.set(RaftServerConfigKeys.Rpc.TIMEOUT_MIN_KEY, "1h");
            properties.set(RaftServerConfigKeys.Rpc.TIMEOUT_MAX_KEY, "2h");
            properties.set(RaftServerConfigKeys.Rpc.FIRST_ELECTION_TIMEOUT_MIN_KEY, "1h");
            properties.set(RaftServerConfigKeys.Rpc.FIRST_ELECTION_TIMEOUT_MAX_KEY, "2h");
        }
        Parameters parameters = new Parameters();
        parameters.put(RaftTransport.GUARD, guard, RaftTermGuard.class);
        RaftGroupClient group = new RaftGroupClient(members, null);
        group.setClusterId(id);
        election = new EarlyElection(group, guard, nanos::get);
        guard.setListeners(election);
        GrpcConfigKeys.Server.setServicesCustomizer(
                parameters,
                (services, _) -> new AppendStreamInterceptor(guard, election::onStreamClosed).addTo(services));
        ratis = RaftServer.newBuilder()
                .setServerId(members.getFirst().id())
                .setGroup(RaftGroup.valueOf(id, RaftGroupClient.toRaftPeers(members)))
                .setStateMachine(this)
                .setParameters(parameters)
                .setProperties(properties)
                .build();
        ratis.start();
        guarded = guard.wrap(ratis);
    }

    DivisionInfo info() throws IOException {
        return ratis.getDivision(id).getInfo();
    }

    RaftLogBase log() throws IOException {
        return (RaftLogBase) ratis.getDivision(id).getRaftLog();
    }

    /** An append that commits nothing; a heartbeat without entries. */
    AppendEntriesRequestProto append(int from, long term, @Nullable TermIndex previous, byte[]... entries) {
        AppendEntriesRequestProto.Builder request = AppendEntriesRequestProto.newBuilder()
                .setServerRequest(header(from))
                .setLeaderTerm(term)
                .setLeaderCommit(-1);
        long index = 0;
        if (previous != null) {
            request.setPreviousLog(previous.toProto());
            index = previous.getIndex() + 1;
        }
        for (byte[] each : entries) {
            request.addEntriesBuilder()
                    .setTerm(term)
                    .setIndex(index++)
                    .getStateMachineLogEntryBuilder()
                    .setClientId(ClientId.randomId().toByteString())
                    .setLogData(ByteString.copyFrom(each));
        }
        return request.build();
    }

    RequestVoteRequestProto vote(long term, TermIndex lastEntry) {
        return RequestVoteRequestProto.newBuilder()
                .setServerRequest(header(RIVAL))
                .setCandidateTerm(term)
                .setCandidateLastEntry(lastEntry.toProto())
                .build();
    }

    RaftRpcRequestProto header(int from) {
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(members.get(from).id().toByteString())
                .setReplyId(ratis.getId().toByteString())
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(id))
                .build();
    }

    @Override
    public CompletableFuture<Void> flush(long index) {
        return disk;
    }

    @Override
    public CompletableFuture<Void> truncate(long index) {
        return disk;
    }

    @Override
    public CompletableFuture<Message> queryStale(Message request, long indexMin) {
        return MembershipRpcCodec.serve(
                        request.getContent(), decoded -> CompletableFuture.completedFuture(respond(decoded)))
                .thenApply(Message::valueOf);
    }

    private MemberResponse respond(MemberRequest request) {
        MemberResponse.Builder response = MemberResponse.newBuilder();
        if (request.hasMatchIndexes()) {
            matchIndexExchanges.incrementAndGet();
            return response.setMatchIndexes(matchIndexes.toProto()).build();
        }
        if (request.hasStatus()) {
            return response.setStatus(MemberStatusProto.newBuilder()
                            .setCapabilities(
                                    MemberCapabilitiesProto.newBuilder().setLevelMax(levelMax)))
                    .build();
        }
        asked.incrementAndGet();
        return response.setSuspicion(election.ownSuspicion()).build();
    }

    /** Stops both in parallel, because Ratis needs a second to close. */
    void stopWith(ScriptedFollower other) throws IOException {
        CompletableFuture<Void> stopped =
                CompletableFuture.runAsync(() -> JavaUtils.runAsUnchecked(other::stop), Thread::startVirtualThread);
        stop();
        stopped.join();
    }

    void stop() throws IOException {
        election.close();
        disk.complete(null);
        ratis.close();
    }
}
