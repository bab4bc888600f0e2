package io.synap.analysis.duration;

/**
 * The distribution of durations. Each bucket is 1.5 % wider than the one before, so a percentile is within 0.75 % of the
 * exact one. From a nanosecond to {@link Durations#MILLIS_MAX} there are 2,400 buckets. Confined to one thread.
 */
final class Histogram {
    private static final double LOG_GROWTH = Math.log(1.015);
    private static final double MILLIS_MIN = 1e-6;
    private static final int SPARE_BUCKETS = 32;

    private int[] buckets = new int[0];
    private int firstBucket;
    private long zeros;
    private long count;
    private double total;
    private double min = Double.MAX_VALUE;
    private double max;

    void add(double millis) {
        count++;
        total += millis;
        min = Math.min(min, millis);
        max = Math.max(max, millis);
        if (millis < MILLIS_MIN) {
            zeros++;
            return;
        }
        int bucket = (int) Math.floor(Math.log(millis) / LOG_GROWTH);
        if (buckets.length == 0) {
            firstBucket = bucket;
        }
        if (bucket < firstBucket || bucket >= firstBucket + buckets.length) {
            int first = bucket < firstBucket ? bucket - SPARE_BUCKETS : firstBucket;
            int end = bucket < firstBucket ? firstBucket + buckets.length : bucket + SPARE_BUCKETS;
            int[] wider = new int[end - first];
            System.arraycopy(buckets, 0, wider, firstBucket - first, buckets.length);
            buckets = wider;
            firstBucket = first;
        }
        buckets[bucket - firstBucket]++;
    }

    long count() {
        return count;
    }

    double total() {
        return total;
    }

    double max() {
        return max;
    }

    /** The least value that is not exceeded by this many percent of all. */
    double percentile(int percent) {
        long left = Math.ceilDiv(count * percent, 100) - zeros;
        for (int i = 0; i < buckets.length && left > 0; i++) {
            left -= buckets[i];
            if (left <= 0) {
                return Math.clamp(Math.exp((firstBucket + i + 0.5) * LOG_GROWTH), min, max);
            }
        }
        return 0;
    }
}
