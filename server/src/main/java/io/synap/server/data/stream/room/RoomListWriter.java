package io.synap.server.data.stream.room;

import io.synap.engine.Shard;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.dispatch.SlicedReplyWriter;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.stream.event.RoomStatsSnapshot;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists rooms in slices: shard by shard, and within a shard by name. A room that exists during the whole listing is
 * contained exactly once. A page ends before a shard that another shard group serves; that group answers the next one.
 * Confined to one event loop.
 */
final class RoomListWriter implements SlicedReplyWriter {
    interface Item {
        void write(ResultEncoder out, RoomStatsSnapshot room);
    }

    interface Ending {
        void write(ResultEncoder out, int count, @Nullable String cursor);
    }

    /** The limit of a list without pages. */
    static final int ALL = Integer.MAX_VALUE;

    private static final int SLICE_ROOMS = 64;
    private static final int TURN_ROOMS = 1024;
    /** Maximum number of slices per turn, which bounds a turn over empty shards. */
    private static final int TURN_STEPS = 128;

    private final ShardAccessor access;
    private final ResourceAccessFilter allowed;
    private final NativeByteString text = new NativeByteString();
    private final byte[] prefix;
    private final int limit;
    private final Item item;
    private final Ending ending;
    private final List<RoomStatsSnapshot> found = new ArrayList<>();
    private int shard;
    private byte @Nullable [] after;
    private int count;
    private final int first;
    /** The shard after the last one. */
    private final int end;

    /**
     * @param cursor the end of the previous page; null for the first page
     * @throws SynapException INVALID_CURSOR
     */
    RoomListWriter(
            ShardAccessor access,
            ResourceAccessFilter allowed,
            String prefix,
            @Nullable String cursor,
            int limit,
            Item item,
            Ending ending) {
        this.access = access;
        this.allowed = allowed;
        this.prefix = prefix.getBytes(StandardCharsets.UTF_8);
        this.limit = limit;
        this.item = item;
        this.ending = ending;
        if (cursor != null && !cursor.isEmpty()) {
            startAt(cursor);
        }
        // All names with a prefix such as {logs}: are in one shard, so no other shard group is needed.
        int tag = prefix.indexOf('{');
        boolean hasTag = tag >= 0 && prefix.indexOf('}', tag) > tag + 1;
        end = hasTag ? HashSlots.shardOf(this.prefix) + 1 : HashSlots.SHARDS;
        if (hasTag && shard != end - 1) {
            shard = end - 1;
            after = null;
        }
        first = shard;
    }

    private void startAt(String cursor) {
        int dot = cursor.indexOf('.');
        try {
            shard = Integer.parseInt(cursor, 0, Math.max(0, dot), 10);
            after = Base64.getUrlDecoder().decode(cursor.substring(dot + 1));
        } catch (IllegalArgumentException wrong) {
            throw new SynapException(ErrorCode.INVALID_CURSOR);
        }
        if (shard < 0 || shard >= HashSlots.SHARDS) {
            throw new SynapException(ErrorCode.INVALID_CURSOR);
        }
    }

    @Override
    public boolean write(ResultEncoder out) {
        int before = count;
        for (int step = 0; step < TURN_STEPS && count - before < TURN_ROOMS; step++) {
            boolean served = slice();
            if (!served && (shard == first || limit == ALL)) {
                access.ensureServed(1L << shard);
                continue;
            }
            found.forEach(room -> item.write(out, room));
            count += found.size();
            found.clear();
            if (!served || count == limit || shard == end) {
                ending.write(out, count, shard == end ? null : cursor());
                return true;
            }
        }
        return false;
    }

    private String cursor() {
        byte[] name = after == null ? new byte[0] : after;
        return shard + "." + Base64.getUrlEncoder().withoutPadding().encodeToString(name);
    }

    /** Copies some rooms of the current shard; moves on to the next shard after the last room. False if it is not served here. */
    private boolean slice() {
        int visited = 0;
        try {
            Shard open = access.openIfServed(shard);
            if (open == null) {
                return false;
            }
            for (StreamRoom room : open.streams().after(after)) {
                if (visited == SLICE_ROOMS || count + found.size() == limit) {
                    return true;
                }
                visited++;
                after = room.name();
                if (Bytes.startsWith(room.name(), prefix) && allowed.contains(text.set(room.name()))) {
                    found.add(RoomStatsSnapshot.of(room, access));
                }
            }
        } finally {
            access.close();
        }
        shard++;
        after = null;
        return true;
    }
}
