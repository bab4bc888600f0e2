package io.synap.server.data.stream;

import io.synap.engine.family.OperationResultSink;
import io.synap.engine.memory.LargeValueHandle;
import io.synap.engine.stream.ShardStreamStore;
import io.synap.engine.stream.StoredStreamEvent;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.server.core.node.ShardAccessor;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Copies of events, so that a reply can be written after the shard is unlocked. Confined to one event loop, which reuses it.
 *
 * <p>Adding an event cannot fail, because {@link #begin} reserves the memory: an operation may add events while it is
 * changing the room's state.
 */
public final class StreamEventCopyBuffer implements OperationResultSink {
    /**
     * Maximum size of an event's fields that are copied while the shard is locked. For a larger event, the buffer holds
     * a reference instead.
     */
    private static final int COPIED_BYTES_MAX = 16 * 1024;

    /** The capacity that each native buffer may keep after {@link #clear}. */
    private static final int RETAINED_BYTES_MAX = 2 * 1024 * 1024;

    private final ShardAccessor access;
    private final NativeBuffer copies = new NativeBuffer(4 * 1024);
    private final NativeBuffer largeBuffer = new NativeBuffer(64);

    /** This and the following parallel arrays have one element per event. */
    private long[] offsets = new long[64];

    private long[] idMillis = new long[64];
    private long[] idSequences = new long[64];
    private long[] times = new long[64];
    private int[] fieldPositions = new int[64];
    private int[] lengths = new int[64];
    private int[] fieldCounts = new int[64];
    private @Nullable LargeValueHandle[] largeHandles = new LargeValueHandle[64];
    private @Nullable ShardStreamStore streamStore;
    private int count;
    private int usedBytes;

    /**
     * Creates an empty buffer.
     *
     * @param access converts the times of events to wall clock time
     */
    public StreamEventCopyBuffer(ShardAccessor access) {
        this.access = access;
    }

    /**
     * Clears the buffer and reserves memory.
     *
     * @param store the stream store of the room's shard
     * @param eventsMax maximum number of events
     * @param bytesMax size after which no more events are added
     */
    public void begin(ShardStreamStore store, int eventsMax, long bytesMax) {
        clear();
        streamStore = store;
        // Reserve extra space, because the last event that is added can exceed bytesMax.
        copies.ensureCapacity(Math.addExact(bytesMax, COPIED_BYTES_MAX), 0);
        reserve(eventsMax);
    }

    private void reserve(int eventsMax) {
        if (eventsMax > offsets.length) {
            offsets = new long[eventsMax];
            idMillis = new long[eventsMax];
            idSequences = new long[eventsMax];
            times = new long[eventsMax];
            fieldPositions = new int[eventsMax];
            lengths = new int[eventsMax];
            fieldCounts = new int[eventsMax];
            largeHandles = new LargeValueHandle[eventsMax];
        }
    }

    /** Adds the event at this off-heap address; called while the shard is locked. */
    @Override
    public void value(long event) {
        int length = StoredStreamEvent.fieldsLength(event);
        offsets[count] = StoredStreamEvent.offset(event);
        idMillis[count] = StoredStreamEvent.idMillis(event);
        idSequences[count] = StoredStreamEvent.idNumber(event);
        times[count] = access.toWall(StoredStreamEvent.appendTimeMillis(event));
        fieldCounts[count] = StoredStreamEvent.fieldCount(event);
        lengths[count] = length;
        fieldPositions[count] = usedBytes;
        ShardStreamStore store = streamStore;
        if (StoredStreamEvent.isLarge(event) && store != null) {
            largeHandles[count] = store.retainLarge(event);
        } else {
            StoredStreamEvent.copyFields(event, copies.address() + usedBytes);
            usedBytes += length;
        }
        count++;
    }

    /** Writes the events for {@link #readFrom} in another shard group. */
    public void writeTo(DataOutput out) throws IOException {
        out.writeInt(count);
        for (int i = 0; i < count; i++) {
            out.writeLong(offsets[i]);
            out.writeLong(idMillis[i]);
            out.writeLong(idSequences[i]);
            out.writeLong(times[i]);
            out.writeInt(fieldCounts[i]);
            out.writeInt(lengths[i]);
            out.write(RawMemory.toArray(fields(i), lengths[i]));
        }
    }

    /** Replaces the contents with the events that {@link #writeTo} has serialized. */
    public void readFrom(DataInputStream in) throws IOException {
        clear();
        int events = in.readInt();
        reserve(events);
        while (count < events) {
            offsets[count] = in.readLong();
            idMillis[count] = in.readLong();
            idSequences[count] = in.readLong();
            times[count] = in.readLong();
            fieldCounts[count] = in.readInt();
            byte[] fields = in.readNBytes(in.readInt());
            RawMemory.copy(
                    fields,
                    0,
                    copies.ensureCapacity((long) usedBytes + fields.length, usedBytes) + usedBytes,
                    fields.length);
            lengths[count] = fields.length;
            fieldPositions[count] = usedBytes;
            usedBytes += fields.length;
            count++;
        }
    }

    public int count() {
        return count;
    }

    public long offset(int index) {
        return offsets[index];
    }

    /** Returns the millisecond part of the event's stream ID. */
    public long millis(int index) {
        return idMillis[index];
    }

    public long sequence(int index) {
        return idSequences[index];
    }

    /** When the event was appended, milliseconds since 1970. */
    public long time(int index) {
        return times[index];
    }

    public int fieldCount(int index) {
        return fieldCounts[index];
    }

    /** The address of the event's contiguous fields, valid until the next call. */
    public long fields(int index) {
        LargeValueHandle handle = largeHandles[index];
        if (handle == null) {
            return copies.address() + fieldPositions[index];
        }
        long target = largeBuffer.ensureCapacity(lengths[index], 0);
        handle.copy(0, lengths[index], target);
        return target;
    }

    public int fieldsLength(int index) {
        return lengths[index];
    }

    public void clear() {
        for (int i = 0; i < count; i++) {
            LargeValueHandle handle = largeHandles[i];
            if (handle != null) {
                handle.close();
            }
        }
        Arrays.fill(largeHandles, 0, count, null);
        count = 0;
        usedBytes = 0;
        copies.releaseIfLargerThan(RETAINED_BYTES_MAX);
        largeBuffer.releaseIfLargerThan(RETAINED_BYTES_MAX);
    }
}
