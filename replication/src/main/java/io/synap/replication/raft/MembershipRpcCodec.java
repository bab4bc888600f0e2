package io.synap.replication.raft;

import com.google.protobuf.MessageLite;
import io.synap.replication.clock.ClusterTime;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.raft.v1.MembershipProtos.AppliedIndexProto;
import io.synap.replication.raft.v1.MembershipProtos.ClusterTimeProto;
import io.synap.replication.raft.v1.MembershipProtos.Empty;
import io.synap.replication.raft.v1.MembershipProtos.FullSyncProgressProto;
import io.synap.replication.raft.v1.MembershipProtos.MemberCapabilitiesProto;
import io.synap.replication.raft.v1.MembershipProtos.MemberRequest;
import io.synap.replication.raft.v1.MembershipProtos.MemberResponse;
import io.synap.replication.raft.v1.MembershipProtos.MemberStatusProto;
import io.synap.replication.raft.v1.MembershipProtos.SpareList;
import io.synap.replication.raft.v1.MembershipProtos.SpareStatusProto;
import io.synap.replication.replica.ClientPorts;
import io.synap.replication.replica.UnsupportedVersionException;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/** Frames the messages of {@code membership.proto}, and converts them from and to records. Stateless. */
final class MembershipRpcCodec {
    /** Sends one request to a member, and waits for its response. */
    @FunctionalInterface
    interface RpcChannel {
        ByteString send(ByteString request) throws IOException;
    }

    static final MemberRequest STATUS_REQUEST =
            MemberRequest.newBuilder().setStatus(Empty.getDefaultInstance()).build();
    static final MemberResponse TRANSFERRED = MemberResponse.newBuilder()
            .setTransferred(Empty.getDefaultInstance())
            .build();

    /** The zero byte that precedes each protobuf message. No message of a version without protobuf begins with it. */
    private static final ByteString PROTOBUF_MARKER = ByteString.copyFrom(new byte[1]);

    private MembershipRpcCodec() {}

    /**
     * Sends an RPC to a member.
     *
     * @throws UnsupportedVersionException if the response shows that the member is too old
     */
    static MemberResponse call(String member, RpcChannel channel, MemberRequest request) throws IOException {
        MemberResponse response = MemberResponse.parseFrom(body(channel.send(encode(request)), member));
        if (response.hasStatus()) {
            fromProto(response.getStatus().getCapabilities()).ensureSupported(member);
        }
        return response;
    }

