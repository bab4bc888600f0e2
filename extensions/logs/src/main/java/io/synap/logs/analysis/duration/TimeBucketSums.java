package io.synap.logs.analysis.duration;

import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A count and a sum per time bucket. Buckets widen when too many are occupied, so a single outlier timestamp does not
 * coarsen them. Insertion order does not matter. Confined to one thread.
 */
public final class TimeBucketSums {
    public static final int BUCKETS_MAX = 120;

    /** The bucket widths, each dividing the next. Beyond the last one, widths double. */
    private static final long[] WIDTH_SECONDS = {1, 5, 10, 30, 60, 300, 600, 1800, 3600, 10_800, 21_600, 43_200, 86_400
    };

    /** The count and sum of one time bucket. */
    public static final class Bucket {
        private long count;
        private double sum;

        public long count() {
            return count;
        }

        public double sum() {
            return sum;
        }
    }

    private Map<Long, Bucket> buckets = new HashMap<>();
    private long widthMillis = 1000;
    private int widenings;

    public void add(long timeMillis, double value) {
        add(timeMillis, 1, value);
        while (buckets.size() > BUCKETS_MAX) {
            widthMillis = ++widenings < WIDTH_SECONDS.length ? WIDTH_SECONDS[widenings] * 1000 : widthMillis * 2;
            Map<Long, Bucket> narrow = buckets;
            buckets = new HashMap<>();
            narrow.forEach((start, bucket) -> add(start, bucket.count, bucket.sum));
        }
    }

    private void add(long timeMillis, long count, double sum) {
        Bucket bucket = buckets.computeIfAbsent(timeMillis - Math.floorMod(timeMillis, widthMillis), _ -> new Bucket());
        bucket.count += count;
        bucket.sum += sum;
    }

    public long widthMillis() {
        return widthMillis;
    }

    /** Returns the non-empty buckets by start time. */
    public SortedMap<Long, Bucket> byStart() {
        return new TreeMap<>(buckets);
    }
}
