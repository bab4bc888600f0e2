package io.synap.engine.memory;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.state.ShardDigestRange;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Values in pieces of 64 KiB with a reference count, so that a reader can continue to send a value after its key was
 * overwritten. Confined to its shard's lock, except {@link #release}.
 *
 * <p>A value with a single reference belongs only to its entry and may be changed in place; any other value is
 * immutable. Any thread may drop the last reference. The value then goes to a list of unused values, the graveyard;
 * with each change the shard frees some of their pieces.
 *
 * <pre>
 *  0  i64  reference count
 *  8  i64  next in the graveyard
 * 16  i64  next value that belongs to an entry
 * 24  i64  previous one
 * 32  i32  length
 * 36  i32  remaining pieces
 * 40  i64  address of the table of pieces: directly after it, or in a separate page
 * 48  the table: the address of each piece
 * </pre>
 *
 * <p>Every piece is a page. Only the last one may be a smaller block, of the size that is needed.
 */
public final class LargeValueAllocator {
    public static final int PIECE_BYTES = PagePool.PAGE_BYTES;

    private static final int HEADER_BYTES = 48;
    private static final int TAIL_BLOCK_BYTES_MAX = PIECE_BYTES / 2 - 32;
    private static final int TABLE_BYTES_MAX = 16 << 10;
    private static final int BURIALS_PER_CHANGE = 32;
    private static final int SAMPLE_PIECES_MAX = 32;

    private final PagePool pool;
    private final SlabAllocator slab;
    private final AtomicLong graveyard = new AtomicLong();
    private long owned;
    /** Unused values that were taken from the graveyard and are not freed yet, as a chain. */
    private long dead;

    public LargeValueAllocator(PagePool pool) {
        this.pool = pool;
        this.slab = new SlabAllocator(pool);
    }

    /** Creates a value with undefined content and one reference. */
    public long create(int length) {
        int pieces = pieces(length);
        reclaimBeforeAllocation(pieces);
        long value = describe(pieces);
        addPieces(value, 0, length);
        return value;
    }

    /**
     * Extends an unshared value and returns it; its address may change. The cost depends on the added length, not on
     * the old one, because complete pieces stay in place. The added bytes are undefined.
     */
    public long lengthen(long value, int length) {
        int before = length(value);
        int last = pieces(before) - 1;
        int pieces = pieces(length);
        reclaimBeforeAllocation(pieces - last);
        long longer = hasCapacity(value, pieces) ? value : enlargeTable(value, pieces);
        int tail = pieceBytes(before, last);
        int longerTail = pieceBytes(length, last);
        if (pieceCapacity(tail) != pieceCapacity(longerTail)) {
            long slot = pieceSlot(longer, last);
            long old = RawMemory.getLong(slot);
            long piece = newPiece(longerTail);
            RawMemory.copy(old, piece, tail);
            freePiece(old, tail);
            RawMemory.putLong(slot, piece);
        }
        addPieces(longer, last + 1, length);
        return longer;
    }

    /** Releases a value from its entry. */
    public void disown(long value) {
        unlink(value);
        leave(value);
        freeUnused(BURIALS_PER_CHANGE);
    }

    /**
     * Removes all values that belong to entries, and returns the first of their chain for {@link #releaseFirst}, or 0.
     */
    public long takeOwned() {
        long chain = owned;
        owned = 0;
        return chain;
    }

    /** Releases the first value of a chain, and returns the next one or 0. */
    public long releaseFirst(long chain) {
        long next = RawMemory.getLong(chain + 16);
        leave(chain);
        return next;
    }

    /** The size of all values in the pool that belong to no entry any more but are kept by readers. From any thread. */
    public long leftBytes() {
        return pool.leftBytes.get();
    }

    private void leave(long value) {
        var _ = pool.leftBytes.addAndGet(length(value));
        release(value);
    }

    public void retain(long value) {
        var _ = RawMemory.addLong(value, 1);
    }

