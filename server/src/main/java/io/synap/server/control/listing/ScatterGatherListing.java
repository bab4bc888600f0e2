package io.synap.server.control.listing;

import io.synap.engine.Shard;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.control.listing.ListingRpcs.ListedItem;
import io.synap.server.control.listing.ListingRpcs.ListingRequest;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.ListPagination;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.rpc.ScatterRpc;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.topology.ScatterGather;
import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Lists sorted names, such as those of queues, by scatter-gather over the shard groups. Each group's leader returns the
 * first names of its shards, and the coordinating server merges them. Immutable, thread-safe.
 *
 * @param names lists the names in one shard
 * @param description encodes the list element for one name
 */
public record ScatterGatherListing(
        ScatterRpc<ListingRequest, List<ListedItem>> rpc, Names names, Description description) {

    /** Lists the names in a locked shard. */
    @FunctionalInterface
    public interface Names {
        /** Returns up to {@code limit} names after the given one, in unsigned byte order. */
        List<Bytes> after(Shard shard, byte @Nullable [] name, int limit);
    }

    /** Describes a resource in a locked shard. */
    @FunctionalInterface
    public interface Description {
        /** Writes nothing, for lists of names only. */
        Description NONE = (access, name, out) -> Bytes.EMPTY;

        /**
         * Writes the list element for a name in the open shard.
         *
         * @return a related name that the client must also be allowed to use, or an empty name; null if the resource no
         *     longer exists
         */
        @Nullable
        Bytes write(ShardAccessor access, NativeByteString name, ResultEncoder out);
    }

    /**
     * A page, filtered by permissions.
     *
     * @param last the name after which the next page starts; null on the last page
     */
    private record Page(List<ListedItem> items, @Nullable Bytes last) {
        List<Bytes> names() {
            return items.stream().map(ListedItem::name).toList();
        }

        @Nullable
        String cursor() {
            return last == null ? null : Base64.getUrlEncoder().withoutPadding().encodeToString(last.toArray());
        }
    }

    private static final Comparator<Bytes> BY_NAME = Comparator.comparing(Bytes::toArray, Arrays::compareUnsigned);
    private static final int NAMES_PER_BATCH = 4_096;

    /** Returns the names of the first {@code limit} elements. */
    public static <T> List<Bytes> first(Iterable<T> elements, Function<T, byte[]> name, int limit) {
        List<Bytes> names = new ArrayList<>();
        for (Iterator<T> iterator = elements.iterator(); names.size() < limit && iterator.hasNext(); ) {
            names.add(Bytes.of(name.apply(iterator.next())));
        }
        return names;
    }

    /** Registers this group's RPC handler. */
    public void registerRpcHandler(ShardGroupRpcClient rpcClient) {
        rpcClient.registerShardHandler(rpc, this::handleRpc);
    }

    /** Responds with the first names after the cursor in the requested shards (a bit mask), and their descriptions. */
    private List<ListedItem> handleRpc(ShardAccessor access, long shards, ListingRequest request) {
        byte[] after = request.after().toArray();
        int limit = request.limit();
        NavigableSet<Bytes> smallestNames = new TreeSet<>(BY_NAME);
        for (long remainingShards = shards; remainingShards != 0; remainingShards &= remainingShards - 1) {
            try {
                Shard shard = access.openShardOrPlaceholder(Long.numberOfTrailingZeros(remainingShards));
                smallestNames.addAll(names.after(shard, after.length == 0 ? null : after, limit));
            } finally {
                access.close();
            }
            while (smallestNames.size() > limit) {
                var _ = smallestNames.pollLast();
            }
        }
        NativeByteString name = new NativeByteString();
        JsonResultEncoder json = new JsonResultEncoder(256);
        List<ListedItem> items = new ArrayList<>();
        for (Bytes listedName : smallestNames) {
            json.clear();
            Bytes relatedName;
            try {
                // Lock the shard that owns the name.
                var _ = access.open(name.set(listedName.toArray()).address(), name.length());
                relatedName = description.write(access, name, json);
            } finally {
                access.close();
            }
            items.add(new ListedItem(
                    listedName,
                    relatedName != null,
                    relatedName == null ? Bytes.EMPTY : relatedName,
                    Bytes.of(json.toArray())));
        }
        return items;
    }

    /**
     * Gathers batches until the page is full or no names remain. The cursor contains the page's last name, so that must
     * be a name the client may see; see {@link ResourceAccessFilter#filter}.
     */
    private Page fillPage(
            ScatterGather.Shards shards, ResourceAccessFilter accessFilter, @Nullable Bytes after, int limit)
            throws IOException, InterruptedException {
        List<ListedItem> items = new ArrayList<>();
        Bytes from = after;
        do {
            // For a client with restricted permissions, fetch larger batches, because the filter may drop most names.
            Page batch = gatherBatch(
                    shards,
                    accessFilter,
                    from,
                    accessFilter.allowsAllNames() ? limit : Math.max(limit, NAMES_PER_BATCH));
            items.addAll(batch.items());
            from = batch.last();
        } while (from != null && items.size() < limit);
        return items.size() < limit
                ? new Page(items, null)
                : new Page(items.subList(0, limit), items.get(limit - 1).name());
    }

    /**
     * Merges the first {@code limit} names of all shard groups, then drops those that were deleted or that the client
     * may not see.
     */
    private Page gatherBatch(
            ScatterGather.Shards shards, ResourceAccessFilter accessFilter, @Nullable Bytes after, int limit)
            throws IOException, InterruptedException {
        ListingRequest request = new ListingRequest(after == null ? Bytes.EMPTY : after, limit);
        List<ListedItem> merged = new ArrayList<>();
        // The bit mask -1 selects all shards.
        shards.query(rpc, -1L, request).forEach(merged::addAll);
        merged.sort(Comparator.comparing(ListedItem::name, BY_NAME));
        NativeByteString text = new NativeByteString();
        List<ListedItem> visible = merged.stream()
                .limit(limit)
                .filter(item -> item.exists()
                        && accessFilter.contains(text.set(item.name().toArray())))
                .filter(item -> item.relatedName().length() == 0
                        || accessFilter.contains(text.set(item.relatedName().toArray())))
                .toList();
        return new Page(
                visible, merged.size() < limit ? null : merged.get(limit - 1).name());
    }

    private CompletionStage<Page> fetchPageAsync(
            CommandCall call, ShardAccessor access, @Nullable Bytes after, int limit) {
        ResourceAccessFilter accessFilter = call.accessFilter();
        return access.groups()
                .scatterGather()
                .start(RequestEffects.NONE, shards -> fillPage(shards, accessFilter, after, limit));
    }

    /** Responds with a page of descriptions, in the format of {@link ListPagination}. */
    public void respondWithPage(CommandCall call, ShardAccessor access, @Nullable Bytes after, int limit) {
        call.await(fetchPageAsync(call, access, after, limit), page -> {
            ResultEncoder out = ListPagination.begin(call);
            page.items().forEach(item -> out.verbatim(item.json().toArray()));
            ListPagination.end(out, limit, page.cursor());
        });
    }

    /** Responds with the names of a page and its cursor. */
    public void respondWithNames(
            CommandCall call,
            ShardAccessor access,
            @Nullable Bytes after,
            int limit,
            BiConsumer<List<Bytes>, @Nullable String> reply) {
        call.await(fetchPageAsync(call, access, after, limit), page -> reply.accept(page.names(), page.cursor()));
    }

    /** Responds with all names. */
    public void respondWithAllNames(CommandCall call, ShardAccessor access, Consumer<List<Bytes>> reply) {
        ResourceAccessFilter accessFilter = call.accessFilter();
        call.await(
                access.groups().scatterGather().start(RequestEffects.NONE, shards -> gatherAll(shards, accessFilter)),
                reply);
    }

    private List<Bytes> gatherAll(ScatterGather.Shards shards, ResourceAccessFilter accessFilter)
            throws IOException, InterruptedException {
        ScatterGatherNames collected = new ScatterGatherNames();
        Bytes after = null;
        do {
            Page page = gatherBatch(shards, accessFilter, after, NAMES_PER_BATCH);
            page.names().forEach(collected::add);
            after = page.last();
        } while (after != null);
        return collected.list();
    }
}
