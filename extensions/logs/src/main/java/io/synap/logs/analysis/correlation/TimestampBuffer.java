package io.synap.logs.analysis.correlation;

import java.util.Arrays;
import java.util.stream.IntStream;

/** Timestamps in milliseconds. When there are too many, it keeps the latest. Confined to one thread. */
final class TimestampBuffer {
    private long[] times = new long[2];
    private int size;
    private long sinceMillis = Long.MIN_VALUE;

    /** Returns by how many places it has grown. */
    int add(long millis) {
        if (millis < sinceMillis) {
            return 0;
        }
        int capacity = times.length;
        if (size == capacity) {
            compact();
            times = size > capacity / 2 ? Arrays.copyOf(times, 2 * capacity) : times;
        }
        times[size++] = millis;
        return times.length - capacity;
    }

    int capacity() {
        return times.length;
    }

    /** It has all times from this one on. */
    long sinceMillis() {
        return sinceMillis;
    }

    /** Frees half of its places. */
    void halve() {
        int capacity = Math.max(2, times.length / 2);
        compact();
        int dropped = Math.max(0, size - capacity * 3 / 4);
        sinceMillis = dropped == 0 ? sinceMillis : times[dropped - 1] + 1;
        times = Arrays.copyOfRange(times, dropped, dropped + capacity);
        size -= dropped;
    }

    private void compact() {
        Arrays.sort(times, 0, size);
        int kept = 0;
        for (int i = 0; i < size; i++) {
            if (kept == 0 || times[i] != times[kept - 1]) {
                times[kept++] = times[i];
            }
        }
        size = kept;
    }

    /** Ascending, and each once. */
    long[] sorted() {
        compact();
        return Arrays.copyOf(times, size);
    }

    /** The index of the first of these ascending times that is not before this one. */
    static int lowerBound(long[] times, long millis) {
        int found = Arrays.binarySearch(times, millis);
        return found >= 0 ? found : -found - 1;
    }

    /** The times that follow a pause of more than this length. */
    static long[] onsets(long[] times, long pauseMillis) {
        return IntStream.range(0, times.length)
                .filter(i -> i == 0 || times[i] - times[i - 1] > pauseMillis)
                .mapToLong(i -> times[i])
                .toArray();
    }

    /** At most so many of the times from an index on, evenly spread. */
    static long[] sample(long[] times, int from, int max) {
        long length = (long) times.length - from;
        long[] sample = new long[(int) Math.min(length, max)];
        Arrays.setAll(sample, i -> times[from + (int) (i * length / sample.length)]);
        return sample;
    }
}
