package io.synap.client.room;

import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import java.time.Duration;
import java.util.Optional;

/**
 * The settings of a shared group. Immutable. Settings that are not set keep their values. The defaults of a new group
 * are: leases of 30 seconds, 4 deliveries, delays from 1 to 60 seconds, and retention keeps events that are not
 * processed.
 *
 * @param maxDeliveries after this many deliveries an event becomes a dead letter, 0 for no limit
 * @param backoffMin the delay after the first failure; it doubles each time
 * @param protectsEvents whether retention keeps events that the group has not processed
 * @param deadLettersMax the maximum number of dead letters; the oldest are removed first
 * @param pendingMax when this many events are pending, no new ones are delivered
 */
public record SharedGroupSettings(
        Optional<Duration> lease,
        Optional<Integer> maxDeliveries,
        Optional<Duration> backoffMin,
        Optional<Duration> backoffMax,
        Optional<Boolean> protectsEvents,
        Optional<Integer> deadLettersMax,
        Optional<Integer> pendingMax) {
    private static final SharedGroupSettings UNCHANGED = new SharedGroupSettings(
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty());

    /** No changes. */
    public static SharedGroupSettings unchanged() {
        return UNCHANGED;
    }

    public SharedGroupSettings lease(Duration length) {
        RoomArgumentChecks.positiveMillis("length", length);
        return new SharedGroupSettings(
                Optional.of(length), maxDeliveries, backoffMin, backoffMax, protectsEvents, deadLettersMax, pendingMax);
    }

    public SharedGroupSettings maxDeliveries(int max) {
        RoomArgumentChecks.notNegative("max", max);
        return new SharedGroupSettings(
                lease, Optional.of(max), backoffMin, backoffMax, protectsEvents, deadLettersMax, pendingMax);
    }

    public SharedGroupSettings backoff(Duration min, Duration max) {
        if (RoomArgumentChecks.millis("min", min) > RoomArgumentChecks.millis("max", max)) {
            throw new IllegalArgumentException("the shortest delay, " + min + ", is longer than the longest, " + max);
        }
        return new SharedGroupSettings(
                lease, maxDeliveries, Optional.of(min), Optional.of(max), protectsEvents, deadLettersMax, pendingMax);
    }

    public SharedGroupSettings protectEvents(boolean protect) {
        return new SharedGroupSettings(
                lease, maxDeliveries, backoffMin, backoffMax, Optional.of(protect), deadLettersMax, pendingMax);
    }

    public SharedGroupSettings deadLettersMax(int max) {
        RoomArgumentChecks.notNegative("max", max);
        return new SharedGroupSettings(
                lease, maxDeliveries, backoffMin, backoffMax, protectsEvents, Optional.of(max), pendingMax);
    }

    public SharedGroupSettings pendingMax(int max) {
        RoomArgumentChecks.notNegative("max", max);
        return new SharedGroupSettings(
                lease, maxDeliveries, backoffMin, backoffMax, protectsEvents, deadLettersMax, Optional.of(max));
    }

    Arguments addTo(Arguments arguments) {
        lease.ifPresent(value -> arguments.integer("lease_ms", value.toMillis()));
        maxDeliveries.ifPresent(value -> arguments.integer("max_deliveries", value));
        backoffMin.ifPresent(value -> arguments.integer("backoff_min_ms", value.toMillis()));
        backoffMax.ifPresent(value -> arguments.integer("backoff_max_ms", value.toMillis()));
        protectsEvents.ifPresent(value -> arguments.flag("protects_events", value));
        deadLettersMax.ifPresent(value -> arguments.integer("dead_letters_max", value));
        pendingMax.ifPresent(value -> arguments.integer("pending_max", value));
        return arguments;
    }

    static SharedGroupSettings read(Value value) {
        return new SharedGroupSettings(
                Optional.of(millis(value, "lease_ms")),
                Optional.of(count(value, "max_deliveries")),
                Optional.of(millis(value, "backoff_min_ms")),
                Optional.of(millis(value, "backoff_max_ms")),
                Optional.of(value.get("protects_events").flag()),
                Optional.of(count(value, "dead_letters_max")),
                Optional.of(count(value, "pending_max")));
    }

    private static Duration millis(Value value, String name) {
        return Duration.ofMillis(value.get(name).integer());
    }

    private static int count(Value value, String name) {
        return Math.toIntExact(value.get(name).integer());
    }
}
