package io.synap.engine.queue;

import io.synap.engine.image.ShardImageItemWriter;
import io.synap.engine.memory.KeyHash;
import io.synap.protocol.oplog.OperationBodyReader;
import java.util.Arrays;

/**
 * The sliding window of a queue's rate limit: its recent deliveries, oldest first. Confined to its shard's lock.
 *
 * <p>The deliveries of one slice of the period share an entry, which has the time of the latest of them. A delivery
 * therefore counts for at least the period, and for at most one slice longer. The limit is strict, and the memory does
 * not depend on the rate.
 *
 * <p>Times are whole milliseconds, so an entry still counts in the millisecond in which its period ends.
 */
final class DeliveryRateWindow {
    static final int SLICES = 64;

    /** A period can begin and end within a slice. Only a changed period needs more entries; then the oldest merge. */
    static final int ENTRIES_MAX = SLICES + 2;

    static final int IMAGE_BYTES_MAX = 1 + ENTRIES_MAX * 2 * Long.BYTES;

    private long[] times = new long[2];
    private long[] counts = new long[2];
    private int size;
    private long total;

    DeliveryRateWindow copy() {
        DeliveryRateWindow copy = new DeliveryRateWindow();
        copy.times = times.clone();
        copy.counts = counts.clone();
        copy.size = size;
        copy.total = total;
        return copy;
    }

    /** The deliveries of all entries, including those that have expired but are not removed yet. */
    long total() {
        return total;
    }

    /** The deliveries that count at this time. */
    long countAt(long now, long periodMillis) {
        long count = total;
        for (int i = 0; i < size && expiry(i, periodMillis) <= now; i++) {
            count -= counts[i];
        }
        return count;
    }

    /** When fewer than {@code rateMax} deliveries will count; Long.MAX_VALUE if the total is already below that. */
    long reopensAt(long rateMax, long periodMillis) {
        int expired = 0;
        for (long count = total; count >= rateMax; expired++) {
            count -= counts[expired];
        }
        return expired == 0 ? Long.MAX_VALUE : expiry(expired - 1, periodMillis);
    }

    /** Counts deliveries. The time must not be before that of an earlier call. */
    void add(long deliveries, long now, long periodMillis) {
        removeExpired(now, periodMillis);
        long sliceMillis = Math.ceilDiv(periodMillis, SLICES);
        if (size == 0 || times[size - 1] / sliceMillis != now / sliceMillis) {
            appendEmptyEntry();
        }
        times[size - 1] = now;
        counts[size - 1] += deliveries;
        total += deliveries;
    }

    void removeExpired(long now, long periodMillis) {
        int expired = 0;
        while (expired < size && expiry(expired, periodMillis) <= now) {
            total -= counts[expired++];
        }
        removeFirst(expired);
    }

    private long expiry(int entry, long periodMillis) {
        return times[entry] + periodMillis + 1;
    }

    private void appendEmptyEntry() {
        if (size == ENTRIES_MAX) {
            counts[1] += counts[0];
            removeFirst(1);
        } else if (size == times.length) {
            times = Arrays.copyOf(times, Math.min(ENTRIES_MAX, 2 * size));
            counts = Arrays.copyOf(counts, times.length);
        }
        counts[size++] = 0;
    }

    private void removeFirst(int entries) {
        if (entries > 0) {
            size -= entries;
            System.arraycopy(times, entries, times, 0, size);
            System.arraycopy(counts, entries, counts, 0, size);
        }
    }

    /** Writes a u8 number of entries, and for each the i64 time and the i64 number of deliveries. */
    void write(ShardImageItemWriter body) {
        body.putByte(size);
        for (int i = 0; i < size; i++) {
            body.putLong(times[i]).putLong(counts[i]);
        }
    }

    /** Reads the format of {@link #write} into an empty window. */
    void restore(OperationBodyReader body) {
        for (int left = body.getByte(); left > 0; left--) {
            appendEmptyEntry();
            times[size - 1] = body.getLong();
            counts[size - 1] = body.getLong();
            total += counts[size - 1];
        }
    }

    long digest(long state) {
        long digest = state;
        for (int i = 0; i < size; i++) {
            digest = KeyHash.mix(KeyHash.mix(digest, times[i]), counts[i]);
        }
        return digest;
    }
}
