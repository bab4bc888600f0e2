package io.synap.engine;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.family.SingleWriterCounter;
import io.synap.engine.image.CopyOnWriteUnit;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.image.ShardImageItemWriter;
import io.synap.engine.memory.KeyHash;
import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.PagePool;
import io.synap.engine.memory.ScratchMemoryRegion;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.ShardMigrationFrames;
import io.synap.protocol.state.ShardDigestRange;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import java.util.TreeMap;

/**
 * A shard's placement (which shard group owns it, and whether it is migrating), and the data received so far while it
 * migrates to this group. Confined to the shard's lock, except {@link #placement} and {@link #usedBytes}.
 *
 * <p>The source sends a stream of frames: first the items of its image (a snapshot), then an end marker, then the
 * operations logged since. The stream is buffered as raw chunks until it is loaded, because this node could not take
 * its own snapshot of a partly restored shard. The placement and the chunks are copy-on-write units, so that such
 * snapshots include them.
 */
final class ShardMigrationState {

    /** The empty key of snapshot items and notifications that concern the whole shard. */
    private static final byte[] NO_NAME = {};

    /** The encoded size of the placement: state (1), group (4), migration count (8) and last migration sequence (8). */
    private static final int PLACEMENT_BYTES = 1 + 4 + 8 + 8;

    private static final int PIECES_PER_RECLAIM = 32;
    private static final int FRAME_BUFFER_BYTES = 512 << 10;

    private final Shard shard;
    private final CopyOnWriteUnitRegistry units;
    private final LargeValueAllocator chunkAllocator;

    /** The reservations that keep already copied stream history files from being deleted during the migration. */
    private final MigrationHistoryFileHolds historyFileHolds;

    private final SingleWriterCounter usedBytes = new SingleWriterCounter();
    private final PlacementUnit placementUnit = new PlacementUnit();
    private final OperationBodyReader body = new OperationBodyReader();

    /** The buffered chunks, by the sequence of the operation that added them. */
    private final TreeMap<Long, Chunk> chunks = new TreeMap<>();

    /** The number of bytes consumed from the first chunk; 0 between operations. */
    private int consumedBytes;

    private volatile ShardPlacement placement = ShardPlacement.INITIAL;

    /**
     * The sequence of the last migration operation. It is 0 if there was none, and images then have no placement item.
     */
    private long lastMigrationSequence;

    /**
     * Whether this node refuses to serve the shard regardless of its placement. The flag is local to this node, so
     * images do not contain it.
     */
    volatile boolean isFenced;

    ShardMigrationState(Shard shard, PagePool pool, CopyOnWriteUnitRegistry units) {
        this.shard = shard;
        this.units = units;
        this.chunkAllocator = new LargeValueAllocator(pool);
        this.historyFileHolds =
                new MigrationHistoryFileHolds(() -> shard.streams().history().store(), units);
    }

    /** Writes the placement to snapshots. */
    private final class PlacementUnit extends CopyOnWriteUnit {
        @Override
        protected long imageBytes() {
            return ShardImageBuffer.itemBytes(0, 0, PLACEMENT_BYTES);
        }

        @Override
        protected void writeTo(ShardImageBuffer target) {
            target.end(target.begin(0, OperationType.PLACEMENT_ITEM, NO_NAME)
                    .putByte(placement.state().code())
                    .putInt(placement.group())
                    .putLongs(placement.epoch(), lastMigrationSequence));
        }
    }

    /** One buffered piece of the migration stream, stored off-heap. */
    private final class Chunk extends CopyOnWriteUnit {
        private final long sequence;
        private final long dataAddress;

        Chunk(long sequence, long dataAddress) {
            this.sequence = sequence;
            this.dataAddress = dataAddress;
        }

        @Override
        protected long imageBytes() {
            return ShardImageBuffer.itemBytes(0, 0, Long.BYTES);
        }

        @Override
        protected void writeTo(ShardImageBuffer target) {
            ShardImageItemWriter head =
                    target.begin(0, OperationType.MIGRATION_CHUNK_ITEM, NO_NAME).putLong(sequence);
            target.endWithLarge(head.position(), chunkAllocator, dataAddress);
        }
    }

