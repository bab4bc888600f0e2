package io.synap.server.data.stream.event;

import io.synap.engine.Shard;
import io.synap.engine.stream.ShardStreamStore;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.ListPagination;
import io.synap.server.core.dispatch.SlicedReplyWriter;
import io.synap.server.core.node.HistoryMissException;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.topology.ScatterGather;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.stream.StreamEventCopyBuffer;
import io.synap.server.data.stream.event.EventJsonWriter.Data;
import io.synap.server.data.stream.event.EventSearchRpcs.FoundEvent;
import io.synap.server.data.stream.event.EventSearchRpcs.SearchCursor;
import io.synap.server.data.stream.event.EventSearchRpcs.SearchRequest;
import io.synap.server.data.stream.event.EventSearchRpcs.SearchResult;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds events by their correlation_id, in one room or in all that the client may read. Confined to one event loop.
 *
 * <p>Each page is sorted by time. Consecutive pages go through the shards, and within a shard through the events in
 * append order. With several shard groups, a scatter-gather job collects the page. While one of them is down, a
 * page ends before a shard of another group, which serves the next page.
 */
public final class CorrelationIdSearch {
    static final int SLICE_EVENTS = 16;
    static final int SLICE_BYTES = SLICE_EVENTS * 16 * 1024;
    private static final int STEPS_PER_ITERATION = 64;
    /** Maximum number of steps for one page, which bounds the search for rare events in a room. */
    private static final int PAGE_STEPS_MAX = 1024;

    private static final int PAGE_BYTES_MAX = 8 * 1024 * 1024;

    private final StreamServiceAdapter adapter;
    private final NativeByteString correlationIdBuffer = new NativeByteString();
    private final NativeByteString roomName = new NativeByteString();
    private final List<RoomIdentity> matchedRooms = new ArrayList<>();
    private final JsonResultEncoder eventJson = new JsonResultEncoder(1024);

    /** A found event as JSON. */
    @SuppressWarnings("ArrayRecordComponent") // Only used within this class.
    private record Match(long time, byte[] json) {}

    public CorrelationIdSearch(StreamServiceAdapter adapter) {
        this.adapter = adapter;
    }

    /** Responds with matching events of the adapter's current room. The caller has already authorized the read. */
    void searchRoom(CommandCall call, String correlation, @Nullable String cursor, int limit) {
        RoomIdentity room = adapter.withRoom(RoomIdentity::of);
        int shard = HashSlots.shardOf(adapter.room.address(), adapter.room.length());
        respond(call, new Page(call.accessFilter(), correlation, cursor, limit, shard, shard, room));
    }

    /** Replies with events of all rooms that the client may read. */
    void searchAllRooms(CommandCall call, String correlation, @Nullable String cursor, int limit) {
        Page page = new Page(call.accessFilter(), correlation, cursor, limit, 0, HashSlots.SHARDS - 1, null);
        ShardGroupTopology groups = adapter.access().groups();
        if (!groups.servesAll() && ScatterGatherEventSearch.isAvailable(groups)) {
            call.await(
                    groups.scatterGather().start(RequestEffects.NONE, page::gather),
                    filled -> filled.end(ListPagination.begin(call)));
        } else {
            respond(call, page);
        }
    }

    private static void respond(CommandCall call, Page page) {
        var _ = ListPagination.begin(call);
        if (!page.write(call.out())) {
            call.defer(page);
        }
    }

    /** A page that is written in slices. */
    private final class Page implements SlicedReplyWriter {
        private final ResourceAccessFilter allowed;
        private final byte[] correlation;
        private final int limit;
        private final int lastShard;

        /** The room to search; null for all rooms. */
        private final @Nullable RoomIdentity onlyRoom;

        private final List<Match> matches = new ArrayList<>();
        private int shard;
        private long position;
        private int steps;
        private long bytes;

        /** Whether this node does not serve the current shard. */
        private boolean shardIsRemote;

        private final int startShard;

        Page(
                ResourceAccessFilter allowed,
                String correlation,
                @Nullable String cursor,
                int limit,
                int firstShard,
                int lastShard,
                @Nullable RoomIdentity onlyRoom) {
            this.allowed = allowed;
            this.correlation = correlation.getBytes(StandardCharsets.UTF_8);
            this.limit = limit;
            this.shard = firstShard;
            this.lastShard = lastShard;
            this.onlyRoom = onlyRoom;
            if (cursor != null && !cursor.isEmpty()) {
                restoreCursor(cursor, firstShard);
            }
            startShard = shard;
        }

