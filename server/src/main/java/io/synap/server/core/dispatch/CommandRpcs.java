package io.synap.server.core.dispatch;

import static io.synap.server.core.rpc.RpcCodec.BOOLEAN;
import static io.synap.server.core.rpc.RpcCodec.BYTES;
import static io.synap.server.core.rpc.RpcCodec.BYTE_ARRAY;
import static io.synap.server.core.rpc.RpcCodec.INT32;
import static io.synap.server.core.rpc.RpcCodec.INT64;
import static io.synap.server.core.rpc.RpcCodec.NO_BODY;
import static io.synap.server.core.rpc.RpcCodec.SHORT_STRING;
import static io.synap.server.core.rpc.RpcCodec.fields;

import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.server.core.node.IdempotencySequencer;
import io.synap.server.core.node.RequestAttempt;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.RpcCodec;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.rpc.ShardGroupRpc.Effect;
import io.synap.server.core.rpc.ShardGroupRpc.Idempotence;

/** The RPCs that execute a {@link RemoteCommand}. Its result is encoded as in the protobuf API. Stateless. */
public final class CommandRpcs {
    private static final RpcCodec<IdempotencySessionId> SESSION_ID = fields(IdempotencySessionId.class, INT64, INT64);

    private static final RpcCodec<RemoteCommand> COMMAND = fields(
            RemoteCommand.class,
            SHORT_STRING,
            SHORT_STRING,
            BYTES,
            BOOLEAN,
            SHORT_STRING,
            INT64,
            fields(DurabilityRequirement.class, BOOLEAN, INT32, INT64),
            fields(RequestAttempt.class, SESSION_ID, INT64),
            BOOLEAN,
            fields(IdempotencySequencer.Subset.class, SESSION_ID, INT64, INT64, INT32.list())
                    .withPresenceFlag());

    /** Executes a read, or a write in an idempotency session. */
    public static final ShardGroupRpc<RemoteCommand, byte[]> EXECUTE =
            ShardGroupRpc.of("execute command", Effect.WRITE, Idempotence.DEDUPLICATED, COMMAND, BYTE_ARRAY);

    /** Executes any other write. */
    public static final ShardGroupRpc<RemoteCommand, byte[]> EXECUTE_ONCE =
            ShardGroupRpc.of("execute command once", Effect.WRITE, Idempotence.AT_MOST_ONCE, COMMAND, BYTE_ARRAY);

    /** Precedes an RPC that is never retried, so that it is not sent on a pooled connection to a former leader. */
    public static final ShardGroupRpc<NoBody, NoBody> PROBE =
            ShardGroupRpc.of("probe leader", Effect.NONE, Idempotence.IDEMPOTENT, NO_BODY, NO_BODY);

    private CommandRpcs() {}
}
