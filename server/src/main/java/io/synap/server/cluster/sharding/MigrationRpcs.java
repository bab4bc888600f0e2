package io.synap.server.cluster.sharding;

import static io.synap.server.core.rpc.RpcCodec.BOOLEAN;
import static io.synap.server.core.rpc.RpcCodec.BYTES;
import static io.synap.server.core.rpc.RpcCodec.INT32;
import static io.synap.server.core.rpc.RpcCodec.INT64;
import static io.synap.server.core.rpc.RpcCodec.INT8;
import static io.synap.server.core.rpc.RpcCodec.NO_BODY;
import static io.synap.server.core.rpc.RpcCodec.REMAINING_BYTES;
import static io.synap.server.core.rpc.RpcCodec.fields;

import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.RpcAttempt;
import io.synap.server.core.rpc.RpcCodec;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.rpc.ShardGroupRpc.Admission;
import io.synap.server.core.rpc.ShardGroupRpc.Effect;
import io.synap.server.core.rpc.ShardGroupRpc.Idempotence;
import java.util.List;
import java.util.Optional;

/**
 * The RPCs that migrate shards, and that recover them from lost groups. Stateless. {@link MigrationSource} describes the
 * protocol, and {@link MigrationTarget} its fencing token. In a shard mask, bit i is shard i.
 */
public final class MigrationRpcs {
    record MoveShardRequest(int shard, int targetGroup) {}

    /**
     * Asks the target to start receiving a shard.
     *
     * @param ownershipEpoch the shard's migration count before this migration
     * @param heapBytes the estimated heap usage of the shard
     */
    record BeginShardRequest(
            int shard,
            int sourceGroup,
            long ownershipEpoch,
            boolean isResumingCutover,
            long usedBytes,
            long timeMillis,
            int featureLevel,
            long heapBytes) {}

    /**
     * The state of a shard on the target.
     *
     * @param fencingToken {@link MigrationTarget#ALREADY_MIGRATED} if the target has received the shard before
     * @param ownershipEpoch the shard's migration count on the target
     * @param hasLeft whether the shard has left the target again
     * @param windowChunks the most chunks that the source may have in flight
     */
    record BeginShardResponse(long fencingToken, long ownershipEpoch, boolean hasLeft, int windowChunks) {}

    /**
     * The next frames of a shard's image or log.
     *
     * @param action what the target does after storing them; see {@link MigrationTarget#THEN_NOTHING}
     * @param sequence the shard sequence that the frames have reached
     */
    record ShardChunkRequest(int shard, long fencingToken, int action, long sequence, Bytes frames) {}

    /**
     * A chunk that is sent before its predecessor is acknowledged; see {@link MigrationChunkSender}.
     *
     * @param index its position in the series, whose first chunk has index 0 and is sent as {@link #SHARD_CHUNK}
     * @param chunk has the fencing token of that first chunk
     */
    record FollowingChunkRequest(long index, ShardChunkRequest chunk) {}

    record HistoryFilesRequest(int shard, long fencingToken, List<HistoryFileId> fileIds) {}

    /**
     * A voter's usable disk space, and the requested files that it lacks.
     *
     * @param windowChunks the most chunks in flight that the voter's heap allows
     */
    record FileInventory(long usableDiskBytes, List<HistoryFileId> missing, int windowChunks) {}

    record FileChunkRequest(
            int shard, HistoryFileId fileId, boolean isInCutover, long fileBytes, long position, Bytes content) {}

    record ShardRecoveryRequest(long shards, List<Integer> lostGroups) {}

    /**
     * Asks group 1 to convert topics to shared ones.
     *
     * @param targetGroup a group that must receive copies of all shared topics, or 0
     * @param attempt absent in the request of a migration, which is sent once
     */
    public record ShareTopicsRequest(List<Bytes> topics, int targetGroup, Optional<RpcAttempt> attempt) {}

    private static final RpcCodec<List<HistoryFileId>> FILE_IDS =
            fields(HistoryFileId.class, INT64, INT64).list();
    private static final RpcCodec<HistoryFileId> SINGLE_FILE_ID = FILE_IDS.convert(List::getFirst, List::of);
    private static final RpcCodec<HistoryFilesRequest> FILES_REQUEST =
            fields(HistoryFilesRequest.class, INT32, INT64, FILE_IDS);
    private static final RpcCodec<ShardRecoveryRequest> RECOVERY_REQUEST =
            fields(ShardRecoveryRequest.class, INT64, INT32.untilEnd());
    private static final RpcCodec<Bytes> FRAMES =
            RpcCodec.of(REMAINING_BYTES::write, in -> Bytes.of(in.readNBytes(ShardMigrationCommitter.CHUNK_BYTES_MAX)));
    private static final RpcCodec<ShardChunkRequest> CHUNK_REQUEST =
            fields(ShardChunkRequest.class, INT32, INT64, INT8, INT64, FRAMES);

