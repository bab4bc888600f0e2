package io.synap.engine.stream;

import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.Varint;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.StreamEventFieldFormat;
import io.synap.protocol.tiering.RunId;
import java.util.List;
import java.util.stream.LongStream;

/** Builds one {@link SealedRun} from chunks, in the format of {@link RunOutlineReader}. Confined to its shard's lock. */
final class RunOutlineWriter {
    private static final int EVENT_BYTES_MAX = 1 + 6 * Varint.BYTES_MAX;
    private static final int[] CAUSE_FIELDS = {
        StreamEventFieldFormat.CORRELATION_ID, StreamEventFieldFormat.CAUSATION_ID
    };

    private final NativeBuffer buffer = NativeBuffer.uncounted(0);
    private final StreamEventFieldCursor cursor = new StreamEventFieldCursor();
    private final LongStream.Builder causes = LongStream.builder();
    private int used;
    private int events;
    private int contentLength;
    private long firstPlace;

    // The event before the current one.
    private long offset;
    private long millis;
    private long number;
    private long skew;
    private long place;
    private int length;

    private RunOutlineWriter() {}

    static SealedRun write(StreamRoom room, RunId id, List<StreamEventChunk> chunks) {
        return new RunOutlineWriter().run(room, id, chunks);
    }

    /** Copies the fields of the chunks' events, one after another. */
    static void copyContent(List<StreamEventChunk> chunks, long target) {
        long at = target;
        for (StreamEventChunk chunk : chunks) {
            for (int i = 0; i < chunk.count(); i++) {
                long event = chunk.event(i);
                int length = StoredStreamEvent.fieldsLength(event);
                if (StoredStreamEvent.isLarge(event)) {
                    LargeValueAllocator.copy(StoredStreamEvent.pieces(event), 0, length, at);
                } else {
                    StoredStreamEvent.copyFields(event, at);
                }
                at += length;
            }
        }
    }

    private SealedRun run(StreamRoom room, RunId id, List<StreamEventChunk> chunks) {
        int[] positions = new int[chunks.size()];
        for (int i = 0; i < positions.length; i++) {
            positions[i] = used;
            add(chunks.get(i));
        }
        long[] table = causes.build().sorted().toArray();
        var layout = new SealedRun.Layout(chunks.size(), events, table.length, chunks.getFirst().baseOffset, offset);
        long outline = room.space().larges.create(layout.eventsAt() + used);
        LargeValueAllocator.zero(outline, 0, layout.causesAt());
        LargeValueAllocator.write(outline, layout.eventsAt(), used, buffer.address());
        buffer.shrinkTo(0);
        SealedRun run = new SealedRun(room, id, contentLength, layout, outline);
        for (StreamEventChunk chunk : chunks) {
            run.putEntry(run.chunkCount, chunk.baseOffset, positions[run.chunkCount], run.count, chunk.count());
            run.chunkCount++;
            run.count += chunk.count();
            run.bytes += chunk.bytes;
        }
        for (int i = 0; i < table.length; i++) {
            RawMemory.putLong(run.causeAddress(i), table[i]);
        }
        run.firstPlace = firstPlace;
        run.lastPlace = place;
        return run;
    }

    private void add(StreamEventChunk chunk) {
        long start = buffer.ensure(used + (chunk.count() + 1L) * EVENT_BYTES_MAX, used);
        offset = chunk.baseOffset - 1;
        millis = StoredStreamEvent.idMillis(chunk.firstEvent());
        number = -1;
        skew = 0;
        length = 0;
        long at = Varint.put(start + used, chunk.count());
        at = Varint.put(at, contentLength);
        at = Varint.put(at, millis);
        at = Varint.put(at, place);
        for (int i = 0; i < chunk.count(); i++) {
            at = add(chunk.event(i), at);
        }
        used = (int) (at - start);
    }

    private long add(long event, long target) {
        int control = StoredStreamEvent.flags(event) & RunOutlineReader.FLAGS;
        int fieldsLength = StoredStreamEvent.fieldsLength(event);
        long at = Varint.putSigned(target + 1, fieldsLength - length);
        long gap = StoredStreamEvent.offset(event) - offset - 1;
        if (gap != 0) {
            control |= RunOutlineReader.GAP;
            at = Varint.put(at, gap);
        }
        if (StoredStreamEvent.idMillis(event) != millis) {
            control |= RunOutlineReader.MILLIS;
            at = Varint.put(at, StoredStreamEvent.idMillis(event) - millis);
            millis = StoredStreamEvent.idMillis(event);
            number = -1;
        }
        if (StoredStreamEvent.idNumber(event) != number + 1) {
            control |= RunOutlineReader.NUMBER;
            at = Varint.putSigned(at, StoredStreamEvent.idNumber(event) - number - 1);
        }
        if (StoredStreamEvent.time(event) - millis != skew) {
            control |= RunOutlineReader.SKEW;
            at = Varint.putSigned(at, StoredStreamEvent.time(event) - millis - skew);
        }
        if (StoredStreamEvent.has(event, StoredStreamEvent.CAUSAL)) {
            at = Varint.putSigned(at, StoredStreamEvent.place(event) - place);
            addCauses(event);
        }
        RawMemory.putByte(target, (byte) control);
        offset += gap + 1;
        number = StoredStreamEvent.idNumber(event);
        skew = StoredStreamEvent.time(event) - millis;
        length = fieldsLength;
        contentLength += fieldsLength;
        events++;
        return at;
    }

    private void addCauses(long event) {
        place = StoredStreamEvent.place(event);
        firstPlace = firstPlace == 0 ? place : firstPlace;
        for (int code : CAUSE_FIELDS) {
            if (cursor.of(event).seek(code)) {
                causes.add(SealedRun.causeKey(code, cursor.valueHash(0)) | events);
            }
        }
    }
}
