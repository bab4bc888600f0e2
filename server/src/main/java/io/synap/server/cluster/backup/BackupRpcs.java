package io.synap.server.cluster.backup;

import static io.synap.server.core.rpc.RpcCodec.BYTES;
import static io.synap.server.core.rpc.RpcCodec.INT64;
import static io.synap.server.core.rpc.RpcCodec.NO_BODY;
import static io.synap.server.core.rpc.RpcCodec.SHORT_STRING;
import static io.synap.server.core.rpc.RpcCodec.fields;

import io.synap.protocol.oplog.Bytes;
import io.synap.replication.backup.BackupChunk;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.rpc.ShardGroupRpc.Effect;
import io.synap.server.core.rpc.ShardGroupRpc.Idempotence;
import java.util.Optional;

/** The RPCs with which the coordinator of a backup reads the data of each group's leader. Stateless. */
final class BackupRpcs {
    /**
     * The state of a group that must not change while the exports of all groups are opened.
     *
     * @param shards the shards that it serves; bit i is shard i
     * @param epochSum the sum of their ownership epochs, which reveals a shard that has left and returned
     * @param topicsVersion the version of its copies of the shared topics
     * @param pendingTopic a shared topic whose change is unfinished; empty if there is none
     */
    record GroupLayout(long shards, long epochSum, long topicsVersion, Bytes pendingTopic) {}

    record ReadRequest(long exportId, long chunkNumber) {}

    static final ShardGroupRpc<NoBody, GroupLayout> LAYOUT = ShardGroupRpc.of(
            "backup layout",
            Effect.NONE,
            Idempotence.IDEMPOTENT,
            NO_BODY,
            fields(GroupLayout.class, INT64, INT64, INT64, BYTES));

    /** Opens an export under this id, with all writes that the group has acknowledged. */
    static final ShardGroupRpc<Long, NoBody> OPEN =
            ShardGroupRpc.of("open backup", Effect.WRITE, Idempotence.IDEMPOTENT, INT64, NO_BODY);

    /** Returns no chunk at the end of the export. */
    static final ShardGroupRpc<ReadRequest, Optional<BackupChunk>> READ = ShardGroupRpc.of(
            "read backup",
            Effect.NONE,
            Idempotence.DEDUPLICATED,
            fields(ReadRequest.class, INT64, INT64),
            fields(BackupChunk.class, SHORT_STRING, BYTES).withPresenceFlag());

    static final ShardGroupRpc<Long, NoBody> CLOSE =
            ShardGroupRpc.of("close backup", Effect.WRITE, Idempotence.IDEMPOTENT, INT64, NO_BODY);

    private BackupRpcs() {}
}
