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
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationBodyReader;
import io.synap.protocol.operation.OperationCodec;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.operation.ShardMigrationFrames;
import io.synap.protocol.state.ShardDigestRange;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import java.util.TreeMap;

/**
 * The placement of a shard, and its incoming copy during a migration. Confined to the shard's lock, except {@link
 * #placement} and {@link #usedBytes}.
 *
 * <p>The copy is kept in pieces until it is loaded, because no image could be taken of a shard that is partly restored.
 */
final class ShardMigrationState {

    private static final byte[] NO_NAME = {};
    private static final int PLACEMENT_BYTES = 1 + 4 + 8 + 8;
    private static final int PIECES_PER_TIDY = 32;
    private static final int FRAME_BYTES = 512 << 10;

    private final Shard shard;
    private final CopyOnWriteUnitRegistry units;
    private final LargeValueAllocator memory;
    private final ArrivingRunHolds holds;
    private final SingleWriterCounter usedBytes = new SingleWriterCounter();
    private final Description description = new Description();
    private final OperationBodyReader body = new OperationBodyReader();

    /** By the sequence that has added them. */
    private final TreeMap<Long, Piece> pieces = new TreeMap<>();

    /** The loaded bytes of the first piece; 0 between operations. */
    private int taken;

    private volatile ShardPlacement placement = ShardPlacement.FIRST;

    /** The sequence of the last operation of a move; 0 if there was none, and then images have no item of this. */
    private long step;

    /** Of this node only, so it is in no image. */
    volatile boolean isFenced;

    ShardMigrationState(Shard shard, PagePool pool, CopyOnWriteUnitRegistry units) {
        this.shard = shard;
        this.units = units;
        this.memory = new LargeValueAllocator(pool);
        this.holds = new ArrivingRunHolds(() -> shard.streams().history().store(), units);
    }

    private final class Description extends CopyOnWriteUnit {
        @Override
        protected long imageBytes() {
            return ShardImageBuffer.itemBytes(0, 0, PLACEMENT_BYTES);
        }

        @Override
        protected void writeTo(ShardImageBuffer target) {
            target.end(target.begin(0, OperationType.PLACEMENT_ITEM, NO_NAME)
                    .putByte(placement.state().code())
                    .putInt(placement.group())
                    .putLongs(placement.moves(), step));
        }
    }

    private final class Piece extends CopyOnWriteUnit {
        private final long sequence;
        private final long value;

        Piece(long sequence, long value) {
            this.sequence = sequence;
            this.value = value;
        }

        @Override
        protected long imageBytes() {
            return ShardImageBuffer.itemBytes(0, 0, Long.BYTES);
        }

        @Override
        protected void writeTo(ShardImageBuffer target) {
            ShardImageItemWriter head =
                    target.begin(0, OperationType.PIECE_ITEM, NO_NAME).putLong(sequence);
            target.endWithLarge(head.position(), memory, value);
        }
    }

    private void place(ShardPlacement next) {
        // Whoever finds that the shard is not served asks the placement why.
        placement = next;
        shard.served = next.state() == ShardPlacement.State.SERVED && !isFenced && !next.isSuperseded();
    }

    void fence(boolean fenced) {
        shard.lock();
        try {
            isFenced = fenced;
            place(placement);
            shard.ready(DataTypeStore.Kind.SHARD, NO_NAME);
        } finally {
            shard.unlock();
        }
    }

    ShardPlacement placement() {
        return placement;
    }

    long step() {
        return step;
    }

    long usedBytes() {
        return usedBytes.get();
    }

    /** Executes an operation of a move. Each of them changes the state. */
    void execute(long operation, long operationTime, OperationOutcome outcome) {
        long sequence = EncodedOperation.sequenceAfter(shard.sequence(), operation);
        long now = Math.max(operationTime, shard.time());
        if (step == 0) {
            units.add(description);
        }
        units.beforeChange(description);
        step = sequence;
        switch (EncodedOperation.type(operation)) {
            case OperationType.MOVE_PLACE -> {
                ShardPlacement next = OperationCodec.placement(body.of(operation));
                // Another attempt resumes with the files of the last one.
                if (next.state() != State.ARRIVING) {
                    holds.clear();
                }
                if (next.state() == State.AWAY || next.state() == State.ARRIVING) {
                    reset();
                    shard.clear();
                    holds.registerUnits();
                    units.add(description);
                    // Nothing is left that has a time, and the group may have taken over an earlier one.
                    now = operationTime;
                }
                place(next);
                shard.ready(DataTypeStore.Kind.SHARD, NO_NAME);
            }
            case OperationType.MOVE_PIECE ->
                add(sequence, EncodedOperation.value(operation), EncodedOperation.valueLength(operation));
            case OperationType.MOVE_HOLD -> holds.add(OperationCodec.heldRuns(operation));
            default -> {
                load();
                now = Math.max(now, shard.time());
            }
        }
        shard.continueAt(sequence, now);
        outcome.clear();
        outcome.applied(0);
    }