    /**
     * Sets the placement, and recomputes whether the shard serves clients. A superseded placement fences the shard on
     * all members of this group.
     */
    private void setPlacementAndServedFlag(ShardPlacement next) {
        // Publish the placement first: a thread that sees that the shard is not served reads the placement for the
        // reason.
        placement = next;
        shard.served = next.state() == ShardPlacement.State.SERVED && !isFenced && !next.isSuperseded();
    }

    void setFenced(boolean fenced) {
        shard.lock();
        try {
            isFenced = fenced;
            setPlacementAndServedFlag(placement);
            shard.notifyReady(DataTypeStore.Kind.SHARD, NO_NAME);
        } finally {
            shard.unlock();
        }
    }

    ShardPlacement placement() {
        return placement;
    }

    long lastMigrationSequence() {
        return lastMigrationSequence;
    }

    long usedBytes() {
        return usedBytes.get();
    }

    /**
     * Executes a migration operation, which always changes the state. MOVE_PLACE sets the placement, MOVE_PIECE buffers
     * a chunk, MOVE_HOLD reserves history files, and the remaining type loads the buffered chunks.
     */
    void execute(long operation, long operationTime, OperationOutcome outcome) {
        long sequence = EncodedOperation.sequenceAfter(shard.sequence(), operation);
        long now = Math.max(operationTime, shard.time());
        if (lastMigrationSequence == 0) {
            units.add(placementUnit);
        }
        units.beforeChange(placementUnit);
        lastMigrationSequence = sequence;
        switch (EncodedOperation.type(operation)) {
            case OperationType.MOVE_PLACE -> {
                ShardPlacement next = OperationCodec.readPlacement(body.wrap(operation));
                // A retried migration keeps the reservations of the stream history files that were already copied, so
                // that it can reuse them.
                if (next.state() != State.ARRIVING) {
                    historyFileHolds.clear();
                }
                // The shard belongs to another group (AWAY) or is about to be copied here (ARRIVING), so its local data
                // is dropped.
                if (next.state() == State.AWAY || next.state() == State.ARRIVING) {
                    discardChunks();
                    shard.clearExceptSystemRecords();
                    historyFileHolds.registerUnits();
                    units.add(placementUnit);
                    // The shard is empty, so its time may move backwards to the operation's time, in case the group's
                    // clock was set back.
                    now = operationTime;
                }
                setPlacementAndServedFlag(next);
                shard.notifyReady(DataTypeStore.Kind.SHARD, NO_NAME);
            }
            case OperationType.MOVE_PIECE ->
                addChunk(sequence, EncodedOperation.valueAddress(operation), EncodedOperation.valueLength(operation));
            case OperationType.MOVE_HOLD -> historyFileHolds.add(OperationCodec.readRetainedFileIds(operation));
            default -> {
                loadBufferedFrames();
                now = Math.max(now, shard.time());
            }
        }
        shard.setSequenceAndTime(sequence, now);
        outcome.clear();
        outcome.markApplied(0);
    }

    private void addChunk(long sequence, long address, int length) {
        long dataAddress = chunkAllocator.create(length);
        LargeValueAllocator.write(dataAddress, 0, length, address);
        Chunk chunk = new Chunk(sequence, dataAddress);
        chunks.put(sequence, chunk);
        units.add(chunk);
        usedBytes.add(length);
    }

    /**
     * Restores and replays the frames in the chunks. The chunks must end at a frame boundary, and not in the middle of
     * the image.
     */
    private void loadBufferedFrames() {
        // Loading bypasses copy-on-write, so open snapshots must fail.
        shard.imageInvalidations++;
        try (ScratchMemoryRegion buffer = ScratchMemoryRegion.map(FRAME_BUFFER_BYTES)) {
            while (!chunks.isEmpty()) {
                long header = consumeFromChunks(buffer, ShardMigrationFrames.HEADER_BYTES);
                int length = ShardMigrationFrames.length(header);
                long sequence = ShardMigrationFrames.sequence(header);
                long time = ShardMigrationFrames.time(header);
                if (length <= FRAME_BUFFER_BYTES) {
                    loadFrame(consumeFromChunks(buffer, length), length, sequence, time);
                } else {
                    try (ScratchMemoryRegion large = ScratchMemoryRegion.map(length)) {
                        loadFrame(consumeFromChunks(large, length), length, sequence, time);
                    }
                }
            }
        }
    }

