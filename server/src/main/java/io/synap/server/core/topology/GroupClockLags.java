package io.synap.server.core.topology;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Upper bounds of how far the clocks of the other shard groups are behind this group's. Thread-safe.
 *
 * <p>A sample includes the transit time of a status response, so the smallest recent one is the best bound.
 */
public final class GroupClockLags {
    private static final int SAMPLES_MAX = 8;

    private final Map<Integer, Deque<Long>> samplesByGroup = new HashMap<>();

    /** @param lagMillis this node's client time at the arrival of a response, minus the client time in that response */
    public synchronized void addSample(int group, long lagMillis) {
        Deque<Long> samples = samplesByGroup.computeIfAbsent(group, _ -> new ArrayDeque<>());
        if (samples.size() == SAMPLES_MAX) {
            samples.removeFirst();
        }
        samples.addLast(lagMillis);
    }

    /** The largest lag of these groups; 0 if none of them is behind. */
    public synchronized long largestMillis(List<Integer> groups) {
        long largest = 0;
        for (int group : groups) {
            Deque<Long> samples = samplesByGroup.get(group);
            if (samples != null) {
                largest = Math.max(largest, Collections.min(samples));
            }
        }
        return largest;
    }
}