    private void add(long sequence, long address, int length) {
        long value = memory.create(length);
        LargeValueAllocator.write(value, 0, length, address);
        Piece piece = new Piece(sequence, value);
        pieces.put(sequence, piece);
        units.add(piece);
        usedBytes.add(length);
    }

    /** Restores and executes the frames in the pieces. They end with a complete frame, and not within the image. */
    private void load() {
        shard.replacements++;
        try (ScratchMemoryRegion buffer = ScratchMemoryRegion.map(FRAME_BYTES)) {
            while (!pieces.isEmpty()) {
                long header = take(buffer, ShardMigrationFrames.HEADER_BYTES);
                int length = ShardMigrationFrames.length(header);
                long sequence = ShardMigrationFrames.sequence(header);
                long time = ShardMigrationFrames.time(header);
                if (length <= FRAME_BYTES) {
                    load(take(buffer, length), length, sequence, time);
                } else {
                    try (ScratchMemoryRegion large = ScratchMemoryRegion.map(length)) {
                        load(take(large, length), length, sequence, time);
                    }
                }
            }
        }
    }

    private void load(long content, int length, long sequence, long time) {
        if (sequence == ShardMigrationFrames.ITEMS) {
            shard.restoreItems(content, length, true);
        } else if (length == 0) {
            shard.restoreEnd(sequence, time);
        } else {
            shard.continueAt(sequence - 1, time);
            shard.replay(sequence, time, content, shard.replayed, OperationResultSink.NONE);
        }
    }

    /** Moves the next bytes of the pieces to the buffer, and returns their address. */
    private long take(ScratchMemoryRegion buffer, int length) {
        long target = buffer.address();
        for (int done = 0; done < length; ) {
            if (pieces.isEmpty()) {
                throw new IllegalStateException("the copy of shard " + shard.index() + " ends within a frame");
            }
            Piece first = pieces.firstEntry().getValue();
            int part = Math.min(length - done, LargeValueAllocator.length(first.value) - taken);
            LargeValueAllocator.copy(first.value, taken, part, target + done);
            done += part;
            taken += part;
            if (taken == LargeValueAllocator.length(first.value)) {
                taken = 0;
                pieces.remove(first.sequence);
                units.remove(first);
                free(first);
            }
        }
        return target;
    }

    private void free(Piece piece) {
        usedBytes.add(-LargeValueAllocator.length(piece.value));
        memory.disown(piece.value);
    }

    void restore(long item) {
        body.of(item);
        if (EncodedOperation.type(item) == OperationType.PLACEMENT_ITEM) {
            place(OperationCodec.placement(body));
            step = body.getLong();
            units.add(description);
        } else if (EncodedOperation.type(item) == OperationType.HOLD_ITEM) {
            holds.add(OperationCodec.heldRuns(item));
        } else {
            add(body.getLong(), body.position(), EncodedOperation.valueLength(item) - Long.BYTES);
        }
    }

    /** Adds to the digest of the shard. That of a shard that has never moved stays as it is. */
    long digest(long from, ShardDigestRange sample) {
        if (step == 0) {
            return from;
        }
        long digest = KeyHash.mix(KeyHash.mix(from, step), placement.state().code());
        digest = KeyHash.mix(KeyHash.mix(digest, placement.group()), placement.moves());
        for (Piece each : pieces.values()) {
            digest = sample.has(each.sequence) ? LargeValueAllocator.digest(each.value, digest, sample) : digest;
        }
        return holds.digest(digest);
    }

    boolean reclaimMemory() {
        return memory.freeUnused(PIECES_PER_TIDY);
    }

    /** Removes the pieces, before the units of the shard are cleared. */
    private void reset() {
        pieces.values().forEach(this::free);
        pieces.clear();
    }

    /** As if the shard had never moved, before the units of the shard are cleared. */
    void forget() {
        holds.clear();
        reset();
        place(ShardPlacement.FIRST);
        step = 0;
    }
}
