package io.synap.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.clock.ClusterTime;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.raft.v1.MembershipProtos.DivergenceReport;
import io.synap.replication.raft.v1.MembershipProtos.MemberRequest;
import io.synap.replication.raft.v1.MembershipProtos.MemberResponse;
import io.synap.replication.raft.v1.MembershipProtos.TransferRequest;
import io.synap.replication.replica.ClientPorts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Each RPC between two members with protobuf, and in both directions with the literal texts of released versions. */
final class MembershipRpcCodecTest {
    record Rpc(MemberRequest request, String requestText, MemberResponse response, String responseText) {}

    private static final String SEQUENCES = "11" + ",0".repeat(62) + ",12";
    private static final MemberCapabilities CAPABILITIES =
            new MemberCapabilities("0.1.0", 4, 3, Map.of("rate_limit.b", "[x y]"));
    private static final String CAPABILITIES_TEXT = "0.1.0 4 3\nrate_limit.b [x y]\n";

    /** The first release with clusters has one word less in the first line. */
    private static final String FIRST_STATUS = "1 2 secret 3 " + SEQUENCES + " 4 -5 6 true\n\n" + CAPABILITIES_TEXT;

    static List<Rpc> rpcs() {
        SpareNodeStatus spare = new SpareNodeStatus(new ClusterMember("s", "[::1]:7"), true, -1, CAPABILITIES);
        String spareText = "s@[::1]:7 true -1\n" + CAPABILITIES_TEXT;
        MatchIndexes indexes = new MatchIndexes();
        indexes.acknowledge("a", 7);
        indexes.markRemoved("b");
        indexes.markReplaced("c");
        String indexesText = "confirmed a 7\nremoved b 7\nreplaced c 7\n";
        return List.of(
                new Rpc(transfer(""), "hand over 42", MembershipRpcCodec.TRANSFERRED, ""),
                new Rpc(transfer("n2"), "transfer to n2 42", MembershipRpcCodec.TRANSFERRED, ""),
                new Rpc(
                        MemberRequest.newBuilder()
                                .setDivergence(DivergenceReport.newBuilder()
                                        .setMember("n3")
                                        .setTerm(5)
                                        .setNumber(6))
                                .build(),
                        "differs 5 6 n3",
                        MemberResponse.newBuilder().setMatchesLeader(true).build(),
                        "true"),
                new Rpc(
                        MembershipRpcCodec.sparesRequest(List.of()),
                        "group about members: spares\n",
                        spares(),
                        "about members: "),
                new Rpc(
                        MembershipRpcCodec.sparesRequest(List.of(spare)),
                        "group about members: spares\n" + spareText,
                        spares(spare, spare),
                        "about members: " + spareText + "\f" + spareText),
                new Rpc(
                        MemberRequest.newBuilder()
                                .setMatchIndexes(indexes.toProto())
                                .build(),
                        "group about members: roll\n" + indexesText,
                        MemberResponse.newBuilder()
                                .setMatchIndexes(indexes.toProto())
                                .build(),
                        "about members: " + indexesText));
    }

    static List<Rpc> statusRpcs() {
        String head = "1 2 secret 3 " + SEQUENCES + " 4 -5 6 true true\n";
        String applied = head + "term 7\nindex 8\nexecuted 9\nnumber 10\n";
        return List.of(
                statusRpc(null, head),
                statusRpc(new AppliedIndex(7, 8, 9, 10, null), applied),
                statusRpc(
                        new AppliedIndex(7, 8, 9, 10, ShardSequenceVector.parse(SEQUENCES)),
                        applied + "sequences " + SEQUENCES + "\n"));
    }

    @ParameterizedTest
    @MethodSource({"rpcs", "statusRpcs"})
    void membersOfCurrentVersionUseProtobufWithoutTextFallback(Rpc rpc) throws IOException {
        MembershipRpcCodec.RpcChannel member = request -> {
            assertThat(request.byteAt(0)).isZero();
            return serve(rpc, request);
        };
        assertThat(MembershipRpcCodec.call(member, rpc.request())).isEqualTo(rpc.response());
    }

