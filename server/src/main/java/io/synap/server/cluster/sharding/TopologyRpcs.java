package io.synap.server.cluster.sharding;

import static io.synap.server.core.rpc.RpcCodec.BOOLEAN;
import static io.synap.server.core.rpc.RpcCodec.INT32;
import static io.synap.server.core.rpc.RpcCodec.INT64;
import static io.synap.server.core.rpc.RpcCodec.NO_BODY;
import static io.synap.server.core.rpc.RpcCodec.SHORT_STRING;
import static io.synap.server.core.rpc.RpcCodec.fields;

import io.synap.protocol.HashSlots;
import io.synap.replication.clock.ClusterTime;
import io.synap.replication.raft.AdvertisedAddress;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.replica.ClientPorts;
import io.synap.server.cluster.sharding.ShardGroupNameClient.Placement;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.RpcCodec;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.rpc.ShardGroupRpc.Admission;
import io.synap.server.core.rpc.ShardGroupRpc.Effect;
import io.synap.server.core.rpc.ShardGroupRpc.Idempotence;
import io.synap.server.core.topology.LeaderTracker.Server;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** The RPCs with which shard groups poll, notify, add, remove and name each other. Stateless. */
final class TopologyRpcs {
    /** Offers a topology to a joining group. If it is group 1's own, the request is a dry run. */
    record JoinGroupRequest(ClusterTopology topology, ShardGroupJoinCheck.Requirements requirements) {}

    record PlaceNodeRequest(String groupName, ClusterMember member) {}

    record RegisterGroupRequest(String groupName, List<ClusterMember> members, int groupNumber) {}

    /** The highest incarnation that the sending group knows. */
    record RecoveryRequest(int group, long incarnation) {}

    /**
     * What a group knows of recoveries.
     *
     * @param ownershipEpochs the epochs of the shards that the sender owns, as far as this group knows
     */
    record RecoveryResponse(long incarnation, NavigableMap<Integer, Long> ownershipEpochs) {}

    private static final long NOT_OWNED = -1;
    private static final RpcCodec<ClusterTopology> TOPOLOGY =
            SHORT_STRING.convert(ClusterTopology::parse, ClusterTopology::encode);
    private static final RpcCodec<List<ClusterMember>> MEMBERS =
            SHORT_STRING.convert(ClusterTopology::parseMembers, members -> ClusterTopology.encode(members));
    private static final RpcCodec<Placement> PLACEMENT = fields(
            Placement.class,
            SHORT_STRING.<List<ClusterMember>>convert(
                    text -> text.isEmpty() ? List.of() : ClusterTopology.parseMembers(text),
                    members -> ClusterTopology.encode(members)),
            BOOLEAN);
    private static final RpcCodec<Server> LEADER = RpcCodec.of(
            (out, leader) -> {
                out.writeUTF(leader.name());
                out.writeUTF(leader.host());
                out.writeInt(leader.ports().http());
                out.writeInt(leader.ports().resp());
                out.writeUTF(leader.token());
            },
            in -> new Server(in.readUTF(), in.readUTF(), new ClientPorts(in.readInt(), in.readInt()), in.readUTF()));
    private static final RpcCodec<AdvertisedAddress> ADVERTISED =
            fields(AdvertisedAddress.class, SHORT_STRING, fields(ClientPorts.class, INT32, INT32));

