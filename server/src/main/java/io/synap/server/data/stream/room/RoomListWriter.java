package io.synap.server.data.stream.room;

import io.synap.engine.Shard;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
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
 * Lists rooms in slices: shard by shard, and within a shard by name. A room that exists during the whole listing
 * appears exactly once. A page ends before a shard that another shard group serves; that group serves the next page.
 * Confined to one event loop.
 */
final class RoomListWriter implements SlicedReplyWriter {
    interface RoomWriter {
        void write(ResultEncoder out, RoomStatsSnapshot room);
    }

    interface FooterWriter {
        void write(ResultEncoder out, int count, @Nullable String cursor);
    }

    /** The limit of a list without pages. */
    static final int ALL = Integer.MAX_VALUE;

    private static final int SLICE_ROOMS = 64;
    private static final int ROOMS_PER_ITERATION = 1024;
    /** Maximum number of slices in one event loop iteration, which bounds the work when few rooms match. */
    private static final int SLICES_PER_ITERATION = 128;

    private final ShardAccessor access;
    private final ResourceAccessFilter allowed;
    private final NativeByteString nameBuffer = new NativeByteString();
    private final byte[] prefix;
    private final int limit;
    private final RoomWriter roomWriter;
    private final FooterWriter footer;
    private final List<RoomStatsSnapshot> sliceRooms = new ArrayList<>();
    private int shard;
    private byte @Nullable [] after;
    private int count;
    private final int startShard;
    /** The exclusive end of the shard range. */
    private final int endShard;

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
            RoomWriter roomWriter,
            FooterWriter footer) {
        this.access = access;
        this.allowed = allowed;
        this.prefix = prefix.getBytes(StandardCharsets.UTF_8);
        this.limit = limit;
        this.roomWriter = roomWriter;
        this.footer = footer;
        if (cursor != null && !cursor.isEmpty()) {
            restoreCursor(cursor);
        }
        // If the prefix contains a hash tag, such as {logs}:, all matching names are in one shard, and only that shard
        // is scanned.
        int tag = prefix.indexOf('{');
        boolean hasTag = tag >= 0 && prefix.indexOf('}', tag) > tag + 1;
        endShard = hasTag ? HashSlots.shardOf(this.prefix) + 1 : HashSlots.SHARDS;
        if (hasTag && shard != endShard - 1) {
            shard = endShard - 1;
            after = null;
        }
        startShard = shard;
    }

    private void restoreCursor(String cursor) {
        int dot = cursor.indexOf('.');
        try {
            shard = Integer.parseInt(cursor, 0, Math.max(0, dot), 10);
            after = Base64.getUrlDecoder().decode(cursor.substring(dot + 1));
        } catch (IllegalArgumentException e) {
            throw new SynapException(ErrorCode.INVALID_CURSOR);
        }
        if (shard < 0 || shard >= HashSlots.SHARDS) {
            throw new SynapException(ErrorCode.INVALID_CURSOR);
        }
    }

    @Override
    public boolean write(ResultEncoder out) {
        int before = count;
        for (int step = 0; step < SLICES_PER_ITERATION && count - before < ROOMS_PER_ITERATION; step++) {
            boolean served = readSlice();
            if (!served && (shard == startShard || limit == ALL)) {
                // The page cannot end here, because this is its first shard or the list has no pages. This throws
                // unless the shard has arrived meanwhile.
                access.requireShardsServed(1L << shard);
                continue;
            }
            sliceRooms.forEach(room -> roomWriter.write(out, room));
            count += sliceRooms.size();
            sliceRooms.clear();
            if (!served || count == limit || shard == endShard) {
                footer.write(out, count, shard == endShard ? null : cursor());
                return true;
            }
        }
        return false;
    }

    /** A flushed server has no rooms for its clients, so only an internal prefix selects the audit room. */
    private boolean isListed(byte[] name) {
        nameBuffer.set(name);
        return Bytes.startsWith(name, prefix)
                && allowed.contains(nameBuffer)
                && (!access.isReservedRoom(nameBuffer.address(), nameBuffer.length()) || access.isInternalRoom(prefix));
    }

    private String cursor() {
        byte[] name = after == null ? new byte[0] : after;
        return shard + "." + Base64.getUrlEncoder().withoutPadding().encodeToString(name);
    }

    /**
     * Copies a slice of the current shard's rooms, and advances to the next shard after its last room. Returns false if
     * this node does not serve the shard.
     */
    private boolean readSlice() {
        int visited = 0;
        try {
            Shard lockedShard = access.openIfServed(shard);
            if (lockedShard == null) {
                return false;
            }
            for (StreamRoom room : lockedShard.streams().roomsAfter(after)) {
                if (visited == SLICE_ROOMS || count + sliceRooms.size() == limit) {
                    return true;
                }
                visited++;
                after = room.name();
                if (isListed(room.name())) {
                    sliceRooms.add(RoomStatsSnapshot.of(room, access));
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
