package io.synap.server.lifecycle;

import io.micrometer.core.instrument.Counter;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.synap.server.core.metrics.KvCounters;
import io.synap.server.core.metrics.KvStatusLabel;
import io.synap.server.core.metrics.KvTimer;
import io.synap.server.core.metrics.PerResourceCounters;
import io.synap.server.core.metrics.ResourceMetricFamily;
import io.synap.server.core.metrics.ResourceStatusLabel;
import io.synap.server.core.metrics.Telemetry;
import io.synap.server.core.tracing.Tracing;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.LongConsumer;

/** Counts the commands of all transports except the Redis protocol, which has its own counters. Thread-safe. */
final class CommandMetricsWiring implements CommandMetricsRecorder {
    private final Telemetry telemetry;
    private final Tracing tracing;
    /** One set of counters for all commands of an event loop, which requests it on its own thread. */
    private final ThreadLocal<KvCounters> counters;

    private final ThreadLocal<KvTimer> timers;
    private final ThreadLocal<Map<ResourceMetricFamily, PerResourceCounters>> named =
            ThreadLocal.withInitial(() -> new EnumMap<>(ResourceMetricFamily.class));

    CommandMetricsWiring(Telemetry telemetry, Tracing tracing) {
        this.telemetry = telemetry;
        this.tracing = tracing;
        this.counters = ThreadLocal.withInitial(telemetry::newKvCounters);
        this.timers = ThreadLocal.withInitial(telemetry::newKvTimer);
    }

    @Override
    public Counter command(CommandSpec command) {
        if (!command.isNamed()
                || command.family() == CommandFamily.PUBSUB
                || command.family() == CommandFamily.SERVER
                || command.family() == CommandFamily.LOGS) {
            // Routes without a named command are counted by route; pub/sub and log analysis count for themselves.
            return (status, nanos, subject, span) -> {};
        }
        CommandMetricLabels labels = CommandMetricLabels.of(command);
        ResourceMetricFamily family = labels.family();
        if (family != null) {
            return namedCounter(family, labels.operation());
        }
        KvCounters own = counters.get();
        KvTimer timer = timers.get();
        return (status, nanos, subject, span) -> {
            own.count(labels.kv(), outcome(status), 1);
            timer.record(labels.kv(), 1, nanos, span);
        };
    }

    private Counter namedCounter(ResourceMetricFamily family, int operation) {
        PerResourceCounters own = named.get().computeIfAbsent(family, telemetry::newNamedCounters);
        return (status, nanos, subject, span) -> {
            ResourceStatusLabel outcome = switch (status) {
                case OK -> ResourceStatusLabel.SUCCESS;
                case MISS -> ResourceStatusLabel.EMPTY;
                case ERROR -> ResourceStatusLabel.ERROR;
            };
            int place = subject == null
                    ? own.counterIndex(operation)
                    : own.counterIndex(subject, operation, outcome == ResourceStatusLabel.SUCCESS);
            own.count(place, outcome, 1);
            own.record(place, 1, nanos, span);
        };
    }

    @Override
    public Tracing tracing() {
        return tracing;
    }

    @Override
    public LongConsumer appends() {
        return telemetry.newEventCounters()::appended;
    }

    @Override
    public LongConsumer processing() {
        return telemetry.newProcessingTimer();
    }

    private static KvStatusLabel outcome(Status status) {
        return switch (status) {
            case OK -> KvStatusLabel.SUCCESS;
            case MISS -> KvStatusLabel.MISS;
            case ERROR -> KvStatusLabel.ERROR;
        };
    }
}
