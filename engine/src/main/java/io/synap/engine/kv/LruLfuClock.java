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
    private static final int INITIAL_COUNTER = 5;

    /** The default of Redis's lfu-log-factor: the higher it is, the more accesses an increment of the counter takes. */
    private static final int LOG_FACTOR = 10;

    private static final long MILLIS_PER_MINUTE = 60_000;

    private LruLfuMode mode;
    private long random;

    /** Creates a clock. The random seed affects only the statistics, not the replicated state. */
    public LruLfuClock(LruLfuMode mode, long seed) {
        this.mode = mode;
        this.random = seed | 1;
    }

    /** Switches the mode. Existing statistics are misinterpreted at first; eviction soon corrects that. */
    public void setMode(LruLfuMode newMode) {
        mode = newMode;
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
    int initialAccess(long now) {
        return mode == LruLfuMode.LFU ? lfu(minute(now), INITIAL_COUNTER) : second(now);
    }

    /** The statistics of an entry after an access. */
    public int afterAccess(int access, long now) {
        return mode == LruLfuMode.LFU ? incrementLfu(access, now) : second(now);
    }

    /** An entry's eviction score: the higher, the sooner it is evicted. */
    public long coldness(long entry, long now) {
        int access = KeyValueEntry.accessStats(entry);
        return mode == LruLfuMode.LFU ? COUNTER_MAX - decayedCounter(access, now) : idleMillis(access, now);
    }

    private int incrementLfu(int access, long now) {
        int counter = decayedCounter(access, now);
        if (counter < COUNTER_MAX) {
            long odds = (long) Math.max(0, counter - INITIAL_COUNTER) * LOG_FACTOR + 1;
            if (Long.remainderUnsigned(nextRandom(), odds) == 0) {
                counter++;
            }
        }
        return lfu(minute(now), counter);
    }

    private static int decayedCounter(int access, long now) {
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

    /** Marsaglia's xorshift64 generator. */
    private long nextRandom() {
        random ^= random << 13;
        random ^= random >>> 7;
        random ^= random << 17;
        return random;
    }
}
