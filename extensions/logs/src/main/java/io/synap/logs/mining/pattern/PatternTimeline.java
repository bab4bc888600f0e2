package io.synap.logs.mining.pattern;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Entry counts over time in a bounded number of buckets. Entries are counted per minute; when a tier is full, minutes
 * roll up into hours, hours into days, and so on. Each entry goes to one of three lanes by the skew between its
 * timestamp and its receive time. Lanes have separate capacity, so wrong clocks and old files do not coarsen recent
 * data. Confined to one thread.
 */
final class PatternTimeline {
    /** The estimated heap size without the buckets. */
    private static final int FIXED_BYTES = 104;

    /** Buckets can overlap, but each entry is counted in exactly one. */
    record Bucket(long startMs, long widthMs, long count) {}

    /** The largest plausible timestamp skew. It exceeds the difference between any two time zones. */
    static final long NEAR_MILLIS = Duration.ofHours(27).toMillis();

    private static final long MINUTE_MILLIS = 60_000;
    private static final long AHEAD_MILLIS = 5 * MINUTE_MILLIS;

    /**
     * The bucket width of each tier: a minute, an hour, a day, 30 days, 360 days and a century. An int of minutes spans
     * 42 century buckets.
     */
    private static final int[] WIDTH_MINUTES = {1, 60, 1_440, 43_200, 518_400, 51_840_000};

    /** The bucket limit of each tier, per lane. */
    private static final int[] BUCKETS_MAX = {150, 90, 75, 30, 15, Integer.MAX_VALUE};

    private static final int TIERS = WIDTH_MINUTES.length;

    /**
     * The lane for timestamps from {@link #NEAR_MILLIS} before the receive time to {@link #AHEAD_MILLIS} after it. Its
     * oldest buckets roll up first.
     */
    private static final int LANE_CURRENT = 0;

    /**
     * The lane for timestamps further in the future, up to {@link #NEAR_MILLIS}, as with a wrong time zone. Its oldest
     * buckets roll up first.
     */
    private static final int LANE_AHEAD = 1;

    /**
     * The lane for all other timestamps. Its smallest buckets roll up first, so that stray timestamps lose resolution
     * before the dense entries of an uploaded old file do.
     */
    private static final int LANE_FAR = 2;

    /** The buckets, indexed by {@code lane * TIERS + tier}. */
    private final @Nullable SortedCountMap[] tiers = new SortedCountMap[(LANE_FAR + 1) * TIERS];

    private static int lane(long timeMillis, long receivedMillis) {
        long skewMillis = timeMillis - receivedMillis;
        return skewMillis < -NEAR_MILLIS || skewMillis > NEAR_MILLIS
                ? LANE_FAR
                : skewMillis > AHEAD_MILLIS ? LANE_AHEAD : LANE_CURRENT;
    }

    private static int minute(long timeMillis) {
        return Math.clamp(timeMillis / MINUTE_MILLIS, 0, Integer.MAX_VALUE);
    }

    /** Returns the index of the finest tier with a bucket that covers an entry, or -1. */
    private int coveringTier(long timeMillis, long receivedMillis) {
        int first = lane(timeMillis, receivedMillis) * TIERS;
        for (int tier = 0; tier < TIERS; tier++) {
            SortedCountMap buckets = tiers[first + tier];
            if (buckets != null && buckets.find(minute(timeMillis) / WIDTH_MINUTES[tier]) >= 0) {
                return first + tier;
            }
        }
        return -1;
    }

    boolean covers(long timeMillis, long receivedMillis) {
        return coveringTier(timeMillis, receivedMillis) >= 0;
    }

    /** Subtracts an entry that the timeline {@link #covers}. */
    void subtract(long timeMillis, long receivedMillis) {
        int index = coveringTier(timeMillis, receivedMillis);
        tier(index).decrement(minute(timeMillis) / WIDTH_MINUTES[index % TIERS]);
    }

    void add(long timeMillis, long receivedMillis) {
        int lane = lane(timeMillis, receivedMillis);
        int minute = minute(timeMillis);
        SortedCountMap hours = tiers[lane * TIERS + 1];
        // If this hour is already rolled up, count the entry there.
        if (hours != null && hours.find(minute / WIDTH_MINUTES[1]) >= 0) {
            hours.add(minute / WIDTH_MINUTES[1], 1);
        } else {
            addToTier(lane * TIERS, minute, 1);
        }
    }