    /** Drops a reference. From any thread. */
    public void release(long value) {
        if (RawMemory.addLong(value, -1) == 0) {
            var _ = pool.leftBytes.addAndGet(-length(value));
            long next;
            do {
                next = graveyard.get();
                RawMemory.putLong(value + 8, next);
            } while (!graveyard.compareAndSet(next, value));
        }
    }

    /** Whether only the entry refers to the value, so that it may be changed in place. */
    public boolean isUnshared(long value) {
        return RawMemory.getLongAcquire(value) == 1;
    }

    /** Frees at most this many pieces of unused values; false if none is left. */
    public boolean freeUnused(int piecesMax) {
        int budget = piecesMax;
        while (budget > 0) {
            if (dead == 0) {
                if (graveyard.get() == 0) {
                    return false;
                }
                dead = graveyard.getAndSet(0);
            }
            budget -= freePieces(dead, budget);
            if (RawMemory.getInt(dead + 36) == 0) {
                long next = RawMemory.getLong(dead + 8);
                freeDescriptor(dead);
                dead = next;
            }
        }
        return dead != 0 || graveyard.get() != 0;
    }

    /** The physical bytes of the blocks, without complete pages. */
    public long slabBytes() {
        return slab.pageBytes();
    }

    public static int length(long value) {
        return RawMemory.getInt(value + 32);
    }

    public static void copy(long value, int from, int length, long target) {
        int done = 0;
        while (done < length) {
            int at = from + done;
            int part = Math.min(length - done, PIECE_BYTES - at % PIECE_BYTES);
            RawMemory.copy(address(value, at), target + done, part);
            done += part;
        }
    }

    public static void write(long value, int at, int length, long source) {
        int done = 0;
        while (done < length) {
            int part = Math.min(length - done, PIECE_BYTES - (at + done) % PIECE_BYTES);
            RawMemory.copy(source + done, address(value, at + done), part);
            done += part;
        }
    }

    public static void zero(long value, int at, int length) {
        int done = 0;
        while (done < length) {
            int part = Math.min(length - done, PIECE_BYTES - (at + done) % PIECE_BYTES);
            RawMemory.fill(address(value, at + done), part, (byte) 0);
            done += part;
        }
    }

    /** Copies the start of another value. */
    public static void copyBetween(long source, long target, int length) {
        for (int at = 0; at < length; at += PIECE_BYTES) {
            RawMemory.copy(address(source, at), address(target, at), Math.min(PIECE_BYTES, length - at));
        }
    }

    /** The size in memory of a value of this length. */
    public static long bytes(int length) {
        int pieces = pieces(length);
        int tail = pieceBytes(length, pieces - 1);
        long table = hasOwnTable(pieces)
                ? SizeClasses.blockBytes(HEADER_BYTES) + PIECE_BYTES
                : SizeClasses.blockBytes(HEADER_BYTES + pieces * 8);
        return table + (pieces - 1L) * PIECE_BYTES + pieceCapacity(tail);
    }

    /** A digest of a value; for a sample, of some of its pieces. */
    public static long digest(long value, long state, ShardDigestRange sample) {
        int length = length(value);
        int pieces = pieces(length);
        int turns = sample.bits() == 0 ? 1 : Math.ceilDiv(pieces, SAMPLE_PIECES_MAX);
        long digest = KeyHash.mix(state, length);
        for (int piece = sample.turn(turns); piece < pieces; piece += turns) {
            int at = piece * PIECE_BYTES;
            digest = KeyHash.mix(digest, KeyHash.hash(address(value, at), Math.min(PIECE_BYTES, length - at), 0));
        }
        return digest;
    }

    /** Frees as many pieces as are about to be allocated, so that unused values do not accumulate. */
    private void reclaimBeforeAllocation(int pieces) {
        var _ = freeUnused(Math.max(BURIALS_PER_CHANGE, pieces));
    }

