package io.synap.server.data.collection.sorted;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.memory.RawMemory;
import io.synap.server.data.collection.OffHeapMemberBuffer;
import io.synap.server.transport.resp.ResumableCommand;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.function.DoubleBinaryOperator;

/**
 * Holds the rows of a result off the heap, and sorts them with an incremental bottom-up merge sort. A row has a member,
 * a score and optional extra bytes, its detail. Confined to one event loop; it must be closed. Its memory counts
 * towards the limit of {@link OffHeapMemberBuffer}.
 */
final class SortBuffer implements AutoCloseable {
    /** The order of rows with equal scores. Rows that are equal in this too keep their order. */
    enum TieBreak {
        UNCHANGED,
        BY_MEMBER,
        BY_DETAIL
    }

    /**
     * The size of a slot, the unit that is sorted: a row's score (8 bytes), followed by the row's native address (8
     * bytes).
     */
    private static final int SLOT_BYTES = 16;

    private static final int MOVES_PER_STEP = 16 * ResumableCommand.ITEMS_PER_STEP;

    /** The largest k for which {@link #mayBeInTopK} tracks the best scores. */
    private static final int TOP_K_MAX = 1024;

    /**
     * Two entries for each row: its member, then its score and detail. The address of the member identifies the row.
     */
    private final OffHeapMemberBuffer data = new OffHeapMemberBuffer();

    /** A max-heap of the k best sort keys so far. */
    private final PriorityQueue<Double> topScores = new PriorityQueue<>(Comparator.reverseOrder());

    /**
     * The address of one allocation that holds two slot arrays; 0 until the sorting starts. Each merge pass reads
     * {@link #slots} and writes {@link #merged}, and then the two are swapped.
     */
    private long slotArraysAddress;

    private long slots;
    private long merged;
    private int filledSlots;

    // The merge sort's state: the length of the sorted runs, the next index in each of the two runs being merged, and
    // the next output index.
    private int runLength = 1;
    private int left;
    private int right = 1;
    private int outputIndex;

    int size() {
        return data.size() / 2;
    }

    /** Adds the member at a cursor. */
    void add(CollectionCursor item, double score) {
        add(item, score, 0, 0);
    }

    void add(CollectionCursor item, double score, long detail, int length) {
        RawMemory.copy(detail, addReservingDetail(item, score, length), length);
    }

    /** Adds a row, and returns the address at which the caller writes its detail. */
    long addReservingDetail(CollectionCursor item, double score, int detailLength) {
        data.add(item.member(), item.memberLength());
        return addScore(score, detailLength);
    }

    private long addScore(double score, int detailLength) {
        long address = data.append(Double.BYTES + detailLength);
        RawMemory.putLong(address, Double.doubleToRawLongBits(score));
        return address + Double.BYTES;
    }

    /** Adds a member, or combines the two scores if this method has added the member before. */
    void merge(CollectionCursor item, double score, DoubleBinaryOperator combine) {
        if (data.addIfAbsent(item.member(), item.memberLength())) {
            var _ = addScore(score, 0);
        } else {
            long row = data.find(item.member(), item.memberLength());
            RawMemory.putLong(
                    OffHeapMemberBuffer.next(row),
                    Double.doubleToRawLongBits(combine.applyAsDouble(score(row), score)));
        }
    }

    /** Sizes the hash index that {@link #merge} uses for this many members, to avoid rehashing. */
    void presizeForMerge(long members) {
        data.presize(members);
    }

    /**
     * Whether a row with this score can be among the first k rows, given the scores of earlier calls. Other rows need
     * not be added.
     */
    boolean mayBeInTopK(long k, double score, boolean descending) {
        if (k > TOP_K_MAX) {
            return true;
        }
        double sortKey = descending ? -score : score;
        if (topScores.size() == k && (k == 0 || sortKey > topScores.element())) {
            return false;
        }
        topScores.add(sortKey);
        if (topScores.size() > k) {
            topScores.remove();
        }
        return true;
    }

    /** Returns the row at an index of the sorted order. */
    long row(int index) {
        return RawMemory.getLong(slot(index) + Double.BYTES);
    }

