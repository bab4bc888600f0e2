package io.synap.logs.analysis.duration;

import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A count and a sum for each time step. The steps get wider when too many are in use, so a single wrong time does not
 * widen them. The order of the values does not matter. Confined to one thread.
 */
public final class TimeBucketSums {
    public static final int BUCKETS_MAX = 120;

    /** Each divides the next. After the last one, widths double. */
    private static final long[] WIDTH_SECONDS = {1, 5, 10, 30, 60, 300, 600, 1800, 3600, 10_800, 21_600, 43_200, 86_400
    };

    /** One step's count and sum. */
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

    /** The steps that have values, by their start. */
    public SortedMap<Long, Bucket> byStart() {
        return new TreeMap<>(buckets);
    }
}
