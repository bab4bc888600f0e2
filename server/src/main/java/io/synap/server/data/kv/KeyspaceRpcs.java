package io.synap.server.data.kv;

import static io.synap.server.core.rpc.RpcCodec.BYTES;
import static io.synap.server.core.rpc.RpcCodec.INT32;
import static io.synap.server.core.rpc.RpcCodec.INT64;
import static io.synap.server.core.rpc.RpcCodec.INT8;
import static io.synap.server.core.rpc.RpcCodec.NO_BODY;
import static io.synap.server.core.rpc.RpcCodec.SHORT_STRING;
import static io.synap.server.core.rpc.RpcCodec.STRING;
import static io.synap.server.core.rpc.RpcCodec.fields;

import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.RpcAttempt;
import io.synap.server.core.rpc.RpcCodec;
import io.synap.server.core.rpc.ScatterRpc;
import io.synap.server.core.rpc.ShardGroupRpc.Effect;
import io.synap.server.core.rpc.ShardGroupRpc.Idempotence;
import java.util.ArrayList;
import java.util.List;

/** The RPCs of {@link KeyspaceScatterGather}. Stateless. */
final class KeyspaceRpcs {
    /** The time, on a group's own clock, from which it refuses a flush. */
    record FlushDeadline(int group, long timeMillis) {}

    /** A flush starts with a count, so the response also has a deadline. */
    record KeyCountResponse(long count, FlushDeadline flushDeadline) {}

    record FlushKeysRequest(RpcAttempt attempt, List<FlushDeadline> deadlines) {}

    /**
     * A group's candidate for a random key.
     *
     * @param weight the group's key count, or 0 if it found no key
     */
    record RandomKeyResponse(long weight, Bytes key) {}

    record ScanKeysRequest(String pattern, String prefix, String cursor, int limit) {}

    /**
     * The result of one scan call on one shard, which cannot be split across pages.
     *
     * @param shard the number of shards after the last shard
     * @param cursor the cursor before these keys
     */
    record ScanChunk(int shard, String cursor, List<Bytes> keys) {
        int encodedBytes() {
            return Byte.BYTES
                    + Short.BYTES
                    + cursor.length()
                    + Integer.BYTES
                    + keys.stream()
                            .mapToInt(key -> Integer.BYTES + key.length())
                            .sum();
        }
    }

    private static final RpcCodec<FlushDeadline> DEADLINE = fields(FlushDeadline.class, INT32, INT64);
    private static final RpcCodec<ScanChunk> CHUNK = fields(ScanChunk.class, INT8, SHORT_STRING, BYTES.list());
    private static final RpcCodec<List<ScanChunk>> CHUNKS = RpcCodec.of(CHUNK.untilEnd()::write, in -> {
        List<ScanChunk> chunks = new ArrayList<>();
        do {
            chunks.add(CHUNK.read(in));
        } while (!chunks.getLast().keys().isEmpty());
        return chunks;
    });

    static final ScatterRpc<NoBody, KeyCountResponse> COUNT = ScatterRpc.of(
            "count keys",
            Effect.NONE,
            Idempotence.IDEMPOTENT,
            NO_BODY,
            fields(KeyCountResponse.class, INT64, DEADLINE));

    /** Returns the number of deleted keys. */
    static final ScatterRpc<FlushKeysRequest, Long> FLUSH = ScatterRpc.of(
            "flush keys",
            Effect.WRITE,
            Idempotence.DEDUPLICATED,
            fields(FlushKeysRequest.class, RpcAttempt.CODEC, DEADLINE.untilEnd()),
            INT64);

    /** The request is a random seed. */
    static final ScatterRpc<Long, RandomKeyResponse> RANDOM_KEY = ScatterRpc.of(
            "random key", Effect.NONE, Idempotence.IDEMPOTENT, INT64, fields(RandomKeyResponse.class, INT64, BYTES));

    /** Returns the chunks that have keys, followed by an empty chunk that marks where the scan continues. */
    static final ScatterRpc<ScanKeysRequest, List<ScanChunk>> SCAN = ScatterRpc.of(
            "scan keys",
            Effect.NONE,
            Idempotence.IDEMPOTENT,
            fields(ScanKeysRequest.class, STRING, STRING, STRING, INT32),
            CHUNKS);

    private KeyspaceRpcs() {}
}
