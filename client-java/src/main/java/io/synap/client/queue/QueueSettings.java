package io.synap.client.queue;

import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * The settings of a queue. Settings that are not set keep their values, or have the server's defaults in a new queue.
 * Immutable: methods with an argument return a changed copy, methods without an argument return the value.
 */
public final class QueueSettings {
    private static final int DELIVERIES_UPPER_BOUND = 0xffff;
    private static final QueueSettings NONE = new QueueSettings(Map.of(), Optional.empty(), Optional.empty());

    private static final String MAX_DEPTH = "max_depth";
    private static final String MAX_BYTES = "max_bytes";
    private static final String OVERFLOW = "overflow";
    private static final String LEASE = "lease_ms";
    private static final String MAX_DELIVERIES = "max_deliveries";
    private static final String DEFAULT_PRIORITY = "default_priority";
    private static final String PREFETCH = "prefetch";
    private static final String MESSAGE_TTL = "message_ttl_ms";
    private static final String DEDUP_WINDOW = "dedup_window_ms";
    private static final String BACKOFF_MIN = "backoff_min_ms";
    private static final String BACKOFF_MAX = "backoff_max_ms";
    private static final String FAIRNESS_EVERY = "fairness_every";
    private static final String DEAD_LETTERS_MAX = "dead_letters_max";
    private static final String DEAD_LETTER_RETENTION = "dead_letter_retention_ms";
    private static final String IN_FLIGHT_MAX = "in_flight_max";
    private static final String FAIRNESS_IN_FLIGHT_MAX = "fairness_in_flight_max";
    private static final String RATE_MAX = "rate_max";
    private static final String RATE_PERIOD = "rate_period_ms";
    private static final String PAUSED = "paused";

    private final Map<String, Long> numericSettings;
    private final Optional<Overflow> overflow;
    private final Optional<Boolean> paused;

    private QueueSettings(Map<String, Long> numericSettings, Optional<Overflow> overflow, Optional<Boolean> paused) {
        this.numericSettings = numericSettings;
        this.overflow = overflow;
        this.paused = paused;
    }

    /** No settings. */
    public static QueueSettings none() {
        return NONE;
    }

    /** The maximum number of messages, dead letters not counted; 0 for no limit. Default: 0. */
    public QueueSettings maxDepth(long messages) {
        return with(MAX_DEPTH, ClientQueueArgumentChecks.notNegative("maxDepth", messages));
    }

    public OptionalLong maxDepth() {
        return longSetting(MAX_DEPTH);
    }

    /** The maximum size of all messages in bytes, dead letters not counted; 0 for no limit. Default: 0. */
    public QueueSettings maxBytes(long bytes) {
        return with(MAX_BYTES, ClientQueueArgumentChecks.notNegative("maxBytes", bytes));
    }

    public OptionalLong maxBytes() {
        return longSetting(MAX_BYTES);
    }

    /** The policy for a full queue. Default: {@link Overflow#REJECT}. */
    public QueueSettings overflow(Overflow value) {
        return new QueueSettings(numericSettings, Optional.of(value), paused);
    }

    public Optional<Overflow> overflow() {
        return overflow;
    }

    /** The lease duration, after which an unacked message is redelivered. Default: 30 seconds. */
    public QueueSettings lease(Duration value) {
        return with(LEASE, ClientQueueArgumentChecks.positiveMillis("lease", value));
    }

    public Optional<Duration> lease() {
        return durationSetting(LEASE);
    }

    /** After this many failed deliveries a message becomes a dead letter. Default: 4. */
    public QueueSettings maxDeliveries(int value) {
        return with(
                MAX_DELIVERIES,
                ClientQueueArgumentChecks.requireInRange("maxDeliveries", value, 1, DELIVERIES_UPPER_BOUND));
    }

    public OptionalInt maxDeliveries() {
        return intSetting(MAX_DELIVERIES);
    }

    /** The priority of messages that set none, from 0 to 9. Default: 4. */
    public QueueSettings defaultPriority(int value) {
        return with(DEFAULT_PRIORITY, ClientQueueArgumentChecks.requireInRange("defaultPriority", value, 0, 9));
    }

    public OptionalInt defaultPriority() {
        return intSetting(DEFAULT_PRIORITY);
    }

    /** The maximum number of messages in flight per consumer; 0 for no limit. Default: 0. */
    public QueueSettings prefetch(int messages) {
        return with(PREFETCH, ClientQueueArgumentChecks.notNegative("prefetch", messages));
    }

    public OptionalInt prefetch() {
        return intSetting(PREFETCH);
    }

    /** The maximum number of messages in flight across all consumers; 0 for no limit. Default: 0. */
    public QueueSettings inFlightMax(int messages) {
        return with(IN_FLIGHT_MAX, ClientQueueArgumentChecks.notNegative("inFlightMax", messages));
    }

    public OptionalInt inFlightMax() {
        return intSetting(IN_FLIGHT_MAX);
    }

    /**
     * The maximum number of messages in flight for each {@linkplain PublishOptions#fairnessKey fairness key}; 0 for no
     * limit. It does not apply to messages without a key. Default: 0.
     */
    public QueueSettings fairnessInFlightMax(int messages) {
        return with(FAIRNESS_IN_FLIGHT_MAX, ClientQueueArgumentChecks.notNegative("fairnessInFlightMax", messages));
    }

    public OptionalInt fairnessInFlightMax() {
        return intSetting(FAIRNESS_IN_FLIGHT_MAX);
    }

