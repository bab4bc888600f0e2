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
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes a page of an event's descendants: the events in all rooms that it caused, directly or transitively. The page
 * is written in time slices. Confined to one event loop, or with several shard groups to the
 * scatter-gather job that collects the page.
 *
 * <p>Events in rooms that the client may not read are omitted, together with their descendants.
 *
 * <p>The causation_id of an event is the global id of its cause. The search is depth-first; the cursor encodes the path
 * to the last event.
 */
final class CausationTreeSearch implements SlicedReplyWriter {
    static final int DEPTH_MAX = 64;
    private static final int STEPS_PER_ITERATION = 256;
    private static final int QUERIES_PER_PAGE_MAX = 256;
    private static final int PAGE_BYTES_MAX = 8 * 1024 * 1024;

    private final StreamServiceAdapter adapter;
    private final ResourceAccessFilter allowed;
    private final int limit;
    private final NativeByteString causeId = new NativeByteString();
    private final NativeByteString roomName = new NativeByteString();
    /** The stack of the depth-first search, from the requested event to the one whose children are being searched. */
    private final Deque<Cause> path = new ArrayDeque<>();

    private RoomIdentity matchedRoom = new RoomIdentity("", 0);
    private int count;
    private int bytes;

    /**
     * An event on the search path, with the shard and the position in that shard at which the search for its children
     * continues.
     */
    private static final class Cause {
        final String id;
        int shard;
        long position;

        Cause(String id, int shard, long position) {
            this.id = id;
            this.shard = shard;
            this.position = position;
        }
    }

    /**
     * Starts or continues a search.
     *
     * @param id the global id of the root event
     * @param cursor null or empty for the first page
     * @throws SynapException INVALID_CURSOR
     */
    CausationTreeSearch(
            StreamServiceAdapter adapter, ResourceAccessFilter allowed, String id, @Nullable String cursor, int limit) {
        this.adapter = adapter;
        this.allowed = allowed;
        this.limit = limit;
        if (cursor == null || cursor.isEmpty()) {
            path.addLast(new Cause(id, 0, 0));
        } else {
            restoreCursor(id, cursor);
        }
    }

    private void restoreCursor(String id, String cursor) {
        try {
            String plainCursor = new String(Base64.getUrlDecoder().decode(cursor), StandardCharsets.UTF_8);
            for (String line : plainCursor.split("\n", -1)) {
                String[] parts = line.split(" ", 3);
                path.addLast(new Cause(parts[2], Integer.parseInt(parts[0]), Long.parseLong(parts[1])));
            }
        } catch (IllegalArgumentException | ArrayIndexOutOfBoundsException e) {
            throw new SynapException(ErrorCode.INVALID_CURSOR);
        }
        boolean valid = path.size() <= DEPTH_MAX && path.getFirst().id.equals(id);
        for (Cause ancestor : path) {
            valid &= ancestor.shard >= 0 && ancestor.shard <= HashSlots.SHARDS && ancestor.position >= 0;
        }
        if (!valid) {
            throw new SynapException(ErrorCode.INVALID_CURSOR);
        }
    }

    void respond(CommandCall call) {
        ShardGroupTopology groups = adapter.access().groups();
        if (!groups.servesAll()) {
            call.await(groups.scatterGather().start(RequestEffects.NONE, this::gather), events -> {
                ResultEncoder out = ListPagination.begin(call);
                events.forEach(event -> out.verbatim(event.json().toArray()));
                end(out);
            });
        } else if (!write(ListPagination.begin(call))) {
            call.defer(this);
        }
    }

    /** Collects a page from all shard groups, in the same order and with the same cursor as {@link #write}. */
    private List<FoundEvent> gather(ScatterGather.Shards groups) throws IOException, InterruptedException {
        List<FoundEvent> events = new ArrayList<>();
        for (int queries = 0; queries < QUERIES_PER_PAGE_MAX && !isPageComplete(); ) {
            Cause cause = path.getLast();
            SearchCursor from = new SearchCursor(cause.shard, cause.position);
            if (from.isEnd()) {
                path.removeLast();
                continue;
            }
            SearchResult result =
                    ScatterGatherEventSearch.query(groups, allowed, new SearchRequest(cause.id, path.size(), from, 1));
            queries++;
            cause.shard = result.next().shard();
            cause.position = result.next().position();
            for (FoundEvent child : result.events()) {
                if (!isAncestor(child.id())) {
                    events.add(child);
                    descend(child.id(), child.json().length());
                }
            }
        }
        return events;
    }

