package io.synap.server.data.stream.event;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.memory.LargeValueHandle;
import io.synap.engine.stream.ShardStreamStore;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.server.core.node.HistoryReader;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.stream.StreamLimits;
import io.synap.server.data.stream.StreamService;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.util.Objects;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the events of rooms (streams) while their shard is locked, and writes them into RESP replies. A {@code long
 * event} is the off-heap address of a stored event. Confined to one event loop.
 */
public final class RespStreamReader {
    /** Maximum number of events that are read while a shard stays locked. */
    private static final int SINGLE_READ_EVENTS_MAX = 256;

    private static final long SINGLE_READ_BYTES_MAX = 64 * 1024;

    private final StreamLimits limits;
    private final ShardAccessor access;

    /** Used only to create rooms. */
    private final StreamService streamService;

    private final RespStreamEntryWriter entryWriter = new RespStreamEntryWriter();
    private final NativeByteString name = new NativeByteString();
    private final LongFunction<LargeValueHandle> retain = this::retain;
    private final OperationResultSink writeSink = this::write;
    private final OperationResultSink countSink = this::countEvent;

    /** The stream store of the shard that was opened last. */
    private @Nullable ShardStreamStore streamStore;

    /** The reply into which {@link #writeSink} writes. */
    private @Nullable RespReplyEncoder target;

    private int counted;

    public RespStreamReader(ShardAccessor access, StreamLimits limits) {
        this.limits = limits;
        this.access = access;
        this.streamService = new StreamService(access, 0);
    }

    public ShardAccessor access() {
        return access;
    }

    public RespStreamEntryWriter entryWriter() {
        return entryWriter;
    }

    /**
     * Locks a room's shard and returns the room, or null when it is missing. The caller must call {@link #close}.
     *
     * @throws SynapException WRONG_TYPE if the name belongs to a key and not to a room; the shard is then unlocked
     */
    @Nullable
    public StreamRoom open(NativeRange room) {
        StreamRoom found = openWithoutTypeCheck(room);
        if (found == null && access.rooms().hasVisibleKey(access.lockedShard(), room.address(), room.length())) {
            close();
            throw new SynapException(ErrorCode.WRONG_TYPE);
        }
        return found;
    }

    private @Nullable StreamRoom openWithoutTypeCheck(NativeRange room) {
        ShardStreamStore opened = access.open(room.address(), room.length()).streams();
        streamStore = opened;
        return opened.find(room.address(), room.length(), access.now());
    }

    /** Like {@link #open(NativeRange)}, but also publishes a key-miss notification when the room is missing. */
    @Nullable
    public StreamRoom openToRead(NativeRange room) {
        StreamRoom found = open(room);
        if (found == null) {
            access.notifyKeyMiss(room.address(), room.length());
        }
        return found;
    }

    /** Performs only the type check and the key-miss notification of {@link #openToRead(NativeRange)}. */
    public void checkReadable(NativeRange room) {
        var _ = openToRead(room);
        close();
    }

    /** Like {@link #open(NativeRange)}, but without the type check. For a blocked or sliced command that continues. */
    @Nullable
    public StreamRoom open(byte[] room) {
        return openWithoutTypeCheck(name.set(room));
    }

    /** Like {@link #checkReadable(NativeRange)}, for a name in a byte array. */
    void checkReadable(byte[] room) {
        checkReadable(name.set(room));
    }

    public void close() {
        access.close();
    }

    /**
     * Executes a write that may create a room, after checking the room limit and applying the namespace defaults. A
     * transaction keeps a key from taking the name meanwhile.
     *
     * @param room the index of the argument with the room's name
     * @throws SynapException WRONG_TYPE; LIMIT_REACHED if there are too many rooms
     */
    public OperationOutcome writeCreatingRoom(RespCommandContext call, int room, Supplier<OperationOutcome> write) {
        access.begin(1L << HashSlots.shardOf(call.checkedKeyAddress(room), call.length(room)));
        try {
            if (exists(call.checkedName(room))) {
                return write.get();
            }
            limits.checkCanCreateRoom(call.loop().node().engine());
            Settings defaults = access.defaultRoomSettings(call.checkedName(room));
            if (defaults != null) {
                var _ = streamService.configure(call.checkedName(room), Mode.CREATE, defaults);
            }
            return write.get();
        } finally {
            access.commit();
        }
    }

