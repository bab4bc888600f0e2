package io.synap.server.cluster.erasure;

import static io.synap.server.core.rpc.RpcCodec.BOOLEAN;
import static io.synap.server.core.rpc.RpcCodec.INT32;
import static io.synap.server.core.rpc.RpcCodec.INT64;
import static io.synap.server.core.rpc.RpcCodec.INT8;
import static io.synap.server.core.rpc.RpcCodec.NO_BODY;
import static io.synap.server.core.rpc.RpcCodec.STRING;
import static io.synap.server.core.rpc.RpcCodec.fields;

import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.server.cluster.erasure.ErasureReport.Copy;
import io.synap.server.cluster.erasure.ErasureReport.Kind;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.RpcCodec;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.rpc.ShardGroupRpc.Effect;
import io.synap.server.core.rpc.ShardGroupRpc.Idempotence;
import java.util.List;
import java.util.Optional;

/** The RPCs of an erasure, which the leader of a group serves. Stateless. */
final class ErasureRpcs {
    /**
     * The heartbeat or the outcome of a member or spare.
     *
     * @param run the value of the system record that has started its work
     * @param outcome empty while it works
     */
    record MemberProgress(long run, String member, Optional<ErasureOutcome> outcome) {}

    private static final RpcCodec<Optional<ErasureOutcome>> OUTCOME = fields(
                    ErasureOutcome.class,
                    STRING.list(),
                    STRING.list(),
                    fields(Copy.class, STRING.convert(Kind::valueOf, Kind::name), STRING, STRING)
                            .list(),
                    STRING.list())
            .withPresenceFlag();

    /** Returns the obstacles that are known in advance. */
    static final ShardGroupRpc<NoBody, List<String>> CHECK = ShardGroupRpc.of(
                    "check erasure", Effect.NONE, Idempotence.IDEMPOTENT, NO_BODY, STRING.list())
            .sinceLevel(FeatureLevel.ERASURE);

    /** Returns the group's placement of each shard. */
    static final ShardGroupRpc<NoBody, List<ShardPlacement>> PLACEMENTS = ShardGroupRpc.of(
                    "read placements",
                    Effect.NONE,
                    Idempotence.IDEMPOTENT,
                    NO_BODY,
                    fields(ShardPlacement.class, INT8.convert(State::ofCode, State::code), INT32, INT64)
                            .list())
            .sinceLevel(FeatureLevel.ERASURE);

    /** Starts the erasure with this id, unless the leader has done so. Returns its outcome once it has ended. */
    static final ShardGroupRpc<Long, Optional<ErasureOutcome>> ERASE = ShardGroupRpc.of(
                    "erase", Effect.WRITE, Idempotence.IDEMPOTENT, INT64, OUTCOME)
            .sinceLevel(FeatureLevel.ERASURE);

    /** Returns whether the leader is waiting for that run. */
    static final ShardGroupRpc<MemberProgress, Boolean> REPORT = ShardGroupRpc.of(
                    "report erasure",
                    Effect.NONE,
                    Idempotence.IDEMPOTENT,
                    fields(MemberProgress.class, INT64, STRING, OUTCOME),
                    BOOLEAN)
            .sinceLevel(FeatureLevel.ERASURE);

    private ErasureRpcs() {}
}
