package io.synap.server.lifecycle.extension;

import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.RpcCodec;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.rpc.ShardGroupRpc.Effect;
import io.synap.server.core.rpc.ShardGroupRpc.Idempotence;
import java.util.List;

/** The RPC of the {@link HttpAccessLogWriter}. Stateless. */
final class AccessLogRpcs {
    /** Passes batches of request records, in the row format, to the group that runs the extensions. */
    static final ShardGroupRpc<List<Bytes>, NoBody> APPEND = ShardGroupRpc.of(
            "append access records", Effect.WRITE, Idempotence.AT_MOST_ONCE, RpcCodec.BYTES.list(), RpcCodec.NO_BODY);

    private AccessLogRpcs() {}
}
