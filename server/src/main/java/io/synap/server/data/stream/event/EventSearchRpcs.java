package io.synap.server.data.stream.event;

import static io.synap.server.core.rpc.RpcCodec.BYTES;
import static io.synap.server.core.rpc.RpcCodec.INT32;
import static io.synap.server.core.rpc.RpcCodec.INT64;
import static io.synap.server.core.rpc.RpcCodec.STRING;
import static io.synap.server.core.rpc.RpcCodec.fields;

import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.rpc.RpcCodec;
import io.synap.server.core.rpc.ScatterRpc;
import io.synap.server.core.rpc.ShardGroupRpc.Effect;
import io.synap.server.core.rpc.ShardGroupRpc.Idempotence;
import java.util.List;

/** The RPC of {@link ScatterGatherEventSearch}. Stateless. */
final class EventSearchRpcs {
    /** A search continues in this shard, after this append position. A migration preserves append positions. */
    record SearchCursor(int shard, long position) {
        boolean isEnd() {
            return shard == HashSlots.SHARDS;
        }
    }

    /** @param depth 0 if the id is a correlation_id; for a causation_id, the depth of the matches in the tree */
    record SearchRequest(String id, int depth, SearchCursor from, int limit) {}

    /** @param next continues the search after this event */
    record FoundEvent(int shard, SearchCursor next, Bytes room, String id, long time, Bytes json) {}

    /** All matches before {@code next}, by shard and then in append order. */
    record SearchResult(List<FoundEvent> events, SearchCursor next) {}

    private static final RpcCodec<SearchCursor> CURSOR = fields(SearchCursor.class, INT32, INT64);

    static final ScatterRpc<SearchRequest, SearchResult> SEARCH = ScatterRpc.of(
            "search events",
            Effect.NONE,
            Idempotence.IDEMPOTENT,
            fields(SearchRequest.class, STRING, INT32, CURSOR, INT32),
            fields(
                    SearchResult.class,
                    fields(FoundEvent.class, INT32, CURSOR, BYTES, STRING, INT64, BYTES)
                            .list(),
                    CURSOR));

    private EventSearchRpcs() {}
}
