package io.synap.engine.kv;

/**
 * The best eviction candidates that were sampled in any shard and database. Confined to one thread.
 *
 * <p>A candidate outlives its shard's lock, so it names its entry by hash and version. It is outdated once the key has
 * been written or used. Source of the idea: the eviction pool in Redis's {@code evict.c}.
 */
public final class EvictionPool {
    /** A sampled key. The pool reuses the object at the next sample. */
    public static final class Candidate {
        int shard;
        int database;
        long hash;
        long version;
        /** The higher, the sooner the key is evicted. */
        long priority;

        private Candidate() {}

        public int shard() {
            return shard;
        }

        public int database() {
            return database;
        }
    }

    private static final int CAPACITY = 16;

    /** Ordered by descending priority. */
    private final Candidate[] candidates = new Candidate[CAPACITY];

    private int size;
    private int sampledShard;
    private int sampledDatabase;

    public EvictionPool() {
        for (int i = 0; i < CAPACITY; i++) {
            candidates[i] = new Candidate();
        }
    }

    public boolean isEmpty() {
        return size == 0;
    }

    public void clear() {
        size = 0;
    }

    /** Sets the origin of the next samples. */
    public void beginSampling(int shard, int database) {
        sampledShard = shard;
        sampledDatabase = database;
    }

    /** Removes the candidate with the highest priority. The pool must not be empty. */
    public Candidate takeBest() {
        Candidate best = candidates[0];
        remove(0);
        return best;
    }

    boolean accepts(long priority) {
        return size < CAPACITY || priority > candidates[CAPACITY - 1].priority;
    }

    /** Adds a key whose priority the pool {@link #accepts}. It replaces the key's earlier sample, or else the worst one. */
    void add(long hash, long version, long priority) {
        for (int i = 0; i < size; i++) {
            if (candidates[i].hash == hash && candidates[i].database == sampledDatabase) {
                remove(i);
                break;
            }
        }
        size = Math.min(CAPACITY, size + 1);
        int index = size - 1;
        Candidate added = candidates[index];
        for (; index > 0 && candidates[index - 1].priority < priority; index--) {
            candidates[index] = candidates[index - 1];
        }
        candidates[index] = added;
        added.shard = sampledShard;
        added.database = sampledDatabase;
        added.hash = hash;
        added.version = version;
        added.priority = priority;
    }

    private void remove(int index) {
        Candidate removed = candidates[index];
        size--;
        System.arraycopy(candidates, index + 1, candidates, index, size - index);
        candidates[size] = removed;
    }
}
