package io.synap.analysis.correlation;

import java.util.Arrays;
import java.util.stream.IntStream;

/** Times in milliseconds. Of those in one step it keeps the first; the step grows when there are too many. Confined to one thread. */
final class Moments {
    private long[] times = new long[2];
    private int size;
    private long stepMillis = 1;

    /** Returns by how many places it has grown. */
    int add(long millis) {
        int places = times.length;
        if (size == places) {
            compact();
            times = size > places / 2 ? Arrays.copyOf(times, 2 * places) : times;
        }
        times[size++] = millis;
        return times.length - places;
    }

    int places() {
        return times.length;
    }

    long stepMillis() {
        return stepMillis;
    }

    /** Frees half of its places. */
    void halve() {
        int places = Math.max(2, times.length / 2);
        for (compact(); size > places * 3 / 4 + 1; compact()) {
            stepMillis *= 2;
        }
        times = Arrays.copyOf(times, places);
    }

    private void compact() {
        Arrays.sort(times, 0, size);
        int kept = 0;
        for (int i = 0; i < size; i++) {
            if (kept == 0 || Math.floorDiv(times[i], stepMillis) != Math.floorDiv(times[kept - 1], stepMillis)) {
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
    static int indexFrom(long[] times, long millis) {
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

    /** At most so many, evenly spread. */
    static long[] sample(long[] times, int max) {
        int count = Math.min(times.length, max);
        return IntStream.range(0, count)
                .mapToLong(i -> times[(int) ((long) i * times.length / count)])
                .toArray();
    }
}
