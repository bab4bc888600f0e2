package io.synap.replication.log;

import io.synap.protocol.memory.Memory;
import io.synap.protocol.state.Sample;

/**
 * The leader's digest of a sample of a shard, between two operations. Immutable.
 *
 * <p>It is a record of Raft entries, and never of a log on disk: after the header, at 24, an i64 each for the shard,
 * its sequence, the sample's seed, bits and round, and the digest.
 *
 * @param sequence the shard's last operation
 * @param time the leader's time, in the header; it tells other members how old their data is
 */
public record StateCheck(int shard, long sequence, Sample sample, long digest, long time) {
    public static final int BYTES = 72;

    private static final int FIRST = 24;

    /** Writes everything after the length word. */
    void writeTo(long record) {
        Memory.putInt(record + RecordFormat.TYPE_AND_COUNT, RecordFormat.typeAndCount(RecordFormat.CHECK, 0));
        Memory.putLong(record + RecordFormat.TIME, time);
        long at = record + FIRST;
        for (long each : new long[] {shard, sequence, sample.seed(), sample.bits(), sample.round(), digest}) {
            Memory.putLong(at, each);
            at += Long.BYTES;
        }
    }

    static StateCheck read(long record) {
        long at = record + FIRST;
        return new StateCheck(
                (int) Memory.getLong(at),
                Memory.getLong(at + 8),
                new Sample(Memory.getLong(at + 16), (int) Memory.getLong(at + 24), Memory.getLong(at + 32)),
                Memory.getLong(at + 40),
                RecordFormat.time(record));
    }
}
