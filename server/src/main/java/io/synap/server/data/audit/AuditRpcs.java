package io.synap.server.data.audit;

import static io.synap.server.core.rpc.RpcCodec.INT64;
import static io.synap.server.core.rpc.RpcCodec.NO_BODY;
import static io.synap.server.core.rpc.RpcCodec.STRING;
import static io.synap.server.core.rpc.RpcCodec.STRING_MAP;
import static io.synap.server.core.rpc.RpcCodec.fields;

import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.RpcCodec;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.rpc.ShardGroupRpc.Effect;
import io.synap.server.core.rpc.ShardGroupRpc.Idempotence;

/** The RPC that sends an audit event to the shard group that serves the audit room. Stateless. */
final class AuditRpcs {
    /**
     * One entry of the audit log.
     *
     * @param count how many occurrences the entry represents
     * @param lostBefore the number of lost events to report with it
     */
    record AuditAppendRequest(AuditEvent event, long count, long lostBefore) {}

    /** A member also sends its events to its leader in this encoding. */
    static final RpcCodec<AuditEvent> EVENT = fields(AuditEvent.class, STRING, STRING, STRING, STRING_MAP);

    static final ShardGroupRpc<AuditAppendRequest, NoBody> APPEND = ShardGroupRpc.of(
            "audit event",
            Effect.WRITE,
            Idempotence.AT_LEAST_ONCE,
            fields(AuditAppendRequest.class, EVENT, INT64, INT64),
            NO_BODY);

    private AuditRpcs() {}
}