    @ParameterizedTest
    @MethodSource({"rpcs", "statusRpcs"})
    void legacyTextRequestGetsTextResponse(Rpc rpc) {
        assertThat(serve(rpc, ByteString.copyFromUtf8(rpc.requestText())).toStringUtf8())
                .isEqualTo(rpc.responseText());
    }

    @ParameterizedTest
    @MethodSource("rpcs")
    void rpcIsResentAsTextIfThePeerIsTooOldForProtobuf(Rpc rpc) throws IOException {
        List<String> received = new ArrayList<>();
        MembershipRpcCodec.RpcChannel member = request -> {
            received.add(request.toStringUtf8());
            return ByteString.copyFromUtf8(received.size() == 1 ? FIRST_STATUS : rpc.responseText());
        };
        assertThat(MembershipRpcCodec.call(member, rpc.request())).isEqualTo(rpc.response());
        assertThat(received).hasSize(2).endsWith(rpc.requestText());
    }

    @ParameterizedTest
    @MethodSource("statusRpcs")
    void textStatusOfLegacyMemberIsParsed(Rpc rpc) throws IOException {
        assertThat(MembershipRpcCodec.call(_ -> ByteString.copyFromUtf8(rpc.responseText()), rpc.request()))
                .isEqualTo(rpc.response());
    }

    @Test
    void responseFromOldestReleaseDecodesWithDefaultsForFieldsAddedLater() throws IOException {
        MembershipRpcCodec.RpcChannel member = _ -> ByteString.copyFromUtf8(FIRST_STATUS);
        assertThat(MembershipRpcCodec.call(member, MembershipRpcCodec.STATUS_REQUEST))
                .isEqualTo(status(false, null));
        assertThat(MembershipRpcCodec.call(member, transfer("n2")).hasTransferred())
                .isFalse();
    }

    @Test
    void unknownRpcReturnsEmptyResponseAndTruncatedRpcFails() {
        MembershipRpcHandler handler = new MembershipRpcHandler(new NoOpRoleListener(), _ -> {
            throw new AssertionError("no status is requested");
        });
        assertThat(handler.handle(ByteString.fromHex("007a00"), null)).isCompletedWithValue(ByteString.fromHex("00"));
        assertThat(handler.handle(ByteString.copyFromUtf8("group about members: other"), null))
                .isCompletedWithValue(ByteString.copyFromUtf8("about members: "));
        assertThat(handler.handle(ByteString.fromHex("001205"), null)).isCompletedExceptionally();
    }

    private static ByteString serve(Rpc rpc, ByteString request) {
        return MembershipRpcCodec.serve(request, decoded -> {
                    assertThat(decoded).isEqualTo(rpc.request());
                    return CompletableFuture.completedFuture(rpc.response());
                })
                .join();
    }

    private static MemberRequest transfer(String successor) {
        return MemberRequest.newBuilder()
                .setTransfer(TransferRequest.newBuilder().setClient(42).setSuccessor(successor))
                .build();
    }

    private static MemberResponse spares(SpareNodeStatus... spares) {
        return MemberResponse.newBuilder()
                .setSpares(MembershipRpcCodec.toProto(List.of(spares)))
                .build();
    }

    private static Rpc statusRpc(@Nullable AppliedIndex applied, String text) {
        return new Rpc(MembershipRpcCodec.STATUS_REQUEST, "", status(true, applied), text + "\n" + CAPABILITIES_TEXT);
    }

    private static MemberResponse status(boolean requiresToken, @Nullable AppliedIndex applied) {
        MemberStatus status = new MemberStatus(
                new ClientPorts(1, 2),
                AdvertisedAddress.UNSET,
                "secret",
                3,
                requiresToken,
                new ClusterTime(4, -5, 6, true),
                applied,
                ShardSequenceVector.parse(SEQUENCES),
                CAPABILITIES,
                OptionalLong.empty(),
                false,
                OptionalLong.empty());
        return MemberResponse.newBuilder()
                .setStatus(MembershipRpcCodec.toProto(status))
                .build();
    }
}