    /** Serves a request. The future fails with an {@link UnsupportedVersionException} if the sender is too old. */
    static CompletableFuture<ByteString> serve(
            ByteString request, Function<MemberRequest, CompletableFuture<MemberResponse>> handler) {
        try {
            MemberRequest decoded = MemberRequest.parseFrom(body(request, "a server that has sent an RPC"));
            for (SpareStatusProto spare : decoded.getSpares().getSparesList()) {
                fromProto(spare.getCapabilities()).ensureSupported(spare.getName());
            }
            return handler.apply(decoded).thenApply(MembershipRpcCodec::encode);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private static ByteString encode(MessageLite message) {
        return PROTOBUF_MARKER.concat(ByteString.copyFrom(message.toByteArray()));
    }

    private static byte[] body(ByteString message, String sender) throws UnsupportedVersionException {
        if (!message.startsWith(PROTOBUF_MARKER)) {
            throw new UnsupportedVersionException(sender);
        }
        return message.substring(PROTOBUF_MARKER.size()).toByteArray();
    }

    static MemberRequest sparesRequest(List<SpareNodeStatus> heartbeats) {
        return MemberRequest.newBuilder().setSpares(toProto(heartbeats)).build();
    }

    static MemberStatusProto toProto(MemberStatus status) {
        ClusterTime time = status.time();
        MemberStatusProto.Builder proto = MemberStatusProto.newBuilder()
                .setHttpPort(status.clients().http())
                .setRespPort(status.clients().resp())
                .setAdvertisedHost(status.advertised().host())
                .setAdvertisedHttpPort(status.advertised().ports().http())
                .setAdvertisedRespPort(status.advertised().ports().resp())
                .setToken(status.token())
                .setReplicationPort(status.replicationPort())
                .setRequiresToken(status.requiresToken())
                .setTime(ClusterTimeProto.newBuilder()
                        .setStateMillis(time.stateMillis())
                        .setWallAheadMillis(time.wallAheadMillis())
                        .setShownAheadMillis(time.shownAheadMillis())
                        .setEstimated(time.estimated())
                        .setCorrectionId(time.correctionId()))
                .addAllSequences(toProto(status.sequences()))
                .setCapabilities(toProto(status.capabilities()));
        status.connections().ifPresent(proto::setConnections);
        proto.setBelowDiskReserve(status.isBelowDiskReserve());
        status.logSpaceBytes().ifPresent(proto::setLogSpaceBytes);
        AppliedIndex applied = status.appliedIndex();
        if (applied != null) {
            proto.setAppliedIndex(AppliedIndexProto.newBuilder()
                    .setTerm(applied.term())
                    .setIndex(applied.index())
                    .setExecutedTerm(applied.executedTerm())
                    .setNumber(applied.number())
                    .addAllSequences(toProto(applied.sequences())));
        }
        return proto.build();
    }

    static SpareList toProto(List<SpareNodeStatus> spares) {
        SpareList.Builder proto = SpareList.newBuilder();
        for (SpareNodeStatus spare : spares) {
            SpareStatusProto.Builder status = SpareStatusProto.newBuilder()
                    .setName(spare.member().name())
                    .setAddress(spare.member().address())
                    .setReachable(spare.reachable())
                    .setLag(spare.lag())
                    .setCapabilities(toProto(spare.capabilities()));
            spare.fullSync().ifPresent(progress -> status.setFullSync(toProto(progress)));
            proto.addSpares(status);
        }
        return proto.build();
    }

    private static FullSyncProgressProto toProto(FullSyncProgress progress) {
        return FullSyncProgressProto.newBuilder()
                .setStage(
                        switch (progress.stage()) {
                            case COPYING -> FullSyncProgressProto.Stage.COPYING;
                            case LOADING -> FullSyncProgressProto.Stage.LOADING;
                            case CATCHING_UP -> FullSyncProgressProto.Stage.CATCHING_UP;
                        })
                .setCopiedBytes(progress.copiedBytes())
                .setCopyBytes(progress.copyBytes())
                .setReplicaName(progress.replicaName())
                .build();
    }

    private static MemberCapabilitiesProto toProto(MemberCapabilities capabilities) {
        return MemberCapabilitiesProto.newBuilder()
                .setVersion(capabilities.version())
                .setLevelMax(capabilities.levelMax())
                .setLevel(capabilities.level())
                .putAllLimits(capabilities.limits())
                .build();
    }

    private static List<Long> toProto(@Nullable ShardSequenceVector sequences) {
        return sequences == null
                ? List.of()
                : Arrays.stream(sequences.toArray()).boxed().toList();
    }

    static MemberStatus fromProto(MemberStatusProto status) {
        ClusterTimeProto time = status.getTime();
        return new MemberStatus(
                new ClientPorts(status.getHttpPort(), status.getRespPort()),
                new AdvertisedAddress(
                        status.getAdvertisedHost(),
                        new ClientPorts(status.getAdvertisedHttpPort(), status.getAdvertisedRespPort())),
                status.getToken(),
                status.getReplicationPort(),
                status.getRequiresToken(),
                new ClusterTime(
                        time.getStateMillis(),
                        time.getWallAheadMillis(),
                        time.getShownAheadMillis(),
                        time.getEstimated(),
                        time.getCorrectionId()),
                status.hasAppliedIndex() ? fromProto(status.getAppliedIndex()) : null,
                fromProto(status.getSequencesList()),
                fromProto(status.getCapabilities()),
                status.hasConnections() ? OptionalLong.of(status.getConnections()) : OptionalLong.empty(),
                status.getBelowDiskReserve(),
                status.hasLogSpaceBytes() ? OptionalLong.of(status.getLogSpaceBytes()) : OptionalLong.empty());
    }

    static List<SpareNodeStatus> fromProto(SpareList spares) {
        return spares.getSparesList().stream()
                .map(spare -> new SpareNodeStatus(
                        new ClusterMember(spare.getName(), spare.getAddress()),
                        spare.getReachable(),
                        spare.getLag(),
                        fromProto(spare.getCapabilities()),
                        spare.hasFullSync() ? Optional.of(fromProto(spare.getFullSync())) : Optional.empty()))
                .toList();
    }

    private static FullSyncProgress fromProto(FullSyncProgressProto proto) {
        FullSyncProgress.Stage stage = switch (proto.getStage()) {
            case COPYING -> FullSyncProgress.Stage.COPYING;
            case LOADING -> FullSyncProgress.Stage.LOADING;
            case CATCHING_UP, UNRECOGNIZED -> FullSyncProgress.Stage.CATCHING_UP;
        };
        return new FullSyncProgress(stage, proto.getCopiedBytes(), proto.getCopyBytes(), proto.getReplicaName());
    }

    private static AppliedIndex fromProto(AppliedIndexProto proto) {
        ShardSequenceVector sequences = proto.getSequencesCount() == 0 ? null : fromProto(proto.getSequencesList());
        return new AppliedIndex(
                proto.getTerm(), proto.getIndex(), proto.getExecutedTerm(), proto.getNumber(), sequences);
    }

    private static MemberCapabilities fromProto(MemberCapabilitiesProto proto) {
        return new MemberCapabilities(
                proto.getVersion(), proto.getLevelMax(), proto.getLevel(), new TreeMap<>(proto.getLimitsMap()));
    }

    private static ShardSequenceVector fromProto(List<Long> sequences) {
        return ShardSequenceVector.of(
                sequences.stream().mapToLong(Long::longValue).toArray());
    }
}
