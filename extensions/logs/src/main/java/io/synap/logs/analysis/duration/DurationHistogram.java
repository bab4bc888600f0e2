package io.synap.logs.analysis.duration;

import io.synap.logs.store.Varints;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;

/**
 * A mergeable histogram of durations with logarithmic buckets. Each bucket is 1.5 % wider than the previous one, so
 * percentiles have a relative error of at most 0.75 %. 2,400 buckets cover one nanosecond to
 * 30 days. Confined to one thread.
 */
public final class DurationHistogram {
    private static final double LOG_GROWTH = Math.log(1.015);
    private static final double MILLIS_MIN = 1e-6;
    private static final int SPARE_BUCKETS = 32;

    /** The base for delta-encoded bucket indexes. It is below the index of {@link #MILLIS_MIN}. */
    private static final int LOWEST_BUCKET = -1000;

    private long[] buckets = new long[0];
    private int firstBucket;
    private long zeros;
    private long count;
    private double total;
    private double min = Double.MAX_VALUE;
    private double max;

    public void add(double millis) {
        count++;
        total += millis;
        min = Math.min(min, millis);
        max = Math.max(max, millis);
        if (millis < MILLIS_MIN) {
            zeros++;
            return;
        }
        int bucket = (int) Math.floor(Math.log(millis) / LOG_GROWTH);
        growToInclude(bucket);
        buckets[bucket - firstBucket]++;
    }

    private void growToInclude(int bucket) {
        if (buckets.length == 0) {
            firstBucket = bucket;
        }
        if (bucket < firstBucket || bucket >= firstBucket + buckets.length) {
            int first = bucket < firstBucket ? bucket - SPARE_BUCKETS : firstBucket;
            int end = bucket < firstBucket ? firstBucket + buckets.length : bucket + SPARE_BUCKETS;
            long[] wider = new long[end - first];
            System.arraycopy(buckets, 0, wider, firstBucket - first, buckets.length);
            buckets = wider;
            firstBucket = first;
        }
    }

    /** Serializes the totals, then each non-empty bucket as an index delta and a count. */
    public void write(ByteArrayOutputStream out) {
        out.writeBytes(ByteBuffer.allocate(3 * Double.BYTES)
                .putDouble(total)
                .putDouble(min)
                .putDouble(max)
                .array());
        Varints.put(out, count);
        Varints.put(out, zeros);
        for (int i = 0, previous = LOWEST_BUCKET; i < buckets.length; i++) {
            if (buckets[i] > 0) {
                Varints.put(out, (long) firstBucket + i - previous);
                Varints.put(out, buckets[i]);
                previous = firstBucket + i;
            }
        }
    }

    /** Losslessly merges a histogram serialized by {@link #write}, consuming the rest of the buffer. */
    public void merge(ByteBuffer in) {
        total += in.getDouble();
        min = Math.min(min, in.getDouble());
        max = Math.max(max, in.getDouble());
        count += Varints.number(in);
        zeros += Varints.number(in);
        for (int bucket = LOWEST_BUCKET; in.hasRemaining(); ) {
            bucket += (int) Varints.number(in);
            growToInclude(bucket);
            buckets[bucket - firstBucket] += Varints.number(in);
        }
    }

    /** Returns the heap size of the bucket array. */
    public int bytes() {
        return buckets.length * Long.BYTES;
    }

    public long count() {
        return count;
    }

    public double total() {
        return total;
    }

    public double max() {
        return max;
    }

    /** Returns the approximate nearest-rank percentile. */
    public double percentile(int percent) {
        long remaining = Math.ceilDiv(count * percent, 100) - zeros;
        for (int i = 0; i < buckets.length && remaining > 0; i++) {
            remaining -= buckets[i];
            if (remaining <= 0) {
                return Math.clamp(Math.exp((firstBucket + i + 0.5) * LOG_GROWTH), min, max);
            }
        }
        return 0;
    }
}
