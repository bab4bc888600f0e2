package io.synap.replication.raft;

import static io.synap.replication.replica.UnsupportedVersionException.LEVEL_MIN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.replication.raft.v1.MembershipProtos.MemberCapabilitiesProto;
import io.synap.replication.raft.v1.MembershipProtos.MemberRequest;
import io.synap.replication.raft.v1.MembershipProtos.MemberResponse;
import io.synap.replication.raft.v1.MembershipProtos.MemberStatusProto;
import io.synap.replication.replica.UnsupportedVersionException;
import io.synap.replication.scheduler.ClusterScheduler;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/** The framing of membership RPCs, and the refusal of versions that are too old. */
final class MembershipRpcCodecTest {
    private static final String ADVICE = "upgrade all servers to 1.2 first";

    private final MembershipRpcHandler handler = new MembershipRpcHandler(
            new NoOpRoleListener(),
            _ -> {
                throw new AssertionError("no status is requested");
            },
            new UnsupportedVersionLogger(ClusterScheduler.system()));

    @Test
    void eachMessageFollowsAZeroByte() throws IOException {
        MembershipRpcCodec.RpcChannel member = request -> {
            assertThat(request).isEqualTo(ByteString.fromHex("000a00"));
            return ByteString.fromHex("001200");
        };

        assertThat(MembershipRpcCodec.call("n2", member, MembershipRpcCodec.STATUS_REQUEST))
                .isEqualTo(MembershipRpcCodec.TRANSFERRED);
    }

    @Test
    void unknownRpcReturnsEmptyResponseAndTruncatedRpcFails() {
        assertThat(handler.handle(ByteString.fromHex("007a00"), null)).isCompletedWithValue(ByteString.fromHex("00"));
        assertThat(handler.handle(ByteString.fromHex("001205"), null)).isCompletedExceptionally();
    }

    @Test
    void memberIsJudgedByItsHighestLevelAndNotByItsStoredOne() throws IOException {
        assertThat(call(MembershipRpcCodec.STATUS_REQUEST, status(LEVEL_MIN))).isEqualTo(status(LEVEL_MIN));
        assertThatThrownBy(() -> call(MembershipRpcCodec.STATUS_REQUEST, status(LEVEL_MIN - 1)))
                .hasMessageContainingAll("n2 runs a version of Synap before 1.2", ADVICE);
    }

    @Test
    void spareIsJudgedByItsHighestLevelAndNotByItsStoredOne() throws IOException {
        MemberResponse response = MemberResponse.getDefaultInstance();

        assertThat(call(heartbeat(LEVEL_MIN), response)).isEqualTo(response);
        assertThatThrownBy(() -> call(heartbeat(LEVEL_MIN - 1), response))
                .cause()
                .hasMessageContainingAll("s1 runs a version of Synap before 1.2", ADVICE);
    }

    @Test
    void versionWithoutProtobufIsRefusedInBothDirections() {
        MembershipRpcCodec.RpcChannel member = _ -> ByteString.copyFromUtf8("15500 6380 token 15600");

        assertThatThrownBy(() -> MembershipRpcCodec.call("n2", member, MembershipRpcCodec.STATUS_REQUEST))
                .isInstanceOf(UnsupportedVersionException.class);
        // Its status request is empty.
        assertThat(handler.handle(ByteString.EMPTY, null).exceptionNow()).hasMessageContaining(ADVICE);
    }

    private static MemberResponse call(MemberRequest request, MemberResponse response) throws IOException {
        MembershipRpcCodec.RpcChannel member = bytes -> MembershipRpcCodec.serve(bytes, decoded -> {
                    assertThat(decoded).isEqualTo(request);
                    return CompletableFuture.completedFuture(response);
                })
                .join();
        return MembershipRpcCodec.call("n2", member, request);
    }

    private static MemberResponse status(int levelMax) {
        return MemberResponse.newBuilder()
                .setStatus(MemberStatusProto.newBuilder()
                        .setCapabilities(MemberCapabilitiesProto.newBuilder()
                                .setLevelMax(levelMax)
                                .setLevel(1)))
                .build();
    }

    private static MemberRequest heartbeat(int levelMax) {
        MemberCapabilities capabilities = new MemberCapabilities("1", levelMax, 1, Map.of());
        return MembershipRpcCodec.sparesRequest(
                List.of(new SpareNodeStatus(new ClusterMember("s1", "[::1]:7"), true, -1, capabilities)));
    }
}
