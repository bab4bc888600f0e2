package io.synap.server.cluster.membership;

import static io.synap.server.core.rpc.RpcCodec.INT64;
import static io.synap.server.core.rpc.RpcCodec.NO_BODY;

import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.rpc.ShardGroupRpc.Effect;
import io.synap.server.core.rpc.ShardGroupRpc.Idempotence;

/** The RPC of the {@link ClockCorrectionStore}. Stateless. */
final class ClockRpcs {
    /** Makes a leader step its group's clock to its wall clock. Returns the step in milliseconds. */
    static final ShardGroupRpc<NoBody, Long> CORRECT =
            ShardGroupRpc.of("correct clock", Effect.WRITE, Idempotence.IDEMPOTENT, NO_BODY, INT64);

    private ClockRpcs() {}
}
