package io.synap.logs.mining.pattern;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.Arrays;

/** A map from int keys to counts, backed by sorted arrays. The caller bounds its size. Confined to one thread. */
final class SortedCountMap {
    private int[] keys = new int[2];
    private long[] counts = new long[2];
    private int size;

    int size() {
        return size;
    }

    int key(int index) {
        return keys[index];
    }

    long count(int index) {
        return counts[index];
    }

    /**
     * Like {@link Arrays#binarySearch}, with a fast path for keys at or after the last one, which is typical of
     * timestamps.
     */
    int find(int key) {
        if (size == 0 || key > keys[size - 1]) {
            return -size - 1;
        }
        return key == keys[size - 1] ? size - 1 : Arrays.binarySearch(keys, 0, size, key);
    }

    void add(int key, long count) {
        int index = find(key);
        if (index >= 0) {
            counts[index] += count;
            return;
        }
        index = -index - 1;
        if (size == keys.length) {
            keys = Arrays.copyOf(keys, size + size / 2 + 1);
            counts = Arrays.copyOf(counts, keys.length);
        }
        move(index, index + 1);
        keys[index] = key;
        counts[index] = count;
    }

    /** Subtracts one from the count of a key that is present, and removes the key at 0. */
    void decrement(int key) {
        int index = find(key);
        if (--counts[index] == 0) {
            var _ = remove(index, index + 1);
        }
    }

    /** Removes the entries in an index range and returns the sum of their counts. */
    long remove(int from, int to) {
        long sum = 0;
        for (int i = from; i < to; i++) {
            sum += counts[i];
        }
        move(to, from);
        return sum;
    }

    private void move(int from, int to) {
        System.arraycopy(keys, from, keys, to, size - from);
        System.arraycopy(counts, from, counts, to, size - from);
        size += to - from;
    }

    /** Joins the keys that differ only in their lowest bit, and drops that bit. */
    void halve() {
        int oldSize = size;
        size = 0;
        for (int i = 0; i < oldSize; i++) {
            add(keys[i] >> 1, counts[i]);
        }
    }

    int bytes() {
        return 60 + keys.length * (Integer.BYTES + Long.BYTES);
    }

    /** Writes a flat array of (key delta, count) pairs. */
    void write(JsonGenerator json) throws IOException {
        json.writeStartArray();
        for (int i = 0; i < size; i++) {
            json.writeNumber(keys[i] - (i == 0 ? 0 : keys[i - 1]));
            json.writeNumber(counts[i]);
        }
        json.writeEndArray();
    }

    void read(JsonNode json) {
        for (int i = 0, key = 0; i < json.size(); i += 2) {
            key += json.path(i).intValue();
            add(key, json.path(i + 1).longValue());
        }
    }
}