    /** Creates a value with one reference, that of its entry, and without pieces. */
    private long describe(int pieces) {
        boolean ownTable = hasOwnTable(pieces);
        long value = slab.allocate(HEADER_BYTES + (ownTable ? 0 : pieces * 8));
        RawMemory.putLong(value, 1);
        RawMemory.putLong(value + 40, ownTable ? pool.allocate(1) : value + HEADER_BYTES);
        own(value);
        return value;
    }

    /** Moves an unshared value's pieces to a value with a larger table. */
    private long enlargeTable(long value, int pieces) {
        long larger = describe(pieces);
        RawMemory.copy(pieceSlot(value, 0), pieceSlot(larger, 0), 8L * RawMemory.getInt(value + 36));
        unlink(value);
        slab.free(value);
        return larger;
    }

    /** Whether a value's table has the size for this many pieces. */
    private static boolean hasCapacity(long value, int pieces) {
        int present = RawMemory.getInt(value + 36);
        return pieces == present || hasOwnTable(present);
    }

    private static boolean hasOwnTable(int pieces) {
        return pieces * 8 > TABLE_BYTES_MAX;
    }

    /** Sets the value's length, and allocates all pieces from this one on. */
    private void addPieces(long value, int from, int length) {
        int pieces = pieces(length);
        for (int i = from; i < pieces; i++) {
            RawMemory.putLong(pieceSlot(value, i), newPiece(pieceBytes(length, i)));
        }
        RawMemory.putInt(value + 32, length);
        RawMemory.putInt(value + 36, pieces);
    }

    private long newPiece(int bytes) {
        return bytes <= TAIL_BLOCK_BYTES_MAX ? slab.allocate(bytes) : pool.allocate(1);
    }

    private void freePiece(long piece, int bytes) {
        if (bytes <= TAIL_BLOCK_BYTES_MAX) {
            slab.free(piece);
        } else {
            pool.free(piece, 1);
        }
    }

    private static int pieceCapacity(int bytes) {
        return bytes <= TAIL_BLOCK_BYTES_MAX ? SizeClasses.blockBytes(bytes) : PIECE_BYTES;
    }

    private int freePieces(long value, int budget) {
        int left = RawMemory.getInt(value + 36);
        int length = length(value);
        int freed = 0;
        while (left > 0 && freed < budget) {
            left--;
            freed++;
            freePiece(RawMemory.getLong(pieceSlot(value, left)), pieceBytes(length, left));
        }
        RawMemory.putInt(value + 36, left);
        return freed;
    }

    private void freeDescriptor(long value) {
        long table = RawMemory.getLong(value + 40);
        if (table != value + HEADER_BYTES) {
            pool.free(table, 1);
        }
        slab.free(value);
    }

    private void own(long value) {
        RawMemory.putLong(value + 16, owned);
        RawMemory.putLong(value + 24, 0);
        if (owned != 0) {
            RawMemory.putLong(owned + 24, value);
        }
        owned = value;
    }

    private void unlink(long value) {
        long next = RawMemory.getLong(value + 16);
        long previous = RawMemory.getLong(value + 24);
        if (next != 0) {
            RawMemory.putLong(next + 24, previous);
        }
        if (previous == 0) {
            owned = next;
        } else {
            RawMemory.putLong(previous + 16, next);
        }
    }

    private static int pieces(int length) {
        return (length + PIECE_BYTES - 1) / PIECE_BYTES;
    }

    private static int pieceBytes(int length, int piece) {
        return Math.min(PIECE_BYTES, length - piece * PIECE_BYTES);
    }

    private static long pieceSlot(long value, int piece) {
        return RawMemory.getLong(value + 40) + 8L * piece;
    }

    /** The address of one byte of a value. */
    public static long address(long value, int at) {
        return RawMemory.getLong(pieceSlot(value, at / PIECE_BYTES)) + at % PIECE_BYTES;
    }
}