    /** Sent to the owner. Returns the shard's migration count, or {@link ShardMigrationScheduler#IN_PROGRESS}. */
    static final ShardGroupRpc<MoveShardRequest, Long> MOVE_SHARD = ShardGroupRpc.of(
                    "move shard",
                    Effect.WRITE,
                    Idempotence.IDEMPOTENT,
                    fields(MoveShardRequest.class, INT32, INT32),
                    INT64)
            .withoutErrorCode();

    static final ShardGroupRpc<BeginShardRequest, BeginShardResponse> BEGIN_SHARD = ShardGroupRpc.of(
                    "begin shard",
                    Effect.WRITE,
                    Idempotence.AT_MOST_ONCE,
                    fields(BeginShardRequest.class, INT32, INT32, INT64, BOOLEAN, INT64, INT64, INT32, INT64),
                    fields(BeginShardResponse.class, INT64, INT64, BOOLEAN, INT32))
            .withoutErrorCode();

    /** Returns the next fencing token. */
    static final ShardGroupRpc<ShardChunkRequest, Long> SHARD_CHUNK = ShardGroupRpc.of(
                    "piece of shard", Effect.WRITE, Idempotence.AT_MOST_ONCE, CHUNK_REQUEST, INT64)
            .withoutErrorCode();

    /** Returns the next fencing token. */
    static final ShardGroupRpc<FollowingChunkRequest, Long> FOLLOWING_CHUNK = ShardGroupRpc.of(
                    "following piece of shard",
                    Effect.WRITE,
                    Idempotence.AT_MOST_ONCE,
                    fields(FollowingChunkRequest.class, INT64, CHUNK_REQUEST),
                    INT64)
            .withoutErrorCode();

    /** Keeps the target from deleting history files. Returns the next fencing token. */
    static final ShardGroupRpc<HistoryFilesRequest, Long> HOLD_FILES = ShardGroupRpc.of(
                    "hold history files", Effect.WRITE, Idempotence.AT_MOST_ONCE, FILES_REQUEST, INT64)
            .withoutErrorCode();

    static final ShardGroupRpc<HistoryFilesRequest, FileInventory> MISSING_FILES = ShardGroupRpc.of(
                    "missing history files",
                    Effect.NONE,
                    Idempotence.IDEMPOTENT,
                    FILES_REQUEST,
                    fields(FileInventory.class, INT64, FILE_IDS, INT32))
            .withAdmission(Admission.ALSO_ON_FOLLOWERS)
            .withoutErrorCode();

    /** Writes chunks of history files. A chunk may overtake its predecessor, and then waits for it. */
    static final ShardGroupRpc<List<FileChunkRequest>, NoBody> FILE_CHUNKS = ShardGroupRpc.of(
                    "pieces of history files",
                    Effect.WRITE,
                    Idempotence.AT_MOST_ONCE,
                    fields(FileChunkRequest.class, INT32, SINGLE_FILE_ID, BOOLEAN, INT64, INT64, BYTES)
                            .list(),
                    NO_BODY)
            .withAdmission(Admission.ALSO_ON_FOLLOWERS)
            .withoutErrorCode();

    static final ShardGroupRpc<ShardRecoveryRequest, NoBody> ABORT_MOVES = ShardGroupRpc.of(
                    "abort moves to lost groups", Effect.WRITE, Idempotence.IDEMPOTENT, RECOVERY_REQUEST, NO_BODY)
            .withoutErrorCode();

    static final ShardGroupRpc<ShardRecoveryRequest, NoBody> TAKE_OVER = ShardGroupRpc.of(
                    "take over shards", Effect.WRITE, Idempotence.AT_MOST_ONCE, RECOVERY_REQUEST, NO_BODY)
            .withoutErrorCode();

    /** The request is the mask of the shards that have an owner. Returns the number of discarded copies. */
    static final ShardGroupRpc<Long, Integer> DISCARD_SUPERSEDED = ShardGroupRpc.of(
                    "discard superseded shards", Effect.WRITE, Idempotence.AT_MOST_ONCE, INT64, INT32)
            .withoutErrorCode();

    public static final ShardGroupRpc<ShareTopicsRequest, NoBody> SHARE_TOPICS = ShardGroupRpc.of(
            "share topics",
            Effect.RESUMABLE_WRITE,
            Idempotence.DEDUPLICATED,
            fields(ShareTopicsRequest.class, BYTES.list(), INT32, RpcAttempt.CODEC.optional()),
            NO_BODY);

    private MigrationRpcs() {}
}
