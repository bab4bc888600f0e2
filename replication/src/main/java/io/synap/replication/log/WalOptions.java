package io.synap.replication.log;

import io.synap.replication.segment.WalSegmentHeader;

/**
 * Options and limits of the operation log.
 *
 * @param ringBytes the size of the ring buffer between appending threads and the writer, a power of two
 * @param inlineBytesMax the largest record stored in the ring; a larger one has separate memory, and the ring contains
 *     a reference to it
 * @param appendersMax the maximum number of threads that append; each may have one record between asking for capacity
 *     and appending
 * @param externalBytesMax the limit for records outside the ring, at which callers must wait; each thread may exceed it
 *     by one record
 * @param segmentBytes the size of a log file; a larger record gets a separate file
 * @param syncIntervalMillis the time between two fsyncs under {@link FsyncPolicy#EVERYSEC}
 * @param stepped whether the log has no threads: then its owner calls {@link OperationLog#step}, so that a test with
 *     one thread can repeat a run exactly
 */
public record WalOptions(
        FsyncPolicy fsync,
        int ringBytes,
        int inlineBytesMax,
        int appendersMax,
        long externalBytesMax,
        long segmentBytes,
        long syncIntervalMillis,
        boolean stepped) {
    public WalOptions {
        if (Integer.bitCount(ringBytes) != 1 || ringBytes < 1 << 12) {
            throw new IllegalArgumentException("ringBytes must be a power of two and at least 4096");
        }
        if (inlineBytesMax < 256 || (long) inlineBytesMax * appendersMax > ringBytes / 2) {
            throw new IllegalArgumentException("appendersMax records of inlineBytesMax must fit half the ring");
        }
        if (segmentBytes < WalSegmentHeader.BYTES + 2048 || segmentBytes % 8 != 0) {
            throw new IllegalArgumentException("segmentBytes is too small or not a multiple of 8");
        }
        if (syncIntervalMillis < 1 || externalBytesMax < 1) {
            throw new IllegalArgumentException("limits must be positive");
        }
    }

    public WalOptions(
            FsyncPolicy fsync,
            int ringBytes,
            int inlineBytesMax,
            int appendersMax,
            long externalBytesMax,
            long segmentBytes,
            long syncIntervalMillis) {
        this(
                fsync,
                ringBytes,
                inlineBytesMax,
                appendersMax,
                externalBytesMax,
                segmentBytes,
                syncIntervalMillis,
                /* stepped= */ false);
    }

    /** The bytes that all threads together may append after their capacity checks. */
    long reserveBytes() {
        return (long) inlineBytesMax * appendersMax;
    }

    public static WalOptions defaults() {
        return new WalOptions(FsyncPolicy.EVERYSEC, 16 << 20, 64 << 10, 32, 64L << 20, 64L << 20, 1000);
    }

    /** Options for a log without any appends. */
    public static WalOptions empty() {
        return new WalOptions(
                FsyncPolicy.OS,
                1 << 12,
                /* inlineBytesMax= */ 256,
                /* appendersMax= */ 1,
                /* externalBytesMax= */ 1,
                64 << 10,
                /* syncIntervalMillis= */ 1000);
    }

    /** The same log without threads. */
    public WalOptions inSteps() {
        return new WalOptions(
                fsync,
                ringBytes,
                inlineBytesMax,
                appendersMax,
                externalBytesMax,
                segmentBytes,
                syncIntervalMillis,
                /* stepped= */ true);
    }

    public WalOptions withSegmentBytes(long bytes) {
        return new WalOptions(
                fsync, ringBytes, inlineBytesMax, appendersMax, externalBytesMax, bytes, syncIntervalMillis, stepped);
    }
}
