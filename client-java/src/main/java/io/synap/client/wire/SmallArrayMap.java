package io.synap.client.wire;

import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The members of a small object. A linear search is faster than hashing here and uses less memory. Immutable after it
 * is built, which is confined to its reader.
 */
final class SmallArrayMap extends AbstractMap<String, Value> {
    static final int MAX = 16;

    private String[] names = new String[MAX];
    private Value[] values = new Value[MAX];
    private int count;

    /** Adds a member; false if it is full. The first member of a name is kept. */
    boolean add(String name, Value value) {
        if (count == MAX) {
            return false;
        }
        names[count] = name;
        values[count] = value;
        count++;
        return true;
    }

    /** Trims the arrays and returns the finished map. */
    SmallArrayMap build() {
        names = Arrays.copyOf(names, count);
        values = Arrays.copyOf(values, count);
        return this;
    }

    @Override
    public @Nullable Value get(Object name) {
        for (int i = 0; i < count; i++) {
            if (names[i].equals(name)) {
                return values[i];
            }
        }
        return null;
    }

    @Override
    public boolean containsKey(Object name) {
        return get(name) != null;
    }

    @Override
    public int size() {
        return count;
    }

    @Override
    public Set<Map.Entry<String, Value>> entrySet() {
        return new AbstractSet<>() {
            @Override
            public Iterator<Map.Entry<String, Value>> iterator() {
                return new Entries();
            }

            @Override
            public int size() {
                return count;
            }
        };
    }

    private final class Entries implements Iterator<Map.Entry<String, Value>> {
        private int next;

        @Override
        public boolean hasNext() {
            return next < count;
        }

        @Override
        public Map.Entry<String, Value> next() {
            if (next == count) {
                throw new NoSuchElementException();
            }
            Map.Entry<String, Value> entry = Map.entry(names[next], values[next]);
            next++;
            return entry;
        }
    }
}
