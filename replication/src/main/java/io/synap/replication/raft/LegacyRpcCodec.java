package io.synap.replication.raft;

import io.synap.replication.clock.ClusterTime;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.raft.v1.MembershipProtos.DivergenceReport;
import io.synap.replication.raft.v1.MembershipProtos.MatchIndexList;
import io.synap.replication.raft.v1.MembershipProtos.MemberRequest;
import io.synap.replication.raft.v1.MembershipProtos.MemberResponse;
import io.synap.replication.raft.v1.MembershipProtos.SpareList;
import io.synap.replication.raft.v1.MembershipProtos.TransferRequest;
import io.synap.replication.replica.ClientPorts;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * The text encoding of membership RPCs, for a rolling upgrade from a version without protobuf. Stateless. Do not add
 * RPCs or fields to it.
 *
 * <p>A request starts with a fixed prefix that selects the RPC: a leadership transfer, a follower's report that its
 * state has diverged, the heartbeats of spares (non-voting standby servers), or an exchange of match indexes. Any other
 * text requests the member's status. The leader suspicion RPC has no text form.
 */
final class LegacyRpcCodec {
    private static final String TRANSFER = "hand over ";
    private static final String TRANSFER_TO = "transfer to ";
    private static final String DIVERGENCE = "differs ";
    private static final String MEMBERSHIP_RESPONSE = "about members: ";
    private static final String MEMBERSHIP_REQUEST = "group " + MEMBERSHIP_RESPONSE;
    private static final String SPARES = MEMBERSHIP_REQUEST + "spares\n";
    private static final String MATCH_INDEXES = MEMBERSHIP_REQUEST + "roll\n";
    private static final String SPARE_SEPARATOR = "\f";

    /**
     * The prefix of the requests about spares and match indexes. It starts like a request of a
     * {@link ShardGroupRpcConnection}.
     */
    static final ByteString MEMBERSHIP_PREFIX = ByteString.copyFromUtf8(MEMBERSHIP_REQUEST);

    private LegacyRpcCodec() {}

    static String encodeRequest(MemberRequest request) {
        return switch (request.getRpcCase()) {
            case STATUS -> "";
            case TRANSFER -> {
                String successor = request.getTransfer().getSuccessor();
                yield (successor.isEmpty() ? TRANSFER : TRANSFER_TO + successor + " ")
                        + request.getTransfer().getClient();
            }
            case DIVERGENCE -> {
                DivergenceReport report = request.getDivergence();
                yield DIVERGENCE + report.getTerm() + " " + report.getNumber() + " " + report.getMember();
            }
            case SPARES -> SPARES + encodeSpares(request.getSpares());
            case MATCH_INDEXES -> MATCH_INDEXES + encodeMatchIndexes(request.getMatchIndexes());
            case SUSPICION, RPC_NOT_SET -> MEMBERSHIP_REQUEST;
        };
    }

    static MemberRequest parseRequest(String text) {
        MemberRequest.Builder request = MemberRequest.newBuilder();
        if (text.startsWith(TRANSFER)) {
            request.setTransfer(
                    TransferRequest.newBuilder().setClient(Long.parseLong(text.substring(TRANSFER.length()))));
        } else if (text.startsWith(TRANSFER_TO)) {
            String[] words = text.substring(TRANSFER_TO.length()).split(" ", 2);
            request.setTransfer(
                    TransferRequest.newBuilder().setSuccessor(words[0]).setClient(Long.parseLong(words[1])));
        } else if (text.startsWith(DIVERGENCE)) {
            String[] words = text.substring(DIVERGENCE.length()).split(" ", 3);
            request.setDivergence(DivergenceReport.newBuilder()
                    .setTerm(Long.parseLong(words[0]))
                    .setNumber(Long.parseLong(words[1]))
                    .setMember(words[2]));
        } else if (text.startsWith(SPARES)) {
            request.setSpares(parseSpares(text.substring(SPARES.length())));
        } else if (text.startsWith(MATCH_INDEXES)) {
            request.setMatchIndexes(parseMatchIndexes(text.substring(MATCH_INDEXES.length())));
        } else if (!text.startsWith(MEMBERSHIP_REQUEST)) {
            return MembershipRpcCodec.STATUS_REQUEST;
        }
        return request.build();
    }

    static String encodeResponse(MemberResponse response) {
        return switch (response.getResultCase()) {
            case STATUS -> encodeStatus(MembershipRpcCodec.fromProto(response.getStatus()));
            case TRANSFERRED -> "";
            case MATCHES_LEADER -> String.valueOf(response.getMatchesLeader());
            case SPARES -> MEMBERSHIP_RESPONSE + encodeSpares(response.getSpares());
            case MATCH_INDEXES -> MEMBERSHIP_RESPONSE + encodeMatchIndexes(response.getMatchIndexes());
            case SUSPICION, RESULT_NOT_SET -> MEMBERSHIP_RESPONSE;
        };
    }

