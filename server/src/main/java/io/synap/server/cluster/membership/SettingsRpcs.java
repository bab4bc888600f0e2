package io.synap.server.cluster.membership;

import static io.synap.server.core.rpc.RpcCodec.BOOLEAN;
import static io.synap.server.core.rpc.RpcCodec.INT64;
import static io.synap.server.core.rpc.RpcCodec.NO_BODY;
import static io.synap.server.core.rpc.RpcCodec.STRING;
import static io.synap.server.core.rpc.RpcCodec.fields;

import io.synap.server.config.TimedValue;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.RpcAttempt;
import io.synap.server.core.rpc.RpcCodec;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.rpc.ShardGroupRpc.Effect;
import io.synap.server.core.rpc.ShardGroupRpc.Idempotence;
import java.util.Map;

/** The RPCs of the {@link ReplicatedSettingsStore}. Stateless. */
final class SettingsRpcs {
    /**
     * Changes settings in group 1.
     *
     * @param isDirect whether a client waits for the changes, which then overwrite newer values too
     */
    record WriteSettingsRequest(boolean isDirect, Map<String, TimedValue> changes, RpcAttempt attempt) {}

    /** The values by setting path. The system record has the same encoding. */
    static final RpcCodec<Map<String, TimedValue>> VALUES =
            RpcCodec.mapOf(STRING, fields(TimedValue.class, STRING, INT64));

    /** The request has the caller's values, and the response those of group 1. */
    static final ShardGroupRpc<Map<String, TimedValue>, Map<String, TimedValue>> READ =
            ShardGroupRpc.of("read settings", Effect.NONE, Idempotence.IDEMPOTENT, VALUES, VALUES);

    /** Returns all committed values. */
    static final ShardGroupRpc<WriteSettingsRequest, Map<String, TimedValue>> WRITE = ShardGroupRpc.of(
            "write settings",
            Effect.WRITE,
            Idempotence.DEDUPLICATED,
            fields(WriteSettingsRequest.class, BOOLEAN, VALUES, RpcAttempt.CODEC),
            VALUES);

    /** Makes a group pull the settings from group 1. */
    static final ShardGroupRpc<NoBody, NoBody> PULL =
            ShardGroupRpc.of("pull settings", Effect.NONE, Idempotence.IDEMPOTENT, NO_BODY, NO_BODY);

    private SettingsRpcs() {}
}
