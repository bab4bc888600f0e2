package io.synap.server.cluster.rebalance;

import static io.synap.server.core.rpc.RpcCodec.BOOLEAN;
import static io.synap.server.core.rpc.RpcCodec.INT32;
import static io.synap.server.core.rpc.RpcCodec.NO_BODY;
import static io.synap.server.core.rpc.RpcCodec.fields;

import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.RpcCodec;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.rpc.ShardGroupRpc.Effect;
import io.synap.server.core.rpc.ShardGroupRpc.Idempotence;
import java.util.List;

/** The RPCs to the {@link RebalanceCoordinator}. Each returns the running or the last rebalance, or a plan. Stateless. */
final class RebalanceRpcs {
    record StartRebalanceRequest(List<Integer> drainedGroups, boolean isDryRun) {}

    static final ShardGroupRpc<StartRebalanceRequest, Rebalance> START = declare(
            "start rebalance", Effect.VALIDATED_WRITE, fields(StartRebalanceRequest.class, INT32.list(), BOOLEAN));
    static final ShardGroupRpc<NoBody, Rebalance> STATUS = declare("rebalance status", Effect.NONE, NO_BODY);
    static final ShardGroupRpc<NoBody, Rebalance> CANCEL = declare("cancel rebalance", Effect.VALIDATED_WRITE, NO_BODY);

    private RebalanceRpcs() {}

    private static <Q> ShardGroupRpc<Q, Rebalance> declare(String name, Effect effect, RpcCodec<Q> request) {
        return ShardGroupRpc.of(name, effect, Idempotence.IDEMPOTENT, request, RebalanceCodec.REBALANCE);
    }
}
