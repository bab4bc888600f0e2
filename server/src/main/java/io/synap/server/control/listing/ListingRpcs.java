package io.synap.server.control.listing;

import static io.synap.server.core.rpc.RpcCodec.BOOLEAN;
import static io.synap.server.core.rpc.RpcCodec.BYTES;
import static io.synap.server.core.rpc.RpcCodec.INT32;
import static io.synap.server.core.rpc.RpcCodec.fields;

import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.rpc.ScatterRpc;
import io.synap.server.core.rpc.ShardGroupRpc.Effect;
import io.synap.server.core.rpc.ShardGroupRpc.Idempotence;
import java.util.List;

/** The RPCs of {@link ScatterGatherListing}. Each returns the first names of the requested shards. Stateless. */
public final class ListingRpcs {
    /** Requests up to {@code limit} names after the given one, which is empty on the first page. */
    public record ListingRequest(Bytes after, int limit) {}

    /**
     * One listed resource.
     *
     * @param exists false if the resource was deleted between listing and describing it
     * @param relatedName another name that the client must be allowed to use to see this item; empty for none
     * @param json the encoded description
     */
    public record ListedItem(Bytes name, boolean exists, Bytes relatedName, Bytes json) {}

    public static final ScatterRpc<ListingRequest, List<ListedItem>> QUEUES = declare("list queues");
    public static final ScatterRpc<ListingRequest, List<ListedItem>> ROOMS = declare("list rooms");
    public static final ScatterRpc<ListingRequest, List<ListedItem>> TOPICS = declare("list topics");
    public static final ScatterRpc<ListingRequest, List<ListedItem>> CONSUMER_GROUPS = declare("list consumer groups");

    private ListingRpcs() {}

    private static ScatterRpc<ListingRequest, List<ListedItem>> declare(String name) {
        return ScatterRpc.of(
                name,
                Effect.NONE,
                Idempotence.IDEMPOTENT,
                fields(ListingRequest.class, BYTES, INT32),
                fields(ListedItem.class, BYTES, BOOLEAN, BYTES, BYTES).list());
    }
}
