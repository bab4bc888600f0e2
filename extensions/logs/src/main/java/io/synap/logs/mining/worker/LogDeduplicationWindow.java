package io.synap.logs.mining.worker;

import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.RawLineBatch;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The deduplication keys of a project's recent batches and lines. Confined to one thread at a time.
 *
 * <p>The keys are in sorted segments, which are stored with the checkpoint. Only the newest segment changes, and the
 * oldest one is dropped as a whole. All times are receive times, so a consumer that repeats uncommitted input skips
 * the same lines.
 */
final class LogDeduplicationWindow {
    /** The event type of a segment in the state room. */
    static final String EVENT_TYPE = "deduplication";

    static final int SEGMENT_KEYS_MAX = 4096;
    static final int SEGMENTS_MAX = 65;

    private static final long RETENTION_MILLIS = Duration.ofHours(1).toMillis();

    /** A segment takes keys for this long, so that a slow sender's commits stay small. */
    private static final long SEGMENT_MILLIS = Duration.ofMinutes(5).toMillis();

    private static final String KEY_PREFIX = EVENT_TYPE + "/";
    private static final int INITIAL_KEYS = 16;

    private static final class Segment {
        private final long startMillis;
        private long[] keys;
        private int size;
        private boolean isChanged;

        Segment(long startMillis, long[] keys, int size) {
            this.startMillis = startMillis;
            this.keys = keys;
            this.size = size;
        }

        int search(long key) {
            return Arrays.binarySearch(keys, 0, size, key);
        }

        void add(long key) {
            int index = -search(key) - 1;
            keys = size < keys.length ? keys : Arrays.copyOf(keys, Math.min(SEGMENT_KEYS_MAX, 2 * size));
            System.arraycopy(keys, index, keys, index + 1, size++ - index);
            keys[index] = key;
            isChanged = true;
        }
    }

    /** The segments by number, the oldest first. */
    private final TreeMap<Long, Segment> segments = new TreeMap<>();

    private final List<Long> droppedSegments = new ArrayList<>();
    private long nextNumber;

    /** Loads a segment that {@link #stageChanges} has stored. */
    void restore(byte[] data) {
        ByteBuffer stored = ByteBuffer.wrap(data);
        long number = stored.getLong();
        long startMillis = stored.getLong();
        long[] keys = new long[stored.remaining() / Long.BYTES];
        stored.asLongBuffer().get(keys);
        segments.put(number, new Segment(startMillis, keys, keys.length));
        nextNumber = Math.max(nextNumber, number + 1);
    }

    /**
     * Returns the batch without the lines that were seen before, and remembers the others.
     *
     * @param batchKey the key of the whole batch; 0 if it has none
     */
    RawLineBatch filter(RawLineBatch batch, long batchKey, long receivedMillis) {
        while (!segments.isEmpty()
                && segments.firstEntry().getValue().startMillis + SEGMENT_MILLIS + RETENTION_MILLIS < receivedMillis) {
            dropOldestSegment();
        }
        boolean isNewBatch = addIfNew(batchKey, receivedMillis);
        List<RawLogLine> kept = new ArrayList<>(batch.lines().size());
        long duplicates = 0;
        for (RawLogLine line : batch.lines()) {
            if (isNewBatch && addIfNew(line.deduplicationKey(), receivedMillis)) {
                kept.add(line);
            } else if (!line.isRest()) {
                duplicates++;
            }
        }
        return kept.size() == batch.lines().size() ? batch : batch.withoutDuplicates(kept, duplicates);
    }

    private boolean addIfNew(long key, long receivedMillis) {
        if (key == 0) {
            return true;
        }
        for (Segment segment : segments.values()) {
            if (segment.search(key) >= 0) {
                return false;
            }
        }
        Map.Entry<Long, Segment> last = segments.lastEntry();
        Segment newest = last == null ? null : last.getValue();
        if (newest == null || newest.size == SEGMENT_KEYS_MAX || receivedMillis - newest.startMillis > SEGMENT_MILLIS) {
            newest = new Segment(receivedMillis, new long[INITIAL_KEYS], 0);
            segments.put(nextNumber++, newest);
        }
        newest.add(key);
        if (segments.size() > SEGMENTS_MAX) {
            dropOldestSegment();
        }
        return true;
    }

    private void dropOldestSegment() {
        droppedSegments.add(segments.firstKey());
        segments.pollFirstEntry();
    }

    /** The number of stored segments after the next checkpoint. */
    int segmentCount() {
        return segments.size();
    }

    /** The number of segments that the next checkpoint writes. */
    int changedCount() {
        return (int)
                segments.values().stream().filter(segment -> segment.isChanged).count();
    }

    /** The estimated heap usage. */
    long bytes() {
        return segments.values().stream()
                .mapToLong(segment -> (long) segment.keys.length * Long.BYTES)
                .sum();
    }

    /** Stages the changed and the dropped segments for the next checkpoint. */
    void stageChanges(MiningCheckpointStore store) {
        droppedSegments.forEach(number -> store.remove(KEY_PREFIX + number));
        droppedSegments.clear();
        segments.forEach((number, segment) -> {
            if (segment.isChanged) {
                ByteBuffer data = ByteBuffer.allocate((2 + segment.size) * Long.BYTES);
                data.putLong(number).putLong(segment.startMillis).asLongBuffer().put(segment.keys, 0, segment.size);
                store.put(EVENT_TYPE, KEY_PREFIX + number, data.array());
                segment.isChanged = false;
            }
        });
    }
}