    /** The maximum number of deliveries to all consumers in any window of the rate period; 0 for no limit. Default: 0. */
    public QueueSettings rateMax(int deliveries) {
        return with(RATE_MAX, ClientQueueArgumentChecks.notNegative("rateMax", deliveries));
    }

    public OptionalInt rateMax() {
        return intSetting(RATE_MAX);
    }

    /** The period of {@link #rateMax(int)}. Default: 1 second. */
    public QueueSettings ratePeriod(Duration value) {
        return with(RATE_PERIOD, ClientQueueArgumentChecks.positiveMillis("ratePeriod", value));
    }

    public Optional<Duration> ratePeriod() {
        return durationSetting(RATE_PERIOD);
    }

    /** The TTL of messages that set none; zero for no limit. Default: zero. */
    public QueueSettings messageTtl(Duration value) {
        return with(MESSAGE_TTL, ClientQueueArgumentChecks.notNegative("messageTtl", value));
    }

    public Optional<Duration> messageTtl() {
        return durationSetting(MESSAGE_TTL);
    }

    /** The deduplication window; zero disables deduplication. Default: 5 minutes. */
    public QueueSettings dedupWindow(Duration value) {
        return with(DEDUP_WINDOW, ClientQueueArgumentChecks.notNegative("dedupWindow", value));
    }

    public Optional<Duration> dedupWindow() {
        return durationSetting(DEDUP_WINDOW);
    }

    /**
     * The delay after the first failed delivery, which doubles each time, and the longest delay. Default: 1 and 60
     * seconds.
     */
    public QueueSettings backoff(Duration least, Duration most) {
        return with(BACKOFF_MIN, ClientQueueArgumentChecks.notNegative("least", least))
                .with(BACKOFF_MAX, ClientQueueArgumentChecks.notNegative("most", most));
    }

    public Optional<Duration> backoffMin() {
        return durationSetting(BACKOFF_MIN);
    }

    public Optional<Duration> backoffMax() {
        return durationSetting(BACKOFF_MAX);
    }

    /** Every Nth delivery takes the oldest message of the lowest priority; 0 for never. Default: 32. */
    public QueueSettings fairnessEvery(int deliveries) {
        return with(FAIRNESS_EVERY, ClientQueueArgumentChecks.notNegative("fairnessEvery", deliveries));
    }

    public OptionalInt fairnessEvery() {
        return intSetting(FAIRNESS_EVERY);
    }

    /**
     * The maximum number of dead letters; the oldest are removed first, and 0 keeps none. The default,
     * {@link Integer#MAX_VALUE}, means no limit. It is 100,000 for a queue that is created with a message TTL, or that
     * drops its oldest messages.
     */
    public QueueSettings deadLettersMax(int letters) {
        return with(DEAD_LETTERS_MAX, ClientQueueArgumentChecks.notNegative("deadLettersMax", letters));
    }

    public OptionalInt deadLettersMax() {
        return intSetting(DEAD_LETTERS_MAX);
    }

    /** The dead-letter retention; zero for no limit. Default: zero. */
    public QueueSettings deadLetterRetention(Duration value) {
        return with(DEAD_LETTER_RETENTION, ClientQueueArgumentChecks.notNegative("deadLetterRetention", value));
    }

    public Optional<Duration> deadLetterRetention() {
        return durationSetting(DEAD_LETTER_RETENTION);
    }

    /** Whether the queue is paused and delivers no messages. */
    public QueueSettings paused(boolean value) {
        return new QueueSettings(numericSettings, overflow, Optional.of(value));
    }

    public Optional<Boolean> paused() {
        return paused;
    }

    private QueueSettings with(String name, long value) {
        Map<String, Long> updated = new LinkedHashMap<>(numericSettings);
        updated.put(name, value);
        return new QueueSettings(updated, overflow, paused);
    }

    private OptionalLong longSetting(String name) {
        Long value = numericSettings.get(name);
        return value == null ? OptionalLong.empty() : OptionalLong.of(value);
    }

    private OptionalInt intSetting(String name) {
        Long value = numericSettings.get(name);
        return value == null ? OptionalInt.empty() : OptionalInt.of(Math.toIntExact(value));
    }

    private Optional<Duration> durationSetting(String name) {
        return Optional.ofNullable(numericSettings.get(name)).map(Duration::ofMillis);
    }

    Arguments writeTo(Arguments arguments) {
        numericSettings.forEach(arguments::integer);
        overflow.ifPresent(value -> arguments.text(OVERFLOW, value.text()));
        paused.ifPresent(value -> arguments.flag(PAUSED, value));
        return arguments;
    }

    /** Decodes the settings in a response. Unknown settings are ignored. */
    static QueueSettings of(Value response) {
        Map<String, Long> numericSettings = new LinkedHashMap<>();
        response.members().forEach((name, value) -> {
            if (value instanceof Value.Whole number) {
                numericSettings.put(name, number.value());
            }
        });
        return new QueueSettings(
                numericSettings,
                response.get(OVERFLOW).textIfAny().map(Overflow::ofText),
                response.get(PAUSED).isNull()
                        ? Optional.empty()
                        : Optional.of(response.get(PAUSED).flag()));
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof QueueSettings that
                && numericSettings.equals(that.numericSettings)
                && overflow.equals(that.overflow)
                && paused.equals(that.paused);
    }

    @Override
    public int hashCode() {
        return numericSettings.hashCode() + 31 * overflow.hashCode();
    }

    @Override
    public String toString() {
        return "QueueSettings" + numericSettings
                + overflow.map(value -> " " + value.text()).orElse("") + (paused.orElse(false) ? " paused" : "");
    }
}
