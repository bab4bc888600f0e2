package io.synap.server.core.metrics;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The last {@value #SAMPLES_MAX} samples of the values that the console draws, in a ring buffer for each line.
 * Thread-safe. It is local to this node, and is lost when the node stops.
 */
public final class ChartHistory {
    static final int SAMPLES_MAX = 360;
    /** The number of queues and groups with a history. One that has a history keeps it while it exists. */
    static final int SUBJECTS_MAX = 300;

    private final LongSupplier nanoTime;

    // Guarded by this. Sample n is at index n % SAMPLES_MAX, and NaN is a gap.
    private final long[] sampleNanos = new long[SAMPLES_MAX];
    private final Map<ChartSubject, Map<String, float[]>> subjects = new HashMap<>();
    private long sampleCount;

    public ChartHistory(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        subjects.put(ChartSubject.SERVER, new HashMap<>());
    }

    /** Adds the values of each subject by their line. A queue or a group that has none loses its history. */
    synchronized void add(Map<ChartSubject, Map<String, Double>> sample) {
        int index = index(sampleCount++);
        sampleNanos[index] = nanoTime.getAsLong();
        subjects.keySet().removeIf(subject -> !subject.equals(ChartSubject.SERVER) && !sample.containsKey(subject));
        for (ChartSubject subject : sample.keySet()) {
            if (subjects.size() <= SUBJECTS_MAX) {
                subjects.computeIfAbsent(subject, _ -> new HashMap<>());
            }
        }
        subjects.forEach((subject, lines) -> store(lines, index, sample.getOrDefault(subject, Map.of())));
    }

    private static void store(Map<String, float[]> lines, int index, Map<String, Double> values) {
        values.keySet().forEach(name -> lines.computeIfAbsent(name, _ -> emptyLine()));
        lines.forEach((name, line) ->
                line[index] = values.getOrDefault(name, Double.NaN).floatValue());
        // The lines of cluster members come and go.
        lines.values().removeIf(line -> Float.isNaN(line[index]) && isEmpty(line));
    }

    private static float[] emptyLine() {
        float[] line = new float[SAMPLES_MAX];
        Arrays.fill(line, Float.NaN);
        return line;
    }

    private static boolean isEmpty(float[] line) {
        for (float value : line) {
            if (!Float.isNaN(value)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns the samples of the last {@code spanMillis}, oldest first, by their JSON names. They have ages instead of
     * times, so that the reader's clock may differ.
     */
    public synchronized Map<String, Object> read(ChartSubject subject, long spanMillis) {
        long now = nanoTime.getAsLong();
        List<Long> ages = new ArrayList<>();
        for (long sample = Math.max(0, sampleCount - SAMPLES_MAX); sample < sampleCount; sample++) {
            long ageMillis = TimeUnit.NANOSECONDS.toMillis(now - sampleNanos[index(sample)]);
            if (ageMillis <= spanMillis) {
                ages.add(ageMillis);
            }
        }
        Map<String, List<Double>> lines = new TreeMap<>();
        subjects.getOrDefault(subject, Map.of()).forEach((name, line) -> lines.put(name, last(ages.size(), line)));
        return new TreeMap<>(Map.of("ages_ms", ages, "lines", lines));
    }

    private List<Double> last(int count, float[] line) {
        List<Double> values = new ArrayList<>(count);
        for (long sample = sampleCount - count; sample < sampleCount; sample++) {
            float value = line[index(sample)];
            // A cast would turn 0.1 into 0.10000000149011612.
            values.add(value == Math.rint(value) ? value : Double.parseDouble(Float.toString(value)));
        }
        return values;
    }

    private static int index(long sample) {
        return (int) (sample % SAMPLES_MAX);
    }
}
