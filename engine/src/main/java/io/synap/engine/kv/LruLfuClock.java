package io.synap.engine.kv;

/**
 * Updates the 24 bits of access statistics in each entry. Confined to its shard's lock.
 *
 * <p>LRU: the second of the last access, modulo 2^24 (194 days). LFU: 16 bits for the minute of the last count, and 8
 * bits for a logarithmic counter, which decreases by one for each idle minute. Source: Redis, {@code evict.c}, "LFU
 * (Least Frequently Used) implementation".
 */
public final class LruLfuClock {
    private static final int STAMP_MASK = 0xff_ffff;
    private static final int MINUTE_MASK = 0xffff;
    private static final int COUNTER_MAX = 255;
    private static final int COUNTER_OF_NEW = 5;
    private static final int LOG_FACTOR = 10;
    private static final long MILLIS_PER_MINUTE = 60_000;

    private LruLfuMode tracking;
    private long random;

    /** The seed affects only statistics, not the state. */
    public LruLfuClock(LruLfuMode tracking, long seed) {
        this.tracking = tracking;
        this.random = seed | 1;
    }

    /** Existing statistics are misinterpreted at first; eviction soon corrects that. */
    public void track(LruLfuMode wanted) {
        tracking = wanted;
    }

    static int counter(int access) {
        return access & 0xff;
    }

    static long idleMillis(int access, long now) {
        return (now / 1000 - access & STAMP_MASK) * 1000;
    }

    /** The statistics of an entry that was last used this long ago; not for LFU. */
    public static int ofIdleTime(long seconds, long now) {
        return second(now - 1000 * Math.min(seconds, STAMP_MASK / 2));
    }

    /** The statistics of an entry with this counter; only for LFU. */
    public static int ofFrequency(int counter, long now) {
        return lfu(minute(now), counter);
    }

    /** The statistics of a new entry. */
    int created(long now) {
        return tracking == LruLfuMode.LFU ? lfu(minute(now), COUNTER_OF_NEW) : second(now);
    }

    /** The statistics of an entry after an access. */
    public int used(int access, long now) {
        return tracking == LruLfuMode.LFU ? counted(access, now) : second(now);
    }

    /** An entry's eviction score: the higher, the sooner it is evicted. */
    public long coldness(long entry, long now) {
        int access = KeyValueEntry.access(entry);
        return tracking == LruLfuMode.LFU ? COUNTER_MAX - decayed(access, now) : idleMillis(access, now);
    }

    private int counted(int access, long now) {
        int counter = decayed(access, now);
        if (counter < COUNTER_MAX) {
            long odds = (long) Math.max(0, counter - COUNTER_OF_NEW) * LOG_FACTOR + 1;
            if (Long.remainderUnsigned(nextRandom(), odds) == 0) {
                counter++;
            }
        }
        return lfu(minute(now), counter);
    }

    private static int decayed(int access, long now) {
        int idleMinutes = minute(now) - (access >>> 8) & MINUTE_MASK;
        return Math.max(0, counter(access) - idleMinutes);
    }

    private static int lfu(int minute, int counter) {
        return minute << 8 | counter;
    }

    private static int minute(long now) {
        return (int) (now / MILLIS_PER_MINUTE) & MINUTE_MASK;
    }

    private static int second(long now) {
        return (int) (now / 1000) & STAMP_MASK;
    }

    private long nextRandom() {
        random ^= random << 13;
        random ^= random >>> 7;
        random ^= random << 17;
        return random;
    }
}
