package io.synap.server.simulation.raft;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.synap.replication.raft.RaftProvider;
import io.synap.server.simulation.network.MessageConnection;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.GroupInfoReply;
import org.apache.ratis.protocol.GroupInfoRequest;
import org.apache.ratis.protocol.GroupListReply;
import org.apache.ratis.protocol.GroupListRequest;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.AlreadyClosedException;
import org.apache.ratis.protocol.exceptions.AlreadyExistsException;
import org.apache.ratis.protocol.exceptions.GroupMismatchException;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.util.IOUtils;
import org.apache.ratis.util.JavaUtils;
import org.jspecify.annotations.Nullable;

/** Ratis' server and its gRPC transport: it listens, dispatches RPCs, and has at most one member. Confined to the simulation. */
final class ModelServer {
    private static final long REQUEST_TIMEOUT_MILLIS = 3_000;

    final ModelProvider provider;
    final RaftProvider.ServerOptions options;
    /** This server as production code sees it. */
    final RaftServer ratis = PartialProxy.of(RaftServer.class, this::callServer);

    private final RaftServer guarded;
    private final RaftPeerId id;
    private final List<InboundConnection> inbound = new ArrayList<>();
    private final Map<RaftPeerId, RpcChannel> voteChannels = new LinkedHashMap<>();
    private @Nullable Closeable listener;
    private @Nullable ModelMember member;
    private boolean isClosed;

    ModelServer(ModelProvider provider, RaftProvider.ServerOptions options) {
        this.provider = provider;
        this.options = options;
        this.id = options.serverId();
        this.guarded = options.termGuard().wrap(ratis);
    }

    private @Nullable Object callServer(String method, Object[] arguments) throws IOException {
        return switch (method) {
            case "getId" -> id;
            case "getDivision" -> member((RaftGroupId) arguments[0]).view.division;
            case "getServerRpc" -> PartialProxy.of(RaftServerRpc.class, this::callTransport);
            case "getGroupInfo" -> groupInfo((GroupInfoRequest) arguments[0]);
            case "groupManagement" -> {
                GroupManagementRequest request = (GroupManagementRequest) arguments[0];
                addGroup(request.getAdd().getGroup());
                yield success(request).build();
            }
            case "appendEntriesAsync" -> member().appendEntries((AppendEntriesRequestProto) arguments[0]);
            case "requestVote" -> member().requestVote((RequestVoteRequestProto) arguments[0]);
            case "installSnapshot" -> member().installSnapshot((InstallSnapshotRequestProto) arguments[0]);
            case "startLeaderElection" -> member().startElection((StartLeaderElectionRequestProto) arguments[0]);
            case "transferLeadership" -> {
                TransferLeadershipRequest request = (TransferLeadershipRequest) arguments[0];
                member().transferLeadership(request.getNewLeader(), request.getTimeoutMs());
                yield success(request).build();
            }
            case "start" -> {
                start();
                yield null;
            }
            case "close" -> {
                close();
                yield null;
            }
            default -> throw PartialProxy.unsupported(method);
        };
    }

    private @Nullable Object callTransport(String method, Object[] arguments) throws IOException {
        return switch (method) {
            case "requestVote" -> {
                RequestVoteRequestProto request = (RequestVoteRequestProto) arguments[0];
                RaftPeer peer = member().configuration()
                        .getPeer(RaftPeerId.valueOf(request.getServerRequest().getReplyId()));
                if (peer == null) {
                    throw new IOException("the peer was removed");
                }
                yield callPeer(peer, request);
            }
            case "handleException" -> {
                RaftPeerId peer = (RaftPeerId) arguments[0];
                Optional.ofNullable(voteChannels.get(peer)).ifPresent(RpcChannel::reset);
                Optional.ofNullable(member().leader)
                        .map(leader -> leader.appenders.get(peer))
                        .ifPresent(appender -> appender.channel.reset());
                yield null;
            }
            default -> throw PartialProxy.unsupported(method);
        };
    }

    /** Sends an RPC of an election or a leadership transfer, and waits for its reply. */
    Object callPeer(RaftPeer peer, Object request) throws IOException {
        ensureOpen();
        return voteChannels
                .computeIfAbsent(peer.getId(), _ -> new RpcChannel(provider.model().network, peer))
                .callAndWait(request, REQUEST_TIMEOUT_MILLIS);
    }

    private void start() throws IOException {
        if (options.initialGroup().isPresent()) {
            addGroup(options.initialGroup().get());
        }
        listener = provider.model()
                .network
                .listen(options.self().port(), connection -> new InboundConnection(connection).open());
    }

