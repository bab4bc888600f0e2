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
    public static final int STEPS_MAX = 120;

    /** Each divides the next. After the last one, widths double. */
    private static final long[] WIDTH_SECONDS = {1, 5, 10, 30, 60, 300, 600, 1800, 3600, 10_800, 21_600, 43_200, 86_400
    };

    /** One step's count and sum. */
    public static final class Step {
        private long count;
        private double sum;

        public long count() {
            return count;
        }

        public double sum() {
            return sum;
        }
    }

    private Map<Long, Step> steps = new HashMap<>();
    private long widthMillis = 1000;
    private int widenings;

    public void add(long timeMillis, double value) {
        add(timeMillis, 1, value);
        while (steps.size() > STEPS_MAX) {
            widthMillis = ++widenings < WIDTH_SECONDS.length ? WIDTH_SECONDS[widenings] * 1000 : widthMillis * 2;
            Map<Long, Step> narrow = steps;
            steps = new HashMap<>();
            narrow.forEach((start, step) -> add(start, step.count, step.sum));
        }
    }

    private void add(long timeMillis, long count, double sum) {
        Step step = steps.computeIfAbsent(timeMillis - Math.floorMod(timeMillis, widthMillis), _ -> new Step());
        step.count += count;
        step.sum += sum;
    }

    public long widthMillis() {
        return widthMillis;
    }

    /** The steps that have values, by their start. */
    public SortedMap<Long, Step> byStart() {
        return new TreeMap<>(steps);
    }
}
