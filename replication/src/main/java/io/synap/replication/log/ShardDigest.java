package io.synap.replication.log;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.state.ShardDigestRange;

/**
 * The leader's digest of a sample of a shard, between two operations. Immutable.
 *
 * <p>It is a record of Raft entries, and never of a log on disk: after the header, at 24, an i64 each for the shard,
 * its sequence, the sample's seed, bits and round, and the digest.
 *
 * @param sequence the shard's last operation
 * @param time the leader's time, in the header; it tells other members how old their data is
 */
public record ShardDigest(int shard, long sequence, ShardDigestRange sample, long digest, long time) {
    public static final int BYTES = 72;

    private static final int FIRST = 24;

    /** Writes everything after the length word. */
    void writeTo(long record) {
        RawMemory.putInt(
                record + WalRecordFormat.TYPE_AND_COUNT, WalRecordFormat.typeAndCount(WalRecordFormat.CHECK, 0));
        RawMemory.putLong(record + WalRecordFormat.TIME, time);
        long at = record + FIRST;
        for (long each : new long[] {shard, sequence, sample.seed(), sample.bits(), sample.round(), digest}) {
            RawMemory.putLong(at, each);
            at += Long.BYTES;
        }
    }

    static ShardDigest read(long record) {
        long at = record + FIRST;
        return new ShardDigest(
                (int) RawMemory.getLong(at),
                RawMemory.getLong(at + 8),
                new ShardDigestRange(
                        RawMemory.getLong(at + 16), (int) RawMemory.getLong(at + 24), RawMemory.getLong(at + 32)),
                RawMemory.getLong(at + 40),
                WalRecordFormat.time(record));
    }
}
