package io.synap.engine.kv;

import java.util.Locale;

/** Which key is evicted first when the memory budget is used up. */
public enum EvictionPolicy {
    /** No eviction: writes are refused. */
    NOEVICTION,
    /** The least recently used key. */
    ALLKEYS_LRU,
    /** The least frequently used key. */
    ALLKEYS_LFU,
    /** The key with the earliest deadline. */
    VOLATILE_TTL,
    /** The least recently used key among those with a deadline. */
    VOLATILE_LRU,
    /** The least frequently used key among those with a deadline. */
    VOLATILE_LFU,
    /** Any key with a deadline. */
    VOLATILE_RANDOM,
    /** Any key. */
    ALLKEYS_RANDOM;

    /** Whether it evicts only keys with a deadline. */
    public boolean isVolatile() {
        return switch (this) {
            case VOLATILE_TTL, VOLATILE_LRU, VOLATILE_LFU, VOLATILE_RANDOM -> true;
            case NOEVICTION, ALLKEYS_LRU, ALLKEYS_LFU, ALLKEYS_RANDOM -> false;
        };
    }

    /** Whether it prefers no key to another. */
    public boolean isRandom() {
        return this == ALLKEYS_RANDOM || this == VOLATILE_RANDOM;
    }

    /** Whether keys count their accesses, instead of storing the time of the last one. */
    public boolean countsFrequency() {
        return this == ALLKEYS_LFU || this == VOLATILE_LFU;
    }

    /** The name in configuration and commands, as in Redis: {@code allkeys-lru}. */
    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    @Override
    public String toString() {
        return text();
    }
}