    private static final RpcCodec<ClusterTime> TIME = RpcCodec.of(
            (out, time) -> {
                out.writeLong(time.stateMillis());
                out.writeLong(time.wallAheadMillis());
                out.writeLong(time.shownAheadMillis());
            },
            in -> new ClusterTime(in.readLong(), in.readLong(), in.readLong()));
    private static final RpcCodec<NavigableMap<Integer, Long>> OWNERSHIP_EPOCHS = RpcCodec.of(
            (out, epochs) -> {
                for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
                    out.writeLong(epochs.getOrDefault(shard, NOT_OWNED));
                }
            },
            in -> {
                NavigableMap<Integer, Long> epochs = new TreeMap<>();
                for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
                    long epoch = in.readLong();
                    if (epoch > NOT_OWNED) {
                        epochs.put(shard, epoch);
                    }
                }
                return epochs;
            });
    private static final RpcCodec<List<Long>> SIZES = INT64.times(HashSlots.SHARDS);

    /** Polls a group. The request may report the sender's topology to a restored group 1. */
    static final ShardGroupRpc<Optional<ClusterTopology>, ShardGroupStatus> STATUS = ShardGroupRpc.of(
                    "state",
                    Effect.NONE,
                    Idempotence.IDEMPOTENT,
                    TOPOLOGY.optional(),
                    fields(
                            ShardGroupStatus.class,
                            LEADER,
                            MEMBERS,
                            TIME,
                            OWNERSHIP_EPOCHS,
                            INT64,
                            INT64,
                            INT64,
                            TOPOLOGY,
                            INT32,
                            INT64,
                            ADVERTISED.optional()))
            .withAdmission(Admission.ALSO_UNLISTED_GROUPS)
            .withoutErrorCode();

    static final ShardGroupRpc<NoBody, ShardSizeReport> SHARD_SIZES = ShardGroupRpc.of(
            "shard sizes",
            Effect.NONE,
            Idempotence.IDEMPOTENT,
            NO_BODY,
            fields(ShardSizeReport.class, SIZES, INT64, INT64, BOOLEAN, SIZES, INT64));

    /** See {@link IncarnationCoordinator}. */
    static final ShardGroupRpc<RecoveryRequest, RecoveryResponse> RECOVERY = ShardGroupRpc.of(
            "recovery",
            Effect.NONE,
            Idempotence.IDEMPOTENT,
            fields(RecoveryRequest.class, INT32, INT64),
            fields(RecoveryResponse.class, INT64, OWNERSHIP_EPOCHS));

    /** Tells a leader to poll the group with this number. */
    static final ShardGroupRpc<Integer, NoBody> GROUP_CHANGED =
            ShardGroupRpc.of("group changed", Effect.NONE, Idempotence.IDEMPOTENT, INT32, NO_BODY);

    /** Asks group 1 to add the group with these members, written as in {@code cluster.nodes}. Returns its number. */
    static final ShardGroupRpc<String, Integer> ADD_GROUP = ShardGroupRpc.of(
                    "add group", Effect.WRITE, Idempotence.IDEMPOTENT, SHORT_STRING, INT32)
            .withoutErrorCode();

    /** Asks group 1 to remove the group with this number. */
    static final ShardGroupRpc<Integer, NoBody> REMOVE_GROUP = ShardGroupRpc.of(
                    "remove group", Effect.WRITE, Idempotence.AT_MOST_ONCE, INT32, NO_BODY)
            .withoutErrorCode();

    /** Sent by group 1 to the group being added. Returns that group's number, or 0 if it has none after a dry run. */
    static final ShardGroupRpc<JoinGroupRequest, Integer> JOIN = ShardGroupRpc.of(
                    "join",
                    Effect.WRITE,
                    Idempotence.IDEMPOTENT,
                    fields(
                            JoinGroupRequest.class,
                            TOPOLOGY,
                            fields(ShardGroupJoinCheck.Requirements.class, BOOLEAN, SHORT_STRING, BOOLEAN)),
                    INT32)
            .withAdmission(Admission.ALSO_OTHER_CLUSTERS)
            .withoutErrorCode();

    /** Returns the voters of group 1. */
    static final ShardGroupRpc<NoBody, Placement> FIRST_GROUP =
            ShardGroupRpc.of("first group", Effect.NONE, Idempotence.IDEMPOTENT, NO_BODY, PLACEMENT);

    static final ShardGroupRpc<PlaceNodeRequest, Placement> PLACE_NODE = ShardGroupRpc.of(
            "place node",
            Effect.WRITE,
            Idempotence.IDEMPOTENT,
            fields(
                    PlaceNodeRequest.class,
                    SHORT_STRING,
                    SHORT_STRING.convert(ClusterMember::parse, ClusterMember::toString)),
            PLACEMENT);

    static final ShardGroupRpc<RegisterGroupRequest, NoBody> REGISTER_GROUP = ShardGroupRpc.of(
            "register group",
            Effect.WRITE,
            Idempotence.IDEMPOTENT,
            fields(RegisterGroupRequest.class, SHORT_STRING, MEMBERS, INT32),
            NO_BODY);

    private TopologyRpcs() {}
}