    private boolean isPageComplete() {
        return path.isEmpty() || count == limit || bytes >= PAGE_BYTES_MAX;
    }

    /** An event that is its own ancestor is skipped, so that a causation cycle ends. */
    private boolean isAncestor(String id) {
        return path.stream().anyMatch(ancestor -> ancestor.id.equals(id));
    }

    @Override
    public boolean write(ResultEncoder out) {
        for (int step = 0; step < STEPS_PER_ITERATION; step++) {
            if (isPageComplete()) {
                end(out);
                return true;
            }
            try {
                step(out, path.getLast());
            } catch (HistoryMissException e) {
                // The event must be loaded from disk. End this slice if it has made progress, and otherwise let the
                // caller wait.
                return e.endSliceOrThrow(step > 0);
            }
        }
        return false;
    }

    /** Searches for one more child of the event, or pops the event from the path once all shards are searched. */
    private void step(ResultEncoder out, Cause cause) {
        if (cause.shard == HashSlots.SHARDS) {
            path.removeLast();
            return;
        }
        long next = findNextChild(cause);
        if (next < 0) {
            cause.shard++;
            cause.position = 0;
        } else {
            cause.position = next;
        }
        StreamEventCopyBuffer batch = adapter.batch();
        if (batch.count() > 0) {
            String id = matchedRoom.id(batch.offset(0));
            if (!isAncestor(id)) {
                writeChildAndDescend(out, batch, id);
            }
        }
        batch.clear();
    }

    private void writeChildAndDescend(ResultEncoder out, StreamEventCopyBuffer batch, String id) {
        int before = out.size();
        out.beginObject();
        adapter.json().writeMembers(out, matchedRoom, batch, 0, Data.NATURAL);
        out.name("depth").number(path.size()).endObject();
        descend(id, out.size() - before);
    }

    private void descend(String id, int eventBytes) {
        bytes += eventBytes;
        count++;
        if (path.size() < DEPTH_MAX) {
            path.addLast(new Cause(id, 0, 0));
        }
    }

    /**
     * Copies at most one child of the event into the adapter's batch. Returns the next position in the shard, or a
     * negative number at its end.
     */
    private long findNextChild(Cause cause) {
        causeId.set(cause.id);
        try {
            Shard shard = adapter.access().openIfServed(cause.shard);
            if (shard == null) {
                // The first shard has left during this page. A retry searches all groups.
                throw new SynapException(ErrorCode.SHARD_MOVING);
            }
            ShardStreamStore streamStore = shard.streams();
            adapter.batch().begin(streamStore, 1, 0);
            return adapter.access()
                    .historyReader()
                    .runReadSlice(() -> streamStore.findByCausationId(
                            causeId.address(), causeId.length(), cause.position, 1, this::collect));
        } finally {
            adapter.access().close();
        }
    }

    private void collect(StreamRoom room, long event) {
        if (allowed.contains(roomName.set(room.name()))) {
            matchedRoom = RoomIdentity.of(room);
            adapter.batch().value(event);
        }
    }

    private void end(ResultEncoder out) {
        ListPagination.end(out, limit, path.isEmpty() ? null : cursor());
    }

    /** Encodes the path in base64url, with one line {@code shard position id} per event. */
    private String cursor() {
        StringBuilder plainCursor = new StringBuilder();
        for (Iterator<Cause> iterator = path.iterator(); iterator.hasNext(); ) {
            Cause cause = iterator.next();
            plainCursor
                    .append(cause.shard)
                    .append(' ')
                    .append(cause.position)
                    .append(' ')
                    .append(cause.id);
            plainCursor.append(iterator.hasNext() ? "\n" : "");
        }
        return Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString(plainCursor.toString().getBytes(StandardCharsets.UTF_8));
    }
}