        /** Parses a cursor of the form {@code shard.position}. */
        private void restoreCursor(String cursor, int firstShard) {
            int dot = cursor.indexOf('.');
            try {
                shard = Integer.parseInt(cursor, 0, Math.max(0, dot), 10);
                position = Long.parseLong(cursor, dot + 1, cursor.length(), 10);
            } catch (NumberFormatException e) {
                throw new SynapException(ErrorCode.INVALID_CURSOR);
            }
            if (shard < firstShard || shard > lastShard || position < 0) {
                throw new SynapException(ErrorCode.INVALID_CURSOR);
            }
        }

        @Override
        public boolean write(ResultEncoder out) {
            for (int step = 0; step < STEPS_PER_ITERATION; step++) {
                try {
                    step();
                } catch (HistoryMissException e) {
                    // Events must be loaded from disk. End this slice if it has made progress, and otherwise let the
                    // caller wait.
                    return e.endSliceOrThrow(step > 0);
                }
                steps++;
                if (shardIsRemote && shard == startShard) {
                    // The page starts at a shard of another shard group. This throws, so that the request is routed
                    // there.
                    adapter.access().requireShardsServed(1L << shard);
                } else if (shardIsRemote || isFull() || shard > lastShard) {
                    end(out);
                    return true;
                }
            }
            return false;
        }

        /** Fills the page from all shard groups, on the thread of a job. */
        private Page gather(ScatterGather.Shards groups) throws IOException, InterruptedException {
            String id = new String(correlation, StandardCharsets.UTF_8);
            for (; shard <= lastShard && !isFull(); steps += STEPS_PER_ITERATION) {
                SearchRequest request =
                        new SearchRequest(id, 0, new SearchCursor(shard, position), limit - matches.size());
                SearchResult result = ScatterGatherEventSearch.query(groups, allowed, request);
                for (FoundEvent event : result.events()) {
                    matches.add(new Match(event.time(), event.json().toArray()));
                    bytes += event.json().length();
                }
                shard = result.next().shard();
                position = result.next().position();
            }
            return this;
        }

        private boolean isFull() {
            return matches.size() == limit || steps >= PAGE_STEPS_MAX || bytes >= PAGE_BYTES_MAX;
        }

        private void step() {
            long next = search();
            if (shardIsRemote) {
                return;
            }
            StreamEventCopyBuffer batch = adapter.batch();
            for (int i = 0; i < batch.count(); i++) {
                eventJson.clear();
                adapter.json().write(eventJson, matchedRooms.get(i), batch, i, Data.NATURAL);
                matches.add(new Match(batch.time(i), eventJson.toArray()));
                bytes += eventJson.size();
            }
            batch.clear();
            position = Math.max(0, next);
            if (next < 0) {
                shard++;
            }
        }

        /**
         * Copies the next matches of the current shard into the adapter's batch. Returns the next position, or a
         * negative number at the shard's end.
         */
        private long search() {
            correlationIdBuffer.set(correlation);
            int countMax = Math.min(SLICE_EVENTS, limit - matches.size());
            try {
                Shard lockedShard = adapter.access().openIfServed(shard);
                shardIsRemote = lockedShard == null;
                if (lockedShard == null) {
                    return position;
                }
                ShardStreamStore streamStore = lockedShard.streams();
                adapter.batch().begin(streamStore, countMax, SLICE_BYTES);
                matchedRooms.clear();
                return adapter.access()
                        .historyReader()
                        .runReadSlice(() -> streamStore.findByCorrelationId(
                                correlationIdBuffer.address(),
                                correlationIdBuffer.length(),
                                position,
                                countMax,
                                this::collect));
            } finally {
                adapter.access().close();
            }
        }

        private void collect(StreamRoom room, long event) {
            if (onlyRoom == null
                    ? allowed.contains(roomName.set(room.name()))
                    : onlyRoom.equals(RoomIdentity.of(room))) {
                matchedRooms.add(RoomIdentity.of(room));
                adapter.batch().value(event);
            }
        }

        private void end(ResultEncoder out) {
            matches.sort(Comparator.comparingLong(Match::time));
            for (Match match : matches) {
                out.verbatim(match.json());
            }
            ListPagination.end(out, limit, shard > lastShard ? null : shard + "." + position);
        }
    }
}