    private synchronized void addGroup(RaftGroup group) throws IOException {
        ensureOpen();
        if (member != null) {
            throw new AlreadyExistsException("the server has a group");
        }
        ModelStorage storage = provider.storage(options.files(), options.directory());
        StoredState stored = options.hasRaftLog() ? storage.load() : storage.format(group.getGroupId());
        ensureOpen();
        options.stateMachine().initialize(ratis, group.getGroupId(), null);
        member = new ModelMember(this, stored, group);
        member.start();
    }

    private void ensureOpen() throws IOException {
        if (isClosed || provider.process().isCrashed()) {
            throw new AlreadyClosedException("the server has stopped");
        }
    }

    private synchronized void close() throws IOException {
        isClosed = true;
        if (member != null) {
            member.close();
        }
        if (listener != null) {
            listener.close();
        }
        List.copyOf(inbound).forEach(InboundConnection::close);
        voteChannels.values().forEach(RpcChannel::reset);
    }

    private ModelMember member() throws IOException {
        if (member == null) {
            throw new GroupMismatchException(id + " has no group");
        }
        return member;
    }

    private ModelMember member(RaftGroupId groupId) throws IOException {
        if (!member().stored.groupId.equals(groupId)) {
            throw new GroupMismatchException(id + " belongs to another group");
        }
        return member();
    }

    private CompletableFuture<?> dispatch(Object body) throws IOException {
        return switch (body) {
            case AppendEntriesRequestProto request -> guarded.appendEntriesAsync(request);
            case RequestVoteRequestProto request -> completedFuture(guarded.requestVote(request));
            case InstallSnapshotRequestProto request -> completedFuture(guarded.installSnapshot(request));
            case StartLeaderElectionRequestProto request -> completedFuture(guarded.startLeaderElection(request));
            case GroupListRequest request ->
                completedFuture(
                        new GroupListReply(request, member == null ? List.of() : List.of(member.stored.groupId)));
            case GroupInfoRequest request -> completedFuture(groupInfo(request));
            case SetConfigurationRequest request ->
                member(request.getRaftGroupId())
                        .setConfiguration(request.getArguments())
                        .thenApply(_ -> success(request).build());
            default -> staleRead((RaftClientRequest) body);
        };
    }

    private GroupInfoReply groupInfo(GroupInfoRequest request) throws IOException {
        return member(request.getRaftGroupId()).view.groupInfo(request);
    }

    private CompletableFuture<RaftClientReply> staleRead(RaftClientRequest request) throws IOException {
        member(request.getRaftGroupId()).ensureRunning();
        long indexMin = request.getType().getStaleRead().getMinIndex();
        if (member().log.commitIndex() < indexMin) {
            throw new StateMachineException("the commit index is below " + indexMin);
        }
        try {
            return options.stateMachine()
                    .queryStale(request.getMessage(), indexMin)
                    .thenApply(message -> success(request).setMessage(message).build());
        } catch (RuntimeException e) {
            throw new IOException(e);
        }
    }

    static RaftClientReply.Builder success(RaftClientRequest request) {
        return RaftClientReply.newBuilder().setRequest(request).setSuccess();
    }

    /** Handles the requests of one connection in order. Votes are independent calls in gRPC, so each gets a thread. */
    private final class InboundConnection {
        private final MessageConnection connection;
        private final Mailbox handler = new Mailbox(provider.process(), "raft-rpc");
        private boolean isAppendStream;

        InboundConnection(MessageConnection connection) {
            this.connection = connection;
        }

        void open() {
            inbound.add(this);
            connection.onMessage(message -> onRequest((RpcChannel.Request) message));
            connection.onClose(this::close);
        }

        private void onRequest(RpcChannel.Request request) {
            isAppendStream |= request.body() instanceof AppendEntriesRequestProto;
            if (request.body() instanceof RequestVoteRequestProto) {
                provider.process().spawn("raft-vote", () -> handle(request));
            } else {
                handler.execute(() -> handle(request));
            }
        }

        private void handle(RpcChannel.Request request) {
            CompletableFuture<?> result;
            try {
                result = dispatch(request.body());
            } catch (IOException | IllegalStateException e) {
                result = CompletableFuture.failedFuture(e);
            }
            var _ = result.whenComplete((reply, failure) -> {
                Object body =
                        failure == null ? reply : IOUtils.asIOException(JavaUtils.unwrapCompletionException(failure));
                connection.send(new RpcChannel.Response(request.id(), body));
            });
        }

        void close() {
            if (inbound.remove(this)) {
                connection.close();
                if (isAppendStream) {
                    handler.execute(options.onAppendStreamClosed());
                }
                handler.release();
            }
        }
    }
}
