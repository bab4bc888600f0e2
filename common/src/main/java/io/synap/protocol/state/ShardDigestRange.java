package io.synap.protocol.state;

import java.util.function.LongUnaryOperator;

/**
 * The sample of a shard that one digest covers. Replicas compare digests (hashes of their data) to detect divergence.
 * The shard is divided into 2<sup>bits</sup> parts, and each round of comparison selects the next part.
 *
 * <p>Keys are assigned to parts by the top bits of their hash, list elements round-robin by index, and numbered items
 * (such as stream offsets) round-robin in blocks. This is independent of the storage layout, so all replicas sample the
 * same data. Immutable.
 *
 * @param seed the seed of the key hash
 */
public record ShardDigestRange(long seed, int bits, long round) {
    /** The range that covers the whole shard. */
    public static final ShardDigestRange ALL = new ShardDigestRange(/* seed= */ 0, /* bits= */ 0, /* round= */ 0);

    // The approximate maximum size of one part.
    private static final long PART_KEYS_MAX = 4 << 10;
    private static final long PART_BYTES_MAX = 2 << 20;

    /**
     * Returns the range for a round. The part count is the smallest power of two that keeps an average part below
     * {@link #PART_KEYS_MAX} and {@link #PART_BYTES_MAX}.
     */
    public static ShardDigestRange forRound(long seed, long keys, long bytes, long round) {
        return new ShardDigestRange(
                seed,
                Long.SIZE - Long.numberOfLeadingZeros(Math.max(keys / PART_KEYS_MAX, bytes / PART_BYTES_MAX)),
                round);
    }

    /** Numbered items are assigned to parts in blocks of 256, so that a digest reads contiguous memory. */
    private static final int BLOCK_BITS = 8;

    /** The lowest hash of the part's keys. */
    public long firstHash() {
        return bits == 0 ? 0 : round << (64 - bits);
    }

    public boolean containsHash(long hash) {
        return bits == 0 || (hash ^ firstHash()) >>> (64 - bits) == 0;
    }

    /** Returns the first list index in this part. The others follow at intervals of {@link #partCount}. */
    public int firstListIndex() {
        return (int) (round & (partCount() - 1));
    }

    public int partCount() {
        return 1 << bits;
    }

    public boolean containsItem(long number) {
        return blocksToSkip(number) == 0;
    }

    /**
     * Returns the number of blocks from the item's block to the next block of this part; 0 if the item is in this part.
     */
    private long blocksToSkip(long number) {
        return (round - (number >>> BLOCK_BITS)) & (partCount() - 1);
    }

    /**
     * Returns the first existing item number in this part that is at least {@code from}; negative if there is none.
     *
     * @param ceiling returns the first existing item number that is at least its argument
     */
    public long firstItemAtOrAfter(long from, LongUnaryOperator ceiling) {
        long number = ceiling.applyAsLong(from);
        while (number >= 0 && !containsItem(number)) {
            number = ceiling.applyAsLong(((number >>> BLOCK_BITS) + blocksToSkip(number)) << BLOCK_BITS);
        }
        return number;
    }

    /**
     * Selects the slice to check of an object that is too large for one round. The index advances after each cycle
     * through all parts.
     */
    public int sliceIndex(int sliceCount) {
        return (int) Long.remainderUnsigned(round >>> bits, sliceCount);
    }
}
