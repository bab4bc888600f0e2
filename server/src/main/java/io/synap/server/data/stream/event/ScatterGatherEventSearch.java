package io.synap.server.data.stream.event;

import io.synap.engine.Shard;
import io.synap.engine.stream.ShardStreamStore;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.dispatch.PartialGather;
import io.synap.server.core.node.HistoryLoad;
import io.synap.server.core.node.HistoryMissException;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.topology.ScatterGather;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.stream.StreamEventCopyBuffer;
import io.synap.server.data.stream.event.EventJsonWriter.Data;
import io.synap.server.data.stream.event.EventSearchRpcs.FoundEvent;
import io.synap.server.data.stream.event.EventSearchRpcs.SearchCursor;
import io.synap.server.data.stream.event.EventSearchRpcs.SearchRequest;
import io.synap.server.data.stream.event.EventSearchRpcs.SearchResult;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Finds events by their correlation_id or causation_id in all shard groups. {@link #query} is the client side. An instance
 * handles one RPC, and is confined to its thread.
 */
public final class ScatterGatherEventSearch {
    /** A response ends with the event that exceeds this size. */
    private static final int RESPONSE_BYTES_MAX = 1 << 20;

    private static final int STEPS_MAX = 2048;

    /** Limits the disk reads of one response, so that it arrives within the timeout of the RPC. */
    private static final int LOADS_MAX = 8;

    private final ShardAccessor access;
    private final SearchRequest request;
    private final StreamEventCopyBuffer batch;
    private final NativeByteString id = new NativeByteString();
    private final EventJsonWriter writer = new EventJsonWriter();
    private final List<FoundEvent> found = new ArrayList<>();
    private long remainingShards;
    private long position;
    private long bytes;
    private Bytes matchedName = Bytes.EMPTY;
    private RoomIdentity matchedRoom = new RoomIdentity("", 0);

    private ScatterGatherEventSearch(ShardAccessor access, long shards, SearchRequest request) {
        this.access = access;
        this.request = request;
        this.batch = new StreamEventCopyBuffer(access);
        this.remainingShards = shards;
        this.position = Long.numberOfTrailingZeros(shards) == request.from().shard()
                ? request.from().position()
                : 0;
        id.set(request.id());
    }

    public static void registerRpcHandler(ShardGroupRpcClient rpcClient) {
        rpcClient.registerShardHandler(
                EventSearchRpcs.SEARCH,
                (access, shards, request) -> new ScatterGatherEventSearch(access, shards, request).search());
    }

    /** Whether all other groups have a known leader. */
    static boolean isAvailable(ShardGroupTopology groups) {
        return !groups.otherGroups().isEmpty()
                && groups.otherGroups().stream().allMatch(group -> PartialGather.isAvailable(groups, group));
    }

    /** Returns the next matches in the rooms that the client may read, and blocks. The cursor must not be at the end. */
    static SearchResult query(ScatterGather.Shards groups, ResourceAccessFilter allowed, SearchRequest request)
            throws IOException, InterruptedException {
        List<SearchResult> results =
                groups.query(EventSearchRpcs.SEARCH, -1L << request.from().shard(), request);
        // The merged matches are complete only up to the shard in which the first group has stopped.
        SearchCursor end = results.stream()
                .map(SearchResult::next)
                .min(Comparator.comparingInt(SearchCursor::shard))
                .orElseThrow();
        NativeByteString room = new NativeByteString();
        List<FoundEvent> events = results.stream()
                .flatMap(result -> result.events().stream())
                .filter(event -> event.shard() <= end.shard()
                        && allowed.contains(room.set(event.room().toArray())))
                .sorted(Comparator.comparingInt(FoundEvent::shard))
                .toList();
        return events.size() > request.limit()
                ? new SearchResult(
                        events.subList(0, request.limit()),
                        events.get(request.limit() - 1).next())
                : new SearchResult(events, end);
    }

    private SearchResult search() {
        HistoryLoad load = null;
        for (int steps = 0, loads = 0; load != null || (steps < STEPS_MAX && loads < LOADS_MAX && !isDone()); steps++) {
            try {
                if (load == null) {
                    step();
                } else {
                    access.historyReader().retryAfterLoad(load, this::step);
                }
                load = null;
            } catch (HistoryMissException e) {
                // The load has a timeout, and the reader limits the consecutive loads of one step.
                load = e.load();
                load.ended().toCompletableFuture().join();
                loads++;
            } finally {
                batch.clear();
            }
        }
        return new SearchResult(found, new SearchCursor(Long.numberOfTrailingZeros(remainingShards), position));
    }

    private boolean isDone() {
        return remainingShards == 0 || found.size() >= request.limit() || bytes >= RESPONSE_BYTES_MAX;
    }

    /** Adds at most one match, so that each has its own cursor. */
    private void step() {
        int shard = Long.numberOfTrailingZeros(remainingShards);
        long next = copyNextMatch(shard);
        position = Math.max(0, next);
        if (next < 0) {
            remainingShards &= remainingShards - 1;
        }
        if (batch.count() > 0) {
            JsonResultEncoder json = new JsonResultEncoder(256);
            json.beginObject();
            writer.writeMembers(json, matchedRoom, batch, 0, Data.NATURAL);
            if (request.depth() > 0) {
                json.name("depth").number(request.depth());
            }
            json.endObject();
            bytes += json.size();
            SearchCursor after = new SearchCursor(next < 0 ? shard + 1 : shard, position);
            found.add(new FoundEvent(
                    shard,
                    after,
                    matchedName,
                    matchedRoom.id(batch.offset(0)),
                    batch.time(0),
                    Bytes.of(json.toArray())));
        }
    }

    private long copyNextMatch(int index) {
        try {
            Shard shard = access.openIfServed(index);
            if (shard == null) {
                throw ShardNotServedException.moving(index);
            }
            ShardStreamStore store = shard.streams();
            batch.begin(store, 1, 0);
            return access.historyReader()
                    .runReadSlice(() -> request.depth() == 0
                            ? store.findByCorrelationId(id.address(), id.length(), position, 1, this::collect)
                            : store.findByCausationId(id.address(), id.length(), position, 1, this::collect));
        } finally {
            access.close();
        }
    }

    private void collect(StreamRoom room, long event) {
        matchedName = Bytes.of(room.name());
        matchedRoom = RoomIdentity.of(room);
        batch.value(event);
    }
}
