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
import io.synap.protocol.operation.StreamOperation.Mode;
import io.synap.protocol.operation.StreamOperation.Settings;
import io.synap.server.core.node.HistoryReader;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.TransactionDryRun;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.stream.StreamLimits;
import io.synap.server.data.stream.StreamService;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.util.Objects;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reads events of rooms while their shard is locked and writes them into replies. Confined to one event loop. */
public final class RespStreamReader {
    /** Maximum number of events that are read while a shard stays locked. */
    private static final int AT_ONCE_EVENTS_MAX = 256;

    private static final long AT_ONCE_BYTES_MAX = 64 * 1024;

    private final StreamLimits limits;
    private final ShardAccessor access;

    /** Only creates rooms. */
    private final StreamService rooms;

    private final RespStreamEntryWriter events = new RespStreamEntryWriter();
    private final NativeByteString name = new NativeByteString();
    private final LongFunction<LargeValueHandle> retain = this::retain;
    private final OperationResultSink write = this::write;
    private final OperationResultSink count = this::count;
    private @Nullable ShardStreamStore space;
    private @Nullable RespReplyEncoder target;
    private int counted;

    public RespStreamReader(ShardAccessor access, StreamLimits limits) {
        this.limits = limits;
        this.access = access;
        this.rooms = new StreamService(access, 0);
    }

    public ShardAccessor access() {
        return access;
    }

    public RespStreamEntryWriter events() {
        return events;
    }

    /**
     * Locks a room's shard and returns the room, or null when it is missing. The caller must call {@link #close}.
     *
     * @throws SynapException WRONG_TYPE if only a key has the name; then no shard is open
     */
    @Nullable
    public StreamRoom open(NativeRange room) {
        StreamRoom found = openAny(room);
        if (found == null && access.rooms().isOtherKey(access.openShard(), room.address(), room.length())) {
            close();
            throw new SynapException(ErrorCode.WRONG_TYPE);
        }
        return found;
    }

    private @Nullable StreamRoom openAny(NativeRange room) {
        ShardStreamStore opened = access.open(room.address(), room.length()).streams();
        space = opened;
        return opened.find(room.address(), room.length(), access.now());
    }

    /** As {@link #open(NativeRange)}, and publishes a keyspace notification when the room is missing. */
    @Nullable
    public StreamRoom openToRead(NativeRange room) {
        StreamRoom found = open(room);
        if (found == null) {
            access.missed(room.address(), room.length());
        }
        return found;
    }

    /** As {@link #openToRead(NativeRange)}, for a command that only needs the error or the notification. */
    public void look(NativeRange room) {
        var _ = openToRead(room);
        close();
    }

    /** As {@link #open(NativeRange)}, for a command that has started. A key with the name is no error. */
    @Nullable
    public StreamRoom open(byte[] room) {
        return openAny(name.set(room));
    }

    /** As {@link #openToRead(NativeRange)}. */
    @Nullable
    StreamRoom openToRead(byte[] room) {
        return openToRead(name.set(room));
    }

    public void close() {
        access.close();
    }

    /**
     * Executes a write that creates the room of an argument if it is missing. No key can get the name meanwhile.
     *
     * @throws SynapException WRONG_TYPE; LIMIT_REACHED if there are too many rooms
     */
    public OperationOutcome creating(RespCommandContext call, int room, Supplier<OperationOutcome> write) {
        access.begin(1L << HashSlots.shardOf(call.key(room), call.length(room)));
        try {
            if (exists(call.nameAt(room))) {
                return write.get();
            }
            TransactionDryRun dryRun = access.transaction().dryRun();
            int added = dryRun == null ? 1 : dryRun.createsRoom(call.nameAt(room));
            limits.ensureRooms(
                    call.loop().node().engine(), added - access.transaction().overshoot());
            Settings defaults = access.defaultsOf(call.nameAt(room));
            if (defaults != null) {
                var _ = rooms.configure(call.nameAt(room), Mode.CREATE, defaults);
            }
            return write.get();
        } finally {
            access.commit();
        }
    }

    /** @throws SynapException WRONG_TYPE if only a key has the name */
    public boolean exists(NativeRange room) {
        boolean found = open(room) != null;
        close();
        return found;
    }

    /**
     * Counts the events between two offsets, inclusive, up to {@code most}. When there are too many for one read, the result
     * may be too small, but {@link #isFew} is false for it.
     */
    long count(StreamRoom from, long first, long last, long most) {
        boolean whole = from.length() == from.nextOffset() - from.firstOffset();
        if (whole) {
            return Math.min(most, last - first + 1);
        }
        counted = 0;
        var _ = from.readOutlines(first, last, (int) Math.min(most, AT_ONCE_EVENTS_MAX + 1), Long.MAX_VALUE, count);
        return counted;
    }

    /** Counts the events between two offsets, inclusive, that can be written while the shard stays locked. */
    public int countFew(StreamRoom from, long first, long last, long most) {
        counted = 0;
        var _ = from.readOutlines(first, last, (int) Math.min(most, AT_ONCE_EVENTS_MAX), AT_ONCE_BYTES_MAX, count);
        return counted;
    }

    /** Whether this number of events can be written while the shard stays locked. */
    static boolean isFew(StreamRoom from, long events) {
        return events <= AT_ONCE_EVENTS_MAX
                && (events == 0 || from.bytes() / from.length() * events <= AT_ONCE_BYTES_MAX);
    }

    /** Writes events into a reply; see {@link HistoryReader#readAll}. */
    public void readAll(RespReplyEncoder into, StreamRoom room, boolean back, long from, long to, int most) {
        target = into;
        access.historyReader().readAll(room, back, from, to, most, write);
    }

    /** Writes events into a reply; see {@link HistoryReader#readSlice}. */
    long readSlice(RespReplyEncoder into, StreamRoom room, boolean back, long from, long to, int most, long bytesMost) {
        target = into;
        return access.historyReader().readSlice(room, back, from, to, most, bytesMost, write);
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

    /** Begins a room within that reply; the caller adds the name and the events. */
    public static void beginRoom(RespReplyEncoder reply) {
        if (!reply.isResp3()) {
            reply.array(2);
        }
    }

    /** Writes one event of the open room into a reply. */
    public void write(RespReplyEncoder into, long event) {
        target = into;
        write(event);
    }

    private void count(long event) {
        counted++;
    }

    private void write(long event) {
        RespReplyEncoder into = target;
        if (into != null) {
            events.event(into, event, retain);
            counted++;
        }
    }

    private LargeValueHandle retain(long event) {
        return Objects.requireNonNull(space).retainLarge(event);
    }
}
