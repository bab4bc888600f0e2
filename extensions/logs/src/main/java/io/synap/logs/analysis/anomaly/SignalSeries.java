package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.signal.LoggedException;
import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.query.records.LogRecordQuery.Found;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The records of one signal of a service over time. Only steps with records take a cell, and each series widens its own steps. So a
 * rare error keeps its seconds in a log of a week. Confined to one thread.
 */
final class SignalSeries {
    /** The signal type of a series. */
    enum Signal {
        ALL,
        /** Records below the level warn, without failed requests. */
        ROUTINE,
        /** Records from the level error on, without requests. */
        ERRORS,
        MESSAGE,
        REQUESTS,
        STATUS,
        DURATION
    }

    /**
     * Parts that do not apply are empty.
     *
     * @param detail the level and the exception of a message; the name of a duration
     * @param code the HTTP status; the binary exponent of a duration
     */
    record Key(Signal signal, String route, String patternId, String detail, int code) {
        static Key of(Signal signal, String route) {
            return new Key(signal, route, "", "", 0);
        }
    }

    /** The records of one step. */
    static final class Bucket {
        final LogCountBucket records = new LogCountBucket();
        double sum;
        /** An excerpt of the first record; empty if it is not kept. */
        String text = "";

        long first() {
            return records.firstMillis;
        }

        long last() {
            return records.lastMillis;
        }

        long count() {
            return records.count;
        }

        Bucket addAll(Bucket other) {
            text = other.first() < first() ? other.text : text;
            sum += other.sum;
            records.addAll(other.records);
            return this;
        }
    }

    private static final int BUCKET_BYTES = 140;
    private static final int PATTERNS_MAX = 20;
    /** A routine signal with more records is no evidence. */
    private static final int QUOTED_RECORDS_MAX = 32;

    private static final class BucketMap {
        Map<Long, Bucket> buckets = new HashMap<>(2);
        long bucketWidthMillis = 1000;

        Bucket bucketAt(long millis) {
            return buckets.computeIfAbsent(Math.floorDiv(millis, bucketWidthMillis), _ -> new Bucket());
        }

        void downsample(int bucketsMax) {
            while (buckets.size() > bucketsMax) {
                Map<Long, Bucket> narrow = buckets;
                buckets = new HashMap<>();
                narrow.forEach((index, bucket) -> buckets.merge(index >> 1, bucket, Bucket::addAll));
                bucketWidthMillis *= 2;
            }
        }
    }

    Key key;
    final Bucket total = new Bucket();
    final SortedSet<String> patternIds = new TreeSet<>();
    LogEntryLevel level = LogEntryLevel.UNKNOWN;

    // Of the earliest record.
    String patternId = "";
    String template = "";
    String message = "";
    String logger = "";
    boolean isRequest;

    @Nullable
    LoggedException exception;

    /** A long history must not widen the steps of the examined range. */
    private final BucketMap history = new BucketMap();

    private final BucketMap examined = new BucketMap();

    SignalSeries(Key key) {
        this.key = key;
    }

    /** Returns the bytes by which it has grown at most. */
    int add(ServiceSignals.Observation observation, double value, boolean isHistory, int bucketsMax, boolean isEvidence) {
        Found record = observation.record();
        if (observation.millis() < total.first()) {
            total.text = observation.excerpt();
            patternId = record.patternId();
            template = LoggedException.firstLine(record.stored().template());
            exception = observation.exception();
            logger = AnomalyTextFormat.abridge(record.entry().logger());
            message = LoggedException.firstLine(record.entry().message());
            isRequest = observation.request() != null;
        }
        total.records.add(record, observation.millis());

        level = record.entry().level().compareTo(level) > 0 ? record.entry().level() : level;
        if (isEvidence && patternIds.size() < PATTERNS_MAX) {
            patternIds.add(record.patternId());
        }
        BucketMap bucketMap = isHistory ? history : examined;
        Bucket bucket = bucketMap.bucketAt(observation.millis());
        if (observation.millis() < bucket.first()) {
            bucket.text = isEvidence || (key.signal == Signal.MESSAGE && total.count() <= QUOTED_RECORDS_MAX)
                    ? observation.excerpt()
                    : "";
        }
        int bytes = bucket.count() == 0 ? BUCKET_BYTES + bucket.text.length() : 0;
        bucket.records.add(record, observation.millis());
        bucket.sum += value;
        bucketMap.downsample(bucketLimit(bucketsMax));
        return bytes;
    }

    /** A silence shows only between cells, so a whole service gets more. */
    private int bucketLimit(int bucketsMax) {
        return key.signal == Signal.ALL ? 8 * bucketsMax : bucketsMax;
    }

    /** Returns the bytes of the remaining cells. */
    long downsample(int bucketsMax) {
        history.downsample(bucketLimit(bucketsMax));
        examined.downsample(bucketLimit(bucketsMax));
        return allBuckets().mapToLong(bucket -> BUCKET_BYTES + bucket.text.length()).sum();
    }

    /** Moves older cells to the history and drops the oldest. Returns whether any remain. */
    boolean advance(long historyFromMillis, long examinedFromMillis) {
        examined.buckets.values().stream()
                .filter(bucket -> bucket.last() < examinedFromMillis)
                .forEach(bucket -> history.bucketAt(bucket.first()).addAll(bucket));
        examined.buckets.values().removeIf(bucket -> bucket.last() < examinedFromMillis);
        history.buckets.values().removeIf(bucket -> bucket.last() < historyFromMillis);
        return !examined.buckets.isEmpty() || !history.buckets.isEmpty();
    }

    /** For patterns that the miner has merged. */
    SignalSeries addAll(SignalSeries other) {
        total.addAll(other.total);
        other.history.buckets.values().forEach(bucket -> history.bucketAt(bucket.first()).addAll(bucket));
        other.examined.buckets.values().forEach(bucket -> examined.bucketAt(bucket.first()).addAll(bucket));
        return this;
    }

    private Stream<Bucket> allBuckets() {
        return Stream.concat(history.buckets.values().stream(), examined.buckets.values().stream());
    }

    long bucketWidthMillis() {
        return examined.bucketWidthMillis;
    }

    SignalTimeline timeline() {
        return new SignalTimeline(allBuckets());
    }

    /** The sum of several series, in the widest steps among them. */
    static SignalTimeline union(Collection<SignalSeries> all) {
        SignalSeries sum = new SignalSeries(Key.of(Signal.ALL, ""));
        for (SignalSeries series : all) {
            sum.history.bucketWidthMillis = Math.max(sum.history.bucketWidthMillis, series.history.bucketWidthMillis);
            sum.examined.bucketWidthMillis = Math.max(sum.examined.bucketWidthMillis, series.examined.bucketWidthMillis);
        }
        all.forEach(sum::addAll);
        return sum.timeline();
    }
}
