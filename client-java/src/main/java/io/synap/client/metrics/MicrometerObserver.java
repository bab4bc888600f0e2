package io.synap.client.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.CallObserver;
import io.synap.client.transport.Command;
import java.net.URI;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Metrics of a client's calls and subscriptions for Micrometer. Thread-safe; one observer can serve several clients.
 *
 * <table>
 * <caption>Metrics</caption>
 * <tr><td>{@code synap.client.calls}</td><td>timer by {@code command} and {@code outcome}: ok, invalid, rejected,
 * unavailable, indeterminate, fault, or cancelled</td></tr>
 * <tr><td>{@code synap.client.calls.active}</td><td>gauge: calls that wait for their answers</td></tr>
 * <tr><td>{@code synap.client.feeds.active}</td><td>gauge: open subscriptions, including those that reconnect</td></tr>
 * <tr><td>{@code synap.client.feeds.events}</td><td>counter by {@code command}</td></tr>
 * <tr><td>{@code synap.client.feeds.reopened}</td><td>counter by {@code command}: how often a subscription continued on
 * another connection</td></tr>
 * <tr><td>{@code synap.client.feeds.ended}</td><td>counter by {@code command} and {@code outcome}</td></tr>
 * <tr><td>{@code synap.client.connections}</td><td>counter by {@code event}: opened, lost</td></tr>
 * </table>
 *
 * {@snippet :
 * MeterRegistry registry = new SimpleMeterRegistry();
 * SynapClient measured =
 *         SynapClient.connect(new ClientOptions().observer(new MicrometerObserver(registry)));
 * }
 */
public final class MicrometerObserver implements CallObserver {
    /** The maximum number of commands with separate meters; all others share the command {@code other}. */
    public static final int COMMANDS_MAX = 500;

    private static final String OTHER = "other";
    private static final String OK = "ok";

    private final MeterRegistry registry;
    private final Map<String, Meters> byCommand = new ConcurrentHashMap<>();
    private final AtomicInteger activeCalls = new AtomicInteger();
    private final AtomicInteger activeFeeds = new AtomicInteger();
    private final Counter connectionsOpened;
    private final Counter connectionsLost;

    public MicrometerObserver(MeterRegistry registry) {
        this.registry = registry;
        this.connectionsOpened = connections("opened");
        this.connectionsLost = connections("lost");
        Gauge.builder("synap.client.calls.active", activeCalls, AtomicInteger::get)
                .description("In-flight calls")
                .register(registry);
        Gauge.builder("synap.client.feeds.active", activeFeeds, AtomicInteger::get)
                .description("Open subscriptions, including those that reconnect")
                .register(registry);
    }

    private Counter connections(String event) {
        return Counter.builder("synap.client.connections")
                .description("Connections opened and lost")
                .tag("event", event)
                .register(registry);
    }

    @Override
    public void connected(URI endpoint) {
        connectionsOpened.increment();
    }

    @Override
    public void disconnected(URI endpoint) {
        connectionsLost.increment();
    }

    @Override
    public Ending began(Command command) {
        Meters meters = metersFor(command);
        activeCalls.incrementAndGet();
        long startNanos = System.nanoTime();
        return failure -> {
            activeCalls.decrementAndGet();
            meters.timer(outcome(failure)).record(System.nanoTime() - startNanos, TimeUnit.NANOSECONDS);
        };
    }

    @Override
    public void feedOpened(Command command, boolean isReopened) {
        if (isReopened) {
            metersFor(command).reopened.increment();
        } else {
            activeFeeds.incrementAndGet();
        }
    }

    @Override
    public void feedEvent(Command command) {
        metersFor(command).events.increment();
    }

    @Override
    public void feedEnded(Command command, boolean wasOpen, Optional<Throwable> failure) {
        if (wasOpen) {
            activeFeeds.decrementAndGet();
        }
        metersFor(command).ended(outcome(failure)).increment();
    }

    private Meters metersFor(Command command) {
        Meters cached = byCommand.get(command.name());
        if (cached != null) {
            return cached;
        }
        // Concurrent calls may exceed the limit slightly.
        String name = byCommand.size() < COMMANDS_MAX ? command.name() : OTHER;
        return byCommand.computeIfAbsent(name, Meters::new);
    }

    private static String outcome(Optional<Throwable> failure) {
        if (failure.isEmpty()) {
            return OK;
        }
        return failure.get() instanceof SynapClientException clientError
                ? clientError.kind().name().toLowerCase(Locale.ROOT)
                : "cancelled";
    }

    /** The meters of one command, created when they are first needed. Thread-safe. */
    private final class Meters {
        private final String command;
        private final Map<String, Timer> timers = new ConcurrentHashMap<>();
        private final Map<String, Counter> ends = new ConcurrentHashMap<>();
        private final Counter events;
        private final Counter reopened;

        Meters(String command) {
            this.command = command;
            this.events = counter("synap.client.feeds.events", "Events of subscriptions");
            this.reopened = counter("synap.client.feeds.reopened", "Subscriptions continued on another connection");
        }

        private Counter counter(String name, String description, String... tags) {
            return Counter.builder(name)
                    .description(description)
                    .tag("command", command)
                    .tags(tags)
                    .register(registry);
        }

        Timer timer(String outcome) {
            return timers.computeIfAbsent(
                    outcome,
                    each -> Timer.builder("synap.client.calls")
                            .description("Call latency")
                            .tag("command", command)
                            .tag("outcome", each)
                            .register(registry));
        }

        Counter ended(String outcome) {
            return ends.computeIfAbsent(
                    outcome,
                    each -> counter("synap.client.feeds.ended", "Subscriptions that have ended", "outcome", each));
        }
    }
}
