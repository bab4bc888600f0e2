package io.synap.server.data.stream.event;

import io.synap.engine.Shard;
import io.synap.engine.stream.ShardStreamStore;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.dispatch.ListPagination;
import io.synap.server.core.dispatch.SlicedReplyWriter;
import io.synap.server.core.node.HistoryMissException;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.stream.StreamEventCopyBuffer;
import io.synap.server.data.stream.event.EventJsonWriter.Data;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * A page of the events that an event caused, directly or through others, in all rooms. It is written in slices. Confined to one
 * event loop.
 *
 * <p>Events of rooms that the client may not read are left out, with their own effects.
 *
 * <p>The causation_id of an event is the global id of its cause. The search is depth-first; the cursor contains the path to the
 * last event.
 */
final class CausationTreeSearch implements SlicedReplyWriter {
    static final int DEPTH_MAX = 64;
    private static final int TURN_STEPS = 256;
    private static final int PAGE_BYTES_MAX = 8 * 1024 * 1024;

    private final StreamServiceAdapter store;
    private final ResourceAccessFilter allowed;
    private final int limit;
    private final NativeByteString text = new NativeByteString();
    private final NativeByteString name = new NativeByteString();
    /** The path from the requested event to the one whose effects are searched. */
    private final Deque<Cause> path = new ArrayDeque<>();

    private RoomIdentity label = new RoomIdentity("", 0);
    private int count;
    private int bytes;

    /** An event, and the position of the search for its effects. */
    private static final class Cause {
        final String id;
        int shard;
        long place;

        Cause(String id, int shard, long place) {
            this.id = id;
            this.shard = shard;
            this.place = place;
        }
    }

    /**
     * @param id the global id of an event
     * @throws SynapException INVALID_CURSOR
     */
    CausationTreeSearch(
            StreamServiceAdapter store, ResourceAccessFilter allowed, String id, @Nullable String cursor, int limit) {
        this.store = store;
        this.allowed = allowed;
        this.limit = limit;
        if (cursor == null || cursor.isEmpty()) {
            path.addLast(new Cause(id, 0, 0));
        } else {
            startAt(id, cursor);
        }
    }

    private void startAt(String id, String cursor) {
        try {
            String all = new String(Base64.getUrlDecoder().decode(cursor), StandardCharsets.UTF_8);
            for (String line : all.split("\n", -1)) {
                String[] parts = line.split(" ", 3);
                path.addLast(new Cause(parts[2], Integer.parseInt(parts[0]), Long.parseLong(parts[1])));
            }
        } catch (IllegalArgumentException | ArrayIndexOutOfBoundsException wrong) {
            throw new SynapException(ErrorCode.INVALID_CURSOR);
        }
        boolean valid = path.size() <= DEPTH_MAX && path.getFirst().id.equals(id);
        for (Cause each : path) {
            valid &= each.shard >= 0 && each.shard <= HashSlots.SHARDS && each.place >= 0;
        }
        if (!valid) {
            throw new SynapException(ErrorCode.INVALID_CURSOR);
        }
    }

    @Override
    public boolean write(ResultEncoder out) {
        for (int step = 0; step < TURN_STEPS; step++) {
            if (path.isEmpty() || count == limit || bytes >= PAGE_BYTES_MAX) {
                end(out);
                return true;
            }
            try {
                step(out, path.getLast());
            } catch (HistoryMissException miss) {
                return miss.endTurn(step > 0);
            }
        }
        return false;
    }

    private void step(ResultEncoder out, Cause cause) {
        if (cause.shard == HashSlots.SHARDS) {
            path.removeLast();
            return;
        }
        long next = search(cause);
        if (next < 0) {
            cause.shard++;
            cause.place = 0;
        } else {
            cause.place = next;
        }
        StreamEventCopyBuffer batch = store.batch();
        if (batch.count() > 0) {
            String id = label.id(batch.offset(0));
            // Events that cause each other would repeat without end.
            if (path.stream().noneMatch(each -> each.id.equals(id))) {
                write(out, batch, id);
            }
        }
        batch.clear();
    }

    private void write(ResultEncoder out, StreamEventCopyBuffer batch, String id) {
        int before = out.size();
        out.beginObject();
        store.json().members(out, label, batch, 0, Data.NATURAL);
        out.name("depth").number(path.size()).endObject();
        bytes += out.size() - before;
        count++;
        if (path.size() < DEPTH_MAX) {
            path.addLast(new Cause(id, 0, 0));
        }
    }

    private long search(Cause cause) {
        text.set(cause.id);
        try {
            Shard shard = store.access().openIfServed(cause.shard);
            if (shard == null) {
                throw new SynapException(
                        ErrorCode.NOT_SUPPORTED,
                        "the effects of an event cannot be searched while the shards are in several groups of the"
                                + " cluster; search by correlation_id");
            }
            ShardStreamStore space = shard.streams();
            store.batch().begin(space, 1, 0);
            return store.access()
                    .historyReader()
                    .slice(() -> space.caused(text.address(), text.length(), cause.place, 1, this::take));
        } finally {
            store.access().close();
        }
    }

    private void take(StreamRoom room, long event) {
        if (allowed.contains(name.set(room.name()))) {
            label = RoomIdentity.of(room);
            store.batch().value(event);
        }
    }

    private void end(ResultEncoder out) {
        ListPagination.end(out, limit, path.isEmpty() ? null : cursor());
    }

    private String cursor() {
        StringBuilder all = new StringBuilder();
        for (Iterator<Cause> each = path.iterator(); each.hasNext(); ) {
            Cause cause = each.next();
            all.append(cause.shard).append(' ').append(cause.place).append(' ').append(cause.id);
            all.append(each.hasNext() ? "\n" : "");
        }
        return Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString(all.toString().getBytes(StandardCharsets.UTF_8));
    }
}