    private void loadFrame(long content, int length, long sequence, long time) {
        // ITEMS is a sentinel sequence number for a frame of snapshot items.
        if (sequence == ShardMigrationFrames.ITEMS) {
            shard.restoreItems(content, length, /* isMigration= */ true);
        } else if (length == 0) {
            // An empty frame marks the end of the image.
            shard.restoreEnd(sequence, time);
        } else {
            shard.setSequenceAndTime(sequence - 1, time);
            shard.replay(sequence, time, content, shard.replayOutcome, OperationResultSink.NONE);
        }
    }

    /** Moves the next bytes of the chunks to the buffer, and returns their address. */
    private long consumeFromChunks(ScratchMemoryRegion buffer, int length) {
        long target = buffer.address();
        for (int copiedBytes = 0; copiedBytes < length; ) {
            if (chunks.isEmpty()) {
                throw new IllegalStateException("the copy of shard " + shard.index() + " ends within a frame");
            }
            Chunk first = chunks.firstEntry().getValue();
            int copyBytes =
                    Math.min(length - copiedBytes, LargeValueAllocator.length(first.dataAddress) - consumedBytes);
            LargeValueAllocator.copy(first.dataAddress, consumedBytes, copyBytes, target + copiedBytes);
            copiedBytes += copyBytes;
            consumedBytes += copyBytes;
            if (consumedBytes == LargeValueAllocator.length(first.dataAddress)) {
                consumedBytes = 0;
                chunks.remove(first.sequence);
                units.remove(first);
                free(first);
            }
        }
        return target;
    }

    private void free(Chunk chunk) {
        usedBytes.add(-LargeValueAllocator.length(chunk.dataAddress));
        chunkAllocator.disown(chunk.dataAddress);
    }

    /** Restores the placement, file reservations or a buffered chunk from the snapshot item at this address. */
    void restoreItem(long item) {
        body.wrap(item);
        if (EncodedOperation.type(item) == OperationType.PLACEMENT_ITEM) {
            setPlacementAndServedFlag(OperationCodec.readPlacement(body));
            lastMigrationSequence = body.getLong();
            units.add(placementUnit);
        } else if (EncodedOperation.type(item) == OperationType.HOLD_ITEM) {
            historyFileHolds.add(OperationCodec.readRetainedFileIds(item));
        } else {
            // The item holds the chunk's sequence, followed by its data.
            addChunk(body.getLong(), body.position(), EncodedOperation.valueLength(item) - Long.BYTES);
        }
    }

    /** Mixes this state into the shard's digest. The digest of a shard that has never migrated is unchanged. */
    long digest(long seed, ShardDigestRange range) {
        if (lastMigrationSequence == 0) {
            return seed;
        }
        long digest = KeyHash.mix(
                KeyHash.mix(seed, lastMigrationSequence), placement.state().code());
        digest = KeyHash.mix(KeyHash.mix(digest, placement.group()), placement.epoch());
        for (Chunk chunk : chunks.values()) {
            digest = range.containsItem(chunk.sequence)
                    ? LargeValueAllocator.digest(chunk.dataAddress, digest, range)
                    : digest;
        }
        return historyFileHolds.digest(digest);
    }

    boolean reclaimMemory() {
        return chunkAllocator.freeUnreferenced(PIECES_PER_RECLAIM);
    }

    /** Frees the chunks. Must be called before the shard's copy-on-write units are cleared. */
    private void discardChunks() {
        chunks.values().forEach(this::free);
        chunks.clear();
    }

    /**
     * Resets the state as if the shard had never migrated. Must be called before the shard's copy-on-write units are
     * cleared.
     */
    void resetToInitial() {
        historyFileHolds.clear();
        discardChunks();
        setPlacementAndServedFlag(ShardPlacement.INITIAL);
        lastMigrationSequence = 0;
    }
}