    static MemberResponse parseResponse(MemberRequest request, String text) {
        MemberResponse.Builder response = MemberResponse.newBuilder();
        String body = text.startsWith(MEMBERSHIP_RESPONSE) ? text.substring(MEMBERSHIP_RESPONSE.length()) : "";
        return switch (request.getRpcCase()) {
            case STATUS ->
                response.setStatus(MembershipRpcCodec.toProto(parseStatus(text)))
                        .build();
            // A version that cannot choose its successor responds with its status.
            case TRANSFER -> text.isEmpty() ? MembershipRpcCodec.TRANSFERRED : response.build();
            case DIVERGENCE ->
                response.setMatchesLeader(Boolean.parseBoolean(text)).build();
            case SPARES -> response.setSpares(parseSpares(body)).build();
            case MATCH_INDEXES ->
                response.setMatchIndexes(parseMatchIndexes(body)).build();
            case SUSPICION, RPC_NOT_SET -> response.build();
        };
    }

    /**
     * Encodes a status as one line of space-separated fields, an optional line with the applied index, an empty line,
     * and the capabilities.
     */
    private static String encodeStatus(MemberStatus status) {
        AppliedIndex appliedIndex = status.appliedIndex();
        return "%d %d %s %d %s %d %d %d %b %b\n%s\n%s"
                .formatted(
                        status.clients().http(),
                        status.clients().resp(),
                        status.token(),
                        status.replicationPort(),
                        status.sequences(),
                        status.time().stateMillis(),
                        status.time().wallAheadMillis(),
                        status.time().shownAheadMillis(),
                        status.time().estimated(),
                        status.requiresToken(),
                        appliedIndex == null ? "" : appliedIndex.print(),
                        encodeCapabilities(status.capabilities()));
    }

    /**
     * Parses the format of {@link #encodeStatus}.
     *
     * @throws IllegalArgumentException if the text is malformed
     */
    private static MemberStatus parseStatus(String text) {
        String[] parts = text.split("\n\n", 2);
        String[] lines = parts[0].split("\n", 2);
        String[] words = lines[0].split(" ", -1);
        // The fields are: 0 HTTP port, 1 RESP port, 2 token, 3 replication port, 4 shard sequences, 5 to 8 cluster
        // time, 9 requiresToken. Fields 8 and 9 are optional.
        if (parts.length != 2 || words.length < 8) {
            throw new IllegalArgumentException("malformed status response from another member: " + text);
        }
        return new MemberStatus(
                new ClientPorts(Integer.parseInt(words[0]), Integer.parseInt(words[1])),
                AdvertisedAddress.UNSET,
                words[2],
                Integer.parseInt(words[3]),
                words.length > 9 && Boolean.parseBoolean(words[9]),
                new ClusterTime(
                        Long.parseLong(words[5]),
                        Long.parseLong(words[6]),
                        Long.parseLong(words[7]),
                        words.length > 8 && Boolean.parseBoolean(words[8])),
                lines.length == 1 ? null : AppliedIndex.parse(lines[1]),
                ShardSequenceVector.parse(words[4]),
                parseCapabilities(parts[1]),
                OptionalLong.empty(),
                /* isBelowDiskReserve= */ false,
                OptionalLong.empty());
    }

    /**
     * Encodes a line with the version, the highest supported feature level and the active level, followed by one line
     * for each limit.
     */
    private static String encodeCapabilities(MemberCapabilities capabilities) {
        StringBuilder lines = new StringBuilder(
                "%s %d %d\n".formatted(capabilities.version(), capabilities.levelMax(), capabilities.level()));
        capabilities.limits().forEach((name, value) -> lines.append(name + " " + value + "\n"));
        return lines.toString();
    }

    private static MemberCapabilities parseCapabilities(String text) {
        String[] lines = text.split("\n", -1);
        String[] words = lines[0].split(" ", -1);
        Map<String, String> limits = new TreeMap<>();
        for (int i = 1; i < lines.length - 1; i++) {
            String[] limit = lines[i].split(" ", 2);
            limits.put(limit[0], limit[1]);
        }
        return new MemberCapabilities(words[0], Integer.parseInt(words[1]), Integer.parseInt(words[2]), limits);
    }

    private static String encodeSpares(SpareList spares) {
        return MembershipRpcCodec.fromProto(spares).stream()
                .map(spare -> spare.member() + " " + spare.reachable() + " " + spare.lag() + "\n"
                        + encodeCapabilities(spare.capabilities()))
                .collect(Collectors.joining(SPARE_SEPARATOR));
    }

    private static SpareList parseSpares(String text) {
        return MembershipRpcCodec.toProto(Stream.of(text.split(SPARE_SEPARATOR, -1))
                .filter(spareText -> !spareText.isEmpty())
                .map(LegacyRpcCodec::parseSpare)
                .toList());
    }

    private static SpareNodeStatus parseSpare(String text) {
        String[] parts = text.split("\n", 2);
        String[] words = parts[0].split(" ", -1);
        return new SpareNodeStatus(
                ClusterMember.parse(words[0]),
                Boolean.parseBoolean(words[1]),
                Long.parseLong(words[2]),
                parseCapabilities(parts[1]));
    }

    private static String encodeMatchIndexes(MatchIndexList proto) {
        MatchIndexes indexes = new MatchIndexes();
        indexes.merge(proto);
        return indexes.print();
    }

    private static MatchIndexList parseMatchIndexes(String text) {
        MatchIndexes indexes = new MatchIndexes();
        indexes.merge(text);
        return indexes.toProto();
    }
}