    private void addToTier(int index, int key, long count) {
        SortedCountMap buckets = tier(index);
        buckets.add(key, count);
        int tier = index % TIERS;
        if (buckets.size() <= BUCKETS_MAX[tier]) {
            return;
        }
        int ratio = WIDTH_MINUTES[tier + 1] / WIDTH_MINUTES[tier];
        // Roll up until the tier is 80 % full, to amortize the work.
        while (buckets.size() > BUCKETS_MAX[tier] / 5 * 4) {
            int from = index / TIERS == LANE_FAR ? smallestGroupStart(buckets, ratio) : 0;
            int coarserKey = buckets.key(from) / ratio;
            addToTier(index + 1, coarserKey, buckets.remove(from, groupEnd(buckets, from, ratio)));
        }
    }

    /** Returns the start index of the roll-up group with the fewest entries. */
    private static int smallestGroupStart(SortedCountMap buckets, int ratio) {
        int smallestGroupStart = 0;
        long least = Long.MAX_VALUE;
        for (int from = 0, to; from < buckets.size() && least > 1; from = to) {
            to = groupEnd(buckets, from, ratio);
            long sum = 0;
            for (int i = from; i < to; i++) {
                sum += buckets.count(i);
            }
            if (sum < least) {
                least = sum;
                smallestGroupStart = from;
            }
        }
        return smallestGroupStart;
    }

    /**
     * Returns the exclusive end index of a roll-up group: the buckets that fall into the same bucket of the next tier.
     *
     * @param ratio the next tier's bucket width divided by this tier's
     */
    private static int groupEnd(SortedCountMap buckets, int from, int ratio) {
        long limit = (buckets.key(from) / ratio + 1L) * ratio;
        int to = from + 1;
        while (to < buckets.size() && buckets.key(to) < limit) {
            to++;
        }
        return to;
    }

    private SortedCountMap tier(int index) {
        SortedCountMap buckets = tiers[index];
        if (buckets == null) {
            buckets = new SortedCountMap();
            tiers[index] = buckets;
        }
        return buckets;
    }

    void addAll(PatternTimeline other) {
        for (int index = 0; index < tiers.length; index++) {
            SortedCountMap buckets = other.tiers[index];
            for (int i = 0; buckets != null && i < buckets.size(); i++) {
                addToTier(index, buckets.key(i), buckets.count(i));
            }
        }
    }

    /** Returns the non-empty buckets, earliest first. */
    List<Bucket> buckets() {
        Map<Bucket, Long> counts =
                new TreeMap<>(Comparator.comparingLong(Bucket::startMs).thenComparingLong(bucket -> -bucket.widthMs()));
        for (int index = 0; index < tiers.length; index++) {
            SortedCountMap buckets = tiers[index];
            long width = WIDTH_MINUTES[index % TIERS] * MINUTE_MILLIS;
            for (int i = 0; buckets != null && i < buckets.size(); i++) {
                counts.merge(new Bucket(buckets.key(i) * width, width, 0), buckets.count(i), Long::sum);
            }
        }
        List<Bucket> result = new ArrayList<>();
        counts.forEach((span, count) -> result.add(new Bucket(span.startMs(), span.widthMs(), count)));
        return result;
    }

    int bytes() {
        int bytes = FIXED_BYTES;
        for (SortedCountMap buckets : tiers) {
            bytes += buckets == null ? 0 : buckets.bytes();
        }
        return bytes;
    }

    /** An array with the index and the buckets of each tier in use. */
    void write(JsonGenerator json) throws IOException {
        json.writeStartArray();
        for (int index = 0; index < tiers.length; index++) {
            if (tiers[index] != null) {
                json.writeNumber(index);
                tier(index).write(json);
            }
        }
        json.writeEndArray();
    }

    void read(JsonNode json) {
        for (int i = 0; i < json.size(); i += 2) {
            tier(json.path(i).intValue()).read(json.path(i + 1));
        }
    }
}