    /**
     * Returns whether the room exists.
     *
     * @throws SynapException WRONG_TYPE if the name belongs to a key and not to a room
     */
    public boolean exists(NativeRange room) {
        boolean found = open(room) != null;
        close();
        return found;
    }

    /**
     * Counts the events between two offsets, inclusive, up to {@code countMax}. Counting may stop early, but only at a
     * number for which {@link #fitsSingleRead} is false.
     */
    long count(StreamRoom room, long first, long last, long countMax) {
        // Without gaps from deleted events, the count follows from the offsets. Otherwise the events are visited
        // without their fields.
        boolean contiguous = room.length() == room.nextOffset() - room.firstOffset();
        if (contiguous) {
            return Math.min(countMax, last - first + 1);
        }
        counted = 0;
        var _ = room.readOutlines(
                first, last, (int) Math.min(countMax, SINGLE_READ_EVENTS_MAX + 1), Long.MAX_VALUE, countSink);
        return counted;
    }

    /** Counts the events between two offsets, inclusive, that can be written while the shard stays locked. */
    public int countForSingleRead(StreamRoom room, long first, long last, long countMax) {
        counted = 0;
        var _ = room.readOutlines(
                first, last, (int) Math.min(countMax, SINGLE_READ_EVENTS_MAX), SINGLE_READ_BYTES_MAX, countSink);
        return counted;
    }

    /**
     * Whether this number of events, at the room's average event size, is small enough to write in one acquisition of
     * the shard's lock.
     */
    static boolean fitsSingleRead(StreamRoom room, long events) {
        return events <= SINGLE_READ_EVENTS_MAX
                && (events == 0 || room.bytes() / room.length() * events <= SINGLE_READ_BYTES_MAX);
    }

    /**
     * Writes up to {@code countMax} events between two inclusive offsets into a reply, including events on disk; see
     * {@link HistoryReader#readAll}.
     */
    public void readAll(RespReplyEncoder reply, StreamRoom room, boolean reverse, long from, long to, int countMax) {
        target = reply;
        access.historyReader().readAll(room, reverse, from, to, countMax, writeSink);
    }

    /**
     * Writes one slice of the events between two inclusive offsets into a reply; see {@link HistoryReader#readSlice}.
     *
     * @return the offset at which to continue; -1 at the end
     */
    long readSlice(
            RespReplyEncoder reply, StreamRoom room, boolean reverse, long from, long to, int countMax, long bytesMax) {
        target = reply;
        return access.historyReader().readSlice(room, reverse, from, to, countMax, bytesMax, writeSink);
    }

    /** Resets {@link #counted}. */
    void resetCount() {
        counted = 0;
    }

    /** The events written since {@link #resetCount}. */
    int counted() {
        return counted;
    }

    /** Begins the reply of XREAD and XREADGROUP. */
    public static void beginRooms(RespReplyEncoder reply, int rooms) {
        if (reply.isResp3()) {
            reply.map(rooms);
        } else {
            reply.array(rooms);
        }
    }

    /** Begins one room's element in the reply of XREAD or XREADGROUP; the caller adds the name and the events. */
    public static void beginRoom(RespReplyEncoder reply) {
        if (!reply.isResp3()) {
            reply.array(2);
        }
    }

    /** Writes one event of the open room into a reply. */
    public void write(RespReplyEncoder reply, long event) {
        target = reply;
        write(event);
    }

    private void countEvent(long event) {
        counted++;
    }

    private void write(long event) {
        RespReplyEncoder reply = target;
        if (reply != null) {
            entryWriter.writeEvent(reply, event, retain);
            counted++;
        }
    }

    private LargeValueHandle retain(long event) {
        return Objects.requireNonNull(streamStore).retainLarge(event);
    }
}
