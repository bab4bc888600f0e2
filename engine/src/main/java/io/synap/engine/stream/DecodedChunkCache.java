package io.synap.engine.stream;

import io.synap.engine.memory.PagePool;
import io.synap.engine.memory.SlabAllocator;
import io.synap.engine.stream.StoredStreamEvent.SealedEventReference;
import io.synap.engine.tiering.RunOutlineReader;
import io.synap.engine.tiering.SealedRun;
import io.synap.protocol.memory.RawMemory;
import java.util.ArrayList;
import java.util.List;

/**
 * The sealed chunks of a shard that were used last, decoded into events without fields. Confined to its shard's lock. It is not a part
 * of the state. An event's address is valid until {@link #CHUNKS_MAX} other chunks were used.
 */
final class DecodedChunkCache {
    private static final int CHUNKS_MAX = 8;
    private static final int EVENT_BYTES_MAX =
            StoredStreamEvent.HEADER_BYTES_MAX + SealedEventReference.BYTES + StreamEventChunk.SLOT_BYTES;

    private final SlabAllocator slab;
    private final RunOutlineReader reader = new RunOutlineReader();
    /** The least recently used one is the first. */
    private final List<StreamEventChunk> chunks = new ArrayList<>();

    DecodedChunkCache(PagePool pool) {
        this.slab = new SlabAllocator(pool);
    }

    /** A chunk by its index in a run. */
    StreamEventChunk get(StreamRoom room, SealedRun run, int at) {
        long baseOffset = run.baseOffset(at);
        for (int i = chunks.size() - 1; i >= 0; i--) {
            StreamEventChunk chunk = chunks.get(i);
            if (chunk.run == run && chunk.baseOffset == baseOffset) {
                chunks.add(chunks.remove(i));
                return chunk;
            }
        }
        if (chunks.size() == CHUNKS_MAX) {
            slab.free(chunks.removeFirst().block);
        }
        chunks.add(decode(room, run, at));
        return chunks.getLast();
    }

    private StreamEventChunk decode(StreamRoom room, SealedRun run, int at) {
        StreamEventChunk chunk = new StreamEventChunk(room, run.baseOffset(at), false);
        chunk.run = run;
        // Few sizes of blocks need few pages.
        int capacity = run.count(at) <= 64 ? 64 : StreamEventChunk.EVENTS_MAX;
        chunk.open(slab, reader.of(run, at).millis, capacity * EVENT_BYTES_MAX);
        while (reader.next()) {
            if (!run.isRemoved(reader.index)) {
                int flags = reader.flags | StoredStreamEvent.SEALED;
                int length = StoredStreamEvent.headLength(flags) + SealedEventReference.BYTES;
                long event = chunk.reserve(slab, length, reader.offset, reader.millis);
                StoredStreamEvent.putHead(event, flags, reader.number, reader.time(), reader.place());
                // The fields are not counted, so that asking for their number fails.
                RawMemory.putByte(event + 7, (byte) (StoredStreamEvent.FIELDS_COUNTED_MAX + 1));
                SealedEventReference.write(event, run, reader.position, reader.length, reader.index);
                chunk.added(event);
            }
        }
        return chunk;
    }

    /** Removes an event from a decoded chunk, after it was removed from its run. */
    void remove(StreamEventChunk chunk, int place) {
        chunk.remove(slab, place);
    }

    void clear() {
        chunks.forEach(chunk -> slab.free(chunk.block));
        chunks.clear();
    }
}
