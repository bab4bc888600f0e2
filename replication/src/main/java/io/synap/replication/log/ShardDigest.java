package io.synap.replication.log;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.state.ShardDigestRange;

/**
 * The leader's digest of a sample of a shard, taken between two operations. Followers compare it with their own state
 * to detect divergence. Immutable.
 *
 * <p>This record appears only in Raft entries, never in the operation log. After the record header, from offset 24, it
 * has one i64 each for the shard, the sequence, the range's seed, bits and round, and the digest.
 *
 * @param sequence the sequence of the shard's last operation
 * @param time the leader's time, stored in the header; it tells followers how stale their data is
 */
public record ShardDigest(int shard, long sequence, ShardDigestRange range, long digest, long time) {
    public static final int BYTES = 72;

    private static final int FIELDS_OFFSET = 24;

    /** Writes everything after the length word. */
    void writeTo(long record) {
        RawMemory.putInt(
                record + WalRecordFormat.TYPE_AND_COUNT_OFFSET,
                WalRecordFormat.typeAndCount(WalRecordFormat.DIGEST, 0));
        RawMemory.putLong(record + WalRecordFormat.TIME_OFFSET, time);
        long at = record + FIELDS_OFFSET;
        for (long field : new long[] {shard, sequence, range.seed(), range.bits(), range.round(), digest}) {
            RawMemory.putLong(at, field);
            at += Long.BYTES;
        }
    }

    static ShardDigest read(long record) {
        long at = record + FIELDS_OFFSET;
        return new ShardDigest(
                (int) RawMemory.getLong(at),
                RawMemory.getLong(at + 8),
                new ShardDigestRange(
                        RawMemory.getLong(at + 16), (int) RawMemory.getLong(at + 24), RawMemory.getLong(at + 32)),
                RawMemory.getLong(at + 40),
                WalRecordFormat.time(record));
    }
}
