package io.synap.replication.raft;

import io.synap.replication.raft.v1.MembershipProtos.DivergenceReport;
import io.synap.replication.raft.v1.MembershipProtos.MemberRequest;
import io.synap.replication.raft.v1.MembershipProtos.MemberResponse;
import io.synap.replication.raft.v1.MembershipProtos.TransferRequest;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/**
 * Dispatches the membership and shard group RPCs that a member receives. Thread-safe. It blocks only to save the record
 * of a member's removal.
 */
final class MembershipRpcHandler {
    private final RoleListener roleListener;
    private final Function<@Nullable AppliedIndex, MemberStatus> memberStatus;
    private final UnsupportedVersionLogger unsupportedVersions;
    private volatile @Nullable MembershipMonitor monitor;
    private volatile @Nullable EarlyElection election;

    MembershipRpcHandler(
            RoleListener roleListener,
            Function<@Nullable AppliedIndex, MemberStatus> memberStatus,
            UnsupportedVersionLogger unsupportedVersions) {
        this.unsupportedVersions = unsupportedVersions;
        this.roleListener = roleListener;
        this.memberStatus = memberStatus;
    }

    /** Called before the Raft server starts. */
    void attach(MembershipMonitor membershipMonitor, EarlyElection earlyElection) {
        election = earlyElection;
        monitor = membershipMonitor;
    }

    CompletableFuture<ByteString> handle(ByteString request, @Nullable AppliedIndex appliedIndex) {
        if (request.startsWith(ShardGroupRpcConnection.PREFIX)) {
            ByteString body = request.substring(ShardGroupRpcConnection.PREFIX.size());
            return roleListener.handleRpc(body.asReadOnlyByteBuffer()).thenApply(UnsafeByteOperations::unsafeWrap);
        }
        return MembershipRpcCodec.serve(request, decoded -> dispatch(decoded, appliedIndex))
                .whenComplete((_, failure) -> unsupportedVersions.onFailure(failure));
    }

    private CompletableFuture<MemberResponse> dispatch(MemberRequest request, @Nullable AppliedIndex appliedIndex) {
        MemberResponse.Builder response = MemberResponse.newBuilder();
        switch (request.getRpcCase()) {
            case STATUS -> response.setStatus(MembershipRpcCodec.toProto(memberStatus.apply(appliedIndex)));
            case TRANSFER -> {
                TransferRequest transfer = request.getTransfer();
                return roleListener
                        .transferLeadership(transfer.getClient(), transfer.getSuccessor())
                        .thenApply(_ -> MembershipRpcCodec.TRANSFERRED);
            }
            case DIVERGENCE -> {
                DivergenceReport report = request.getDivergence();
                response.setMatchesLeader(
                        roleListener.onDivergence(report.getMember(), report.getTerm(), report.getNumber()));
            }
            case SPARES ->
                response.setSpares(Objects.requireNonNull(monitor).recordHeartbeatsAndListSpares(request.getSpares()));
            case MATCH_INDEXES ->
                response.setMatchIndexes(
                        Objects.requireNonNull(monitor).mergeMatchIndexesAndCheckRollback(request.getMatchIndexes()));
            case SUSPICION ->
                response.setSuspicion(Objects.requireNonNull(election).ownSuspicion());
            case RPC_NOT_SET -> {
                // An RPC of a later version gets no result.
            }
        }
        return CompletableFuture.completedFuture(response.build());
    }
}
