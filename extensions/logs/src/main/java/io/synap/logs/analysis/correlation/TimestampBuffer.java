package io.synap.logs.analysis.correlation;

import java.util.Arrays;
import java.util.stream.IntStream;

/** A growable set of millisecond timestamps that drops the oldest when it is shrunk. Confined to one thread. */
final class TimestampBuffer {
    private long[] times = new long[2];
    private int size;
    private long sinceMillis = Long.MIN_VALUE;

    /** Adds a timestamp and returns the increase in capacity. */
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

    /** Returns the time from which no timestamp has been dropped. */
    long sinceMillis() {
        return sinceMillis;
    }

    /** Halves the capacity, dropping the oldest timestamps if necessary. */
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
        int distinctCount = 0;
        for (int i = 0; i < size; i++) {
            if (distinctCount == 0 || times[i] != times[distinctCount - 1]) {
                times[distinctCount++] = times[i];
            }
        }
        size = distinctCount;
    }

    /** Returns the distinct timestamps in ascending order. */
    long[] sorted() {
        compact();
        return Arrays.copyOf(times, size);
    }

    /** Returns the index of the first sorted timestamp at or after {@code millis}. */
    static int lowerBound(long[] times, long millis) {
        int searchResult = Arrays.binarySearch(times, millis);
        return searchResult >= 0 ? searchResult : -searchResult - 1;
    }

    /** The times that follow a pause of more than this length. */
    static long[] onsets(long[] times, long pauseMillis) {
        return IntStream.range(0, times.length)
                .filter(i -> i == 0 || times[i] - times[i - 1] > pauseMillis)
                .mapToLong(i -> times[i])
                .toArray();
    }

    /** Returns up to {@code max} evenly spaced elements, starting at index {@code from}. */
    static long[] sample(long[] times, int from, int max) {
        long length = (long) times.length - from;
        long[] sample = new long[(int) Math.min(length, max)];
        Arrays.setAll(sample, i -> times[from + (int) (i * length / sample.length)]);
        return sample;
    }
}
