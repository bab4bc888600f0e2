package io.synap.engine.tiering;

import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.Varint;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.RunId;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;

/** Builds one {@link SealedRun}, in the format of {@link RunOutlineReader}. Confined to its owner. */
public final class RunOutlineWriter {
    private static final int EVENT_BYTES_MAX = 1 + 6 * Varint.BYTES_MAX;

    private record Chunk(long baseOffset, int position, int count, long bytes) {}

    private final NativeBuffer buffer = NativeBuffer.uncounted(0);
    private final List<Chunk> chunks = new ArrayList<>();
    private final LongStream.Builder causes = LongStream.builder();
    private int used;
    private int events;
    private int contentLength;
    private long firstPlace;

    // The last event.
    private long offset;
    private long millis;
    private long number;
    private long skew;
    private long place;
    private int length;

    /**
     * Starts a chunk with this many events.
     *
     * @param bytes their size, as retention counts it
     */
    public void addChunk(long baseOffset, long firstMillis, int count, long bytes) {
        chunks.add(new Chunk(baseOffset, used, count, bytes));
        long start = buffer.ensure(used + (count + 1L) * EVENT_BYTES_MAX, used);
        offset = baseOffset - 1;
        millis = firstMillis;
        number = -1;
        skew = 0;
        length = 0;
        long at = Varint.put(start + used, count);
        at = Varint.put(at, contentLength);
        at = Varint.put(at, millis);
        used = (int) (Varint.put(at, place) - start);
    }

    /** @param itsPlace its position among the shard's appends; only with {@link RunOutlineReader#CAUSAL} */
    public void addEvent(
            int flags, long itsOffset, long idMillis, long idNumber, long time, long itsPlace, int fieldsLength) {
        int control = flags & RunOutlineReader.FLAGS;
        long target = buffer.address() + used;
        long at = Varint.putSigned(target + 1, fieldsLength - length);
        if (itsOffset != offset + 1) {
            control |= RunOutlineReader.GAP;
            at = Varint.put(at, itsOffset - offset - 1);
        }
        if (idMillis != millis) {
            control |= RunOutlineReader.MILLIS;
            at = Varint.put(at, idMillis - millis);
            number = -1;
        }
        if (idNumber != number + 1) {
            control |= RunOutlineReader.NUMBER;
            at = Varint.putSigned(at, idNumber - number - 1);
        }
        if (time - idMillis != skew) {
            control |= RunOutlineReader.SKEW;
            at = Varint.putSigned(at, time - idMillis - skew);
        }
        if ((flags & RunOutlineReader.CAUSAL) != 0) {
            at = Varint.putSigned(at, itsPlace - place);
            place = itsPlace;
            firstPlace = firstPlace == 0 ? place : firstPlace;
        }
        RawMemory.putByte(target, (byte) control);
        used += (int) (at - target);
        offset = itsOffset;
        millis = idMillis;
        number = idNumber;
        skew = time - idMillis;
        length = fieldsLength;
        contentLength += fieldsLength;
        events++;
    }

    /** Adds a {@link SealedRun#causeKey} of the last event. */
    public void addCause(long key) {
        causes.add(key | (events - 1));
    }

    /** Creates the run, after its last event. */
    public SealedRun finish(RunOwner room, RunId id, LargeValueAllocator larges) {
        long[] table = causes.build().sorted().toArray();
        var layout = new SealedRun.Layout(
                chunks.size(), events, table.length, chunks.getFirst().baseOffset(), offset);
        long outline = larges.create(layout.eventsAt() + used);
        LargeValueAllocator.zero(outline, 0, layout.causesAt());
        LargeValueAllocator.write(outline, layout.eventsAt(), used, buffer.address());
        buffer.shrinkTo(0);
        SealedRun run = new SealedRun(room, id, contentLength, layout, outline);
        for (Chunk chunk : chunks) {
            run.putEntry(run.chunkCount++, chunk.baseOffset(), chunk.position(), run.count, chunk.count());
            run.count += chunk.count();
            run.bytes += chunk.bytes();
        }
        for (int i = 0; i < table.length; i++) {
            RawMemory.putLong(run.causeAddress(i), table[i]);
        }
        run.firstPlace = firstPlace;
        run.lastPlace = place;
        return run;
    }
}
