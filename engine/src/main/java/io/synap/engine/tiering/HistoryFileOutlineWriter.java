package io.synap.engine.tiering;

import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.Varint;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.HistoryFileId;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;

/**
 * Builds the outline of one {@link SealedHistoryFile}: the delta-encoded offsets, ids, times and sizes of its events,
 * which stay in memory when the fields move to disk. {@link HistoryFileOutlineReader} describes the format. Confined to
 * its owner.
 */
public final class HistoryFileOutlineWriter {
    /** A control byte and up to six varints. */
    private static final int EVENT_BYTES_MAX = 1 + 6 * Varint.BYTES_MAX;

    private record Chunk(long baseOffset, int position, int count, long bytes) {}

    private final NativeBuffer buffer = NativeBuffer.uncounted(0);
    private final List<Chunk> chunks = new ArrayList<>();
    private final LongStream.Builder causes = LongStream.builder();
    private int used;
    private int events;
    private int contentLength;
    private long firstAppendPosition;

    // The previous event, which is the base of the deltas.
    private long offset;
    private long millis;
    private long number;

    /** The previous event's append time minus the milliseconds of its id. */
    private long skew;

    private long lastAppendPosition;
    private int length;

    /**
     * Starts a chunk with this many events.
     *
     * @param bytes their size, as retention counts it
     */
    public void addChunk(long baseOffset, long firstMillis, int count, long bytes) {
        chunks.add(new Chunk(baseOffset, used, count, bytes));
        long start = buffer.ensureCapacity(used + (count + 1L) * EVENT_BYTES_MAX, used);
        offset = baseOffset - 1;
        millis = firstMillis;
        number = -1;
        skew = 0;
        length = 0;
        long at = Varint.put(start + used, count);
        at = Varint.put(at, contentLength);
        at = Varint.put(at, millis);
        used = (int) (Varint.put(at, lastAppendPosition) - start);
    }

    /**
     * Adds an event to the current chunk.
     *
     * @param appendPosition the event's position among the shard's appends; used only with
     *     {@link HistoryFileOutlineReader#CAUSAL}
     */
    public void addEvent(
            int flags,
            long eventOffset,
            long idMillis,
            long idNumber,
            long time,
            long appendPosition,
            int fieldsLength) {
        int control = flags & HistoryFileOutlineReader.FLAGS;
        long target = buffer.address() + used;
        long at = Varint.putSigned(target + 1, fieldsLength - length);
        if (eventOffset != offset + 1) {
            control |= HistoryFileOutlineReader.GAP;
            at = Varint.put(at, eventOffset - offset - 1);
        }
        if (idMillis != millis) {
            control |= HistoryFileOutlineReader.MILLIS;
            at = Varint.put(at, idMillis - millis);
            number = -1;
        }
        if (idNumber != number + 1) {
            control |= HistoryFileOutlineReader.NUMBER;
            at = Varint.putSigned(at, idNumber - number - 1);
        }
        if (time - idMillis != skew) {
            control |= HistoryFileOutlineReader.SKEW;
            at = Varint.putSigned(at, time - idMillis - skew);
        }
        if ((flags & HistoryFileOutlineReader.CAUSAL) != 0) {
            at = Varint.putSigned(at, appendPosition - lastAppendPosition);
            lastAppendPosition = appendPosition;
            firstAppendPosition = firstAppendPosition == 0 ? lastAppendPosition : firstAppendPosition;
        }
        RawMemory.putByte(target, (byte) control);
        used += (int) (at - target);
        offset = eventOffset;
        millis = idMillis;
        number = idNumber;
        skew = time - idMillis;
        length = fieldsLength;
        contentLength += fieldsLength;
        events++;
    }

    /**
     * Indexes the last event under the hash of its correlation or causation id, see {@link SealedHistoryFile#causeKey}.
     */
    public void addCause(long key) {
        causes.add(key | (events - 1));
    }

    /** Creates the outline, after the last event was added. */
    public SealedHistoryFile finish(HistoryFileOwner room, HistoryFileId id, LargeValueAllocator largeValues) {
        long[] table = causes.build().sorted().toArray();
        var layout = new SealedHistoryFile.Layout(
                chunks.size(), events, table.length, chunks.getFirst().baseOffset(), offset);
        long outline = largeValues.create(layout.eventsAt() + used);
        LargeValueAllocator.zero(outline, 0, layout.causesAt());
        LargeValueAllocator.write(outline, layout.eventsAt(), used, buffer.address());
        buffer.releaseIfLargerThan(0);
        SealedHistoryFile file = new SealedHistoryFile(room, id, contentLength, layout, outline);
        for (Chunk chunk : chunks) {
            file.putDirectoryEntry(file.chunkCount++, chunk.baseOffset(), chunk.position(), file.count, chunk.count());
            file.count += chunk.count();
            file.bytes += chunk.bytes();
        }
        for (int i = 0; i < table.length; i++) {
            RawMemory.putLong(file.causeAddress(i), table[i]);
        }
        file.firstAppendPosition = firstAppendPosition;
        file.lastAppendPosition = lastAppendPosition;
        return file;
    }
}