    static double score(long row) {
        return readDouble(OffHeapMemberBuffer.next(row));
    }

    static long detail(long row) {
        return OffHeapMemberBuffer.next(row) + Double.BYTES;
    }

    static double readDouble(long address) {
        return Double.longBitsToDouble(RawMemory.getLong(address));
    }

    private long slot(int index) {
        return slots + (long) index * SLOT_BYTES;
    }

    /** Does one step of sorting by score, after the last row was added. Returns whether the rows are in order. */
    boolean sortStep(TieBreak ties, boolean descending) {
        int size = size();
        int moves = fillSlots(size);
        int sign = descending ? -1 : 1;
        for (; runLength < size && moves < MOVES_PER_STEP; moves++) {
            // Round the output index down to the start of the current pair of runs; runLength is a power of two.
            int middle = (outputIndex & -(2 * runLength)) + runLength;
            int pairEnd = Math.min(size, middle + runLength);
            boolean takesLeft = right >= pairEnd || (left < middle && sign * compare(left, right, ties) <= 0);
            long from = slot(takesLeft ? left++ : right++);
            long to = merged + (long) outputIndex++ * SLOT_BYTES;
            RawMemory.putLong(to, RawMemory.getLong(from));
            RawMemory.putLong(to + Double.BYTES, RawMemory.getLong(from + Double.BYTES));
            if (outputIndex == pairEnd) {
                beginMerge();
            }
        }
        return runLength >= size;
    }

    /** Like {@link #sortStep}, but the rows keep their insertion order. */
    boolean indexStep() {
        return fillSlots(size()) < MOVES_PER_STEP;
    }

    /** Creates the slots of the next rows, in insertion order, and returns how many it has created. */
    private int fillSlots(int size) {
        if (slotArraysAddress == 0 && size > 0) {
            slotArraysAddress = OffHeapMemberBuffer.allocate(2L * size * SLOT_BYTES);
            slots = slotArraysAddress;
            merged = slot(size);
        }
        int moves = 0;
        for (; filledSlots < size && moves < MOVES_PER_STEP; moves++, filledSlots++) {
            long row = filledSlots == 0
                    ? data.first()
                    : OffHeapMemberBuffer.next(OffHeapMemberBuffer.next(row(filledSlots - 1)));
            RawMemory.putLong(slot(filledSlots), RawMemory.getLong(OffHeapMemberBuffer.next(row)));
            RawMemory.putLong(slot(filledSlots) + Double.BYTES, row);
        }
        return moves;
    }

    /** Moves on to the next pair of runs. At the end of a pass, swaps the slot arrays and doubles the run length. */
    private void beginMerge() {
        if (outputIndex == size()) {
            long sorted = merged;
            merged = slots;
            slots = sorted;
            runLength *= 2;
            outputIndex = 0;
        }
        left = outputIndex;
        right = outputIndex + runLength;
    }

    private int compare(int one, int other, TieBreak ties) {
        double score = readDouble(slot(one));
        double otherScore = readDouble(slot(other));
        if (score != otherScore) {
            return score < otherScore ? -1 : 1;
        }
        return switch (ties) {
            case UNCHANGED -> 0;
            case BY_MEMBER -> compareBytes(row(one), row(other), 0);
            case BY_DETAIL ->
                compareBytes(OffHeapMemberBuffer.next(row(one)), OffHeapMemberBuffer.next(row(other)), Double.BYTES);
        };
    }

    private static int compareBytes(long one, long other, int skipped) {
        int common = Math.min(OffHeapMemberBuffer.length(one), OffHeapMemberBuffer.length(other)) - skipped;
        int order = RawMemory.compare(one + skipped, other + skipped, common);
        return order == 0 ? OffHeapMemberBuffer.length(one) - OffHeapMemberBuffer.length(other) : order;
    }

    @Override
    public void close() {
        if (slotArraysAddress != 0) {
            OffHeapMemberBuffer.free(slotArraysAddress, 2L * size() * SLOT_BYTES);
            slotArraysAddress = 0;
        }
        data.close();
    }
}
