package io.synap.protocol.oplog;

import org.jspecify.annotations.Nullable;

/**
 * The settings of a queue: each is a number with a range and a default. Thread-safe. Codes are part of the on-disk
 * format: never reused.
 */
public enum QueueSetting {
    /** The maximum number of messages, dead letters not counted; 0 for no limit. */
    MAX_DEPTH(1, 0, 0, Long.MAX_VALUE),
    /** The maximum size of all messages in bytes, dead letters not counted; 0 for no limit. */
    MAX_BYTES(2, 0, 0, Long.MAX_VALUE),
    /** The overflow policy: 0 rejects new messages, 1 makes the oldest message a dead letter. */
    OVERFLOW(3, 0, 0, 1),
    /** The lease duration, after which an unacked message is redelivered. */
    LEASE_MILLIS(4, 30_000, 1, QueueSetting.MILLIS_MAX),
    /** After this many failed deliveries a message becomes a dead letter. */
    MAX_DELIVERIES(5, 4, 1, 0xffff),
    /** The priority of messages that set none: 0 to 9, 9 is delivered first. */
    DEFAULT_PRIORITY(6, 4, 0, 9),
    /** The maximum number of messages in flight per consumer; 0 for no limit. */
    PREFETCH(7, 0, 0, Integer.MAX_VALUE),
    /** The TTL of messages that set none; 0 for no limit. */
    MESSAGE_TTL_MILLIS(8, 0, 0, QueueSetting.MILLIS_MAX),
    /** The deduplication window; 0 disables deduplication. */
    DEDUP_WINDOW_MILLIS(9, 300_000, 0, QueueSetting.MILLIS_MAX),
    /** The delay after the first failed delivery; it doubles each time. */
    BACKOFF_MIN_MILLIS(10, 1_000, 0, QueueSetting.MILLIS_MAX),
    /** The longest delay after a failed delivery. */
    BACKOFF_MAX_MILLIS(11, 60_000, 0, QueueSetting.MILLIS_MAX),
    /** Every Nth delivery takes the oldest message of the lowest priority; 0 for never. */
    FAIRNESS_EVERY(12, 32, 0, Integer.MAX_VALUE),
    /**
     * The maximum number of dead letters; the oldest are removed first. 0 keeps none. Only old logs rely on this default,
     * because the server gives each queue a value when it creates it.
     */
    DEAD_LETTERS_MAX(13, 100_000, 0, Integer.MAX_VALUE),
    /** The dead-letter retention; 0 for no limit. */
    DEAD_LETTER_RETENTION_MILLIS(14, 0, 0, QueueSetting.MILLIS_MAX),
    /** 1 while the queue delivers no messages. */
    PAUSED(15, 0, 0, 1),
    /** The maximum number of messages in flight across all consumers; 0 for no limit. */
    IN_FLIGHT_MAX(16, 0, 0, Integer.MAX_VALUE),
    /** The maximum number of deliveries in any window of {@link #RATE_PERIOD_MILLIS}; 0 for no limit. */
    RATE_MAX(17, 0, 0, Integer.MAX_VALUE),
    RATE_PERIOD_MILLIS(18, 1_000, 1, QueueSetting.MILLIS_MAX),
    /** The maximum number of messages in flight per fairness key; 0 for no limit. */
    FAIRNESS_IN_FLIGHT_MAX(19, 0, 0, Integer.MAX_VALUE),
    /** The handler of the queue's jobs: 0 it has none, 1 a worker, 2 a webhook, 3 the server. The engine only stores it. */
    JOB_HANDLER(20, 0, 0, 3),
    /** The maximum number of outcomes of keyed messages; the oldest are removed first. 0 keeps none. */
    OUTCOMES_MAX(21, 0, 0, Integer.MAX_VALUE),
    /** The retention of outcomes; 0 for no limit. */
    OUTCOME_TTL_MILLIS(22, 0, 0, QueueSetting.MILLIS_MAX),
    /** The maximum size of all outcomes in bytes; 0 for no limit. */
    OUTCOME_BYTES_MAX(23, 0, 0, Long.MAX_VALUE);

    /** The number of settings; their indexes are below it. */
    public static final int COUNT = 23;

    /** The number of settings that every queue's image has. The delivery limits follow them. */
    public static final int BASIC_COUNT = 15;

    /** The number of settings before the {@linkplain #isExtended extended} ones. */
    public static final int UNEXTENDED_COUNT = 18;

    /** The longest time that can be set: about a hundred years. */
    public static final long MILLIS_MAX = 100L * 366 * 86_400_000;

    private static final QueueSetting[] ALL = values();

    private final int code;
    private final long defaultValue;
    private final long min;
    private final long max;

    QueueSetting(int code, long defaultValue, long min, long max) {
        this.code = code;
        this.defaultValue = defaultValue;
        this.min = min;
        this.max = max;
    }

    /** The code on disk. */
    public int code() {
        return code;
    }

    /** Its index among all settings, from 0. */
    public int index() {
        return code - 1;
    }

    /** Whether it needs feature level 10. */
    public boolean isExtended() {
        return index() >= UNEXTENDED_COUNT;
    }

    public long defaultValue() {
        return defaultValue;
    }

    public long min() {
        return min;
    }

    public long max() {
        return max;
    }

    public boolean allows(long value) {
        return value >= min && value <= max;
    }

    /** The setting with a code, null if there is none. */
    public static @Nullable QueueSetting ofCode(int code) {
        // Codes count up from 1 in the order of the constants.
        return code >= 1 && code <= ALL.length ? ALL[code - 1] : null;
    }
}
