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
import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.stream.StreamEventCopyBuffer;
import io.synap.server.data.stream.event.EventJsonWriter.Data;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds events by their correlation_id, in one room or in all that the client may read. Confined to one event loop.
 *
 * <p>The events of a page are in order of time. Consecutive pages go through the shards, and within a shard through the
 * events in the order in which they were appended. A page ends before a shard that another shard group serves; that
 * group answers the next one.
 */
public final class CorrelationIdSearch {
    static final int SLICE_EVENTS = 16;
    static final int SLICE_BYTES = SLICE_EVENTS * 16 * 1024;
    private static final int TURN_STEPS = 64;
    /** Maximum number of steps for one page, which bounds the search for rare events in a room. */
    private static final int PAGE_STEPS_MAX = 1024;

    private static final int PAGE_BYTES_MAX = 8 * 1024 * 1024;

    private final StreamServiceAdapter store;
    private final NativeByteString id = new NativeByteString();
    private final NativeByteString name = new NativeByteString();
    private final List<RoomIdentity> labels = new ArrayList<>();
    private final JsonResultEncoder written = new JsonResultEncoder(1024);

    /** A found event as JSON. */
    @SuppressWarnings("ArrayRecordComponent") // Only used within this class.
    private record Found(long time, byte[] json) {}

    public CorrelationIdSearch(StreamServiceAdapter store) {
        this.store = store;
    }

    /** Replies with events of the store's room. The caller has checked the permission, which a topic or a hook can grant. */
    void inRoom(CommandCall call, String correlation, @Nullable String cursor, int limit) {
        RoomIdentity room = store.with(RoomIdentity::of);
        int shard = HashSlots.shardOf(store.room.address(), store.room.length());
        answer(call, new Page(call.allowed(), correlation, cursor, limit, shard, shard, room));
    }

    /** Replies with events of all rooms that the client may read. */
    void everywhere(CommandCall call, String correlation, @Nullable String cursor, int limit) {
        answer(call, new Page(call.allowed(), correlation, cursor, limit, 0, HashSlots.SHARDS - 1, null));
    }

    private static void answer(CommandCall call, Page page) {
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
        private final @Nullable RoomIdentity only;
        private final List<Found> found = new ArrayList<>();
        private int shard;
        private long place;
        private int steps;
        private long bytes;

        /** Whether the present shard is not served here. */
        private boolean away;

        private final int startShard;

        Page(
                ResourceAccessFilter allowed,
                String correlation,
                @Nullable String cursor,
                int limit,
                int firstShard,
                int lastShard,
                @Nullable RoomIdentity only) {
            this.allowed = allowed;
            this.correlation = correlation.getBytes(StandardCharsets.UTF_8);
            this.limit = limit;
            this.shard = firstShard;
            this.lastShard = lastShard;
            this.only = only;
            if (cursor != null && !cursor.isEmpty()) {
                startAt(cursor, firstShard);
            }
            startShard = shard;
        }

        private void startAt(String cursor, int firstShard) {
            int dot = cursor.indexOf('.');
            try {
                shard = Integer.parseInt(cursor, 0, Math.max(0, dot), 10);
                place = Long.parseLong(cursor, dot + 1, cursor.length(), 10);
            } catch (NumberFormatException wrong) {
                throw new SynapException(ErrorCode.INVALID_CURSOR);
            }
            if (shard < firstShard || shard > lastShard || place < 0) {
                throw new SynapException(ErrorCode.INVALID_CURSOR);
            }
        }

        @Override
        public boolean write(ResultEncoder out) {
            for (int step = 0; step < TURN_STEPS; step++) {
                try {
                    step();
                } catch (HistoryMissException miss) {
                    return miss.endTurn(step > 0);
                }
                steps++;
                if (away && shard == startShard) {
                    store.access().ensureServed(1L << shard);
                } else if (away || isFull() || shard > lastShard) {
                    end(out);
                    return true;
                }
            }
            return false;
        }

        private boolean isFull() {
            return found.size() == limit || steps >= PAGE_STEPS_MAX || bytes >= PAGE_BYTES_MAX;
        }

        private void step() {
            long next = search();
            if (away) {
                return;
            }
            StreamEventCopyBuffer batch = store.batch();
            for (int i = 0; i < batch.count(); i++) {
                written.clear();
                store.json().write(written, labels.get(i), batch, i, Data.NATURAL);
                found.add(new Found(batch.time(i), written.toArray()));
                bytes += written.size();
            }
            batch.clear();
            place = Math.max(0, next);
            if (next < 0) {
                shard++;
            }
        }

        private long search() {
            id.set(correlation);
            int most = Math.min(SLICE_EVENTS, limit - found.size());
            try {
                Shard open = store.access().openIfServed(shard);
                away = open == null;
                if (open == null) {
                    return place;
                }
                ShardStreamStore space = open.streams();
                store.batch().begin(space, most, SLICE_BYTES);
                labels.clear();
                return store.access()
                        .historyReader()
                        .slice(() -> space.correlated(id.address(), id.length(), place, most, this::take));
            } finally {
                store.access().close();
            }
        }

        private void take(StreamRoom room, long event) {
            if (only == null ? allowed.contains(name.set(room.name())) : only.equals(RoomIdentity.of(room))) {
                labels.add(RoomIdentity.of(room));
                store.batch().value(event);
            }
        }

        private void end(ResultEncoder out) {
            found.sort(Comparator.comparingLong(Found::time));
            for (Found each : found) {
                out.verbatim(each.json());
            }
            ListPagination.end(out, limit, shard > lastShard ? null : shard + "." + place);
        }
    }
}
