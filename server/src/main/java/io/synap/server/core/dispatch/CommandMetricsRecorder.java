package io.synap.server.core.dispatch;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.server.core.commandstats.CommandMetricLabels;
import io.synap.server.core.commandstats.CommandMetrics;
import io.synap.server.core.commandstats.KvCounters;
import io.synap.server.core.commandstats.KvLatencyTimer;
import io.synap.server.core.commandstats.KvStatusLabel;
import io.synap.server.core.commandstats.PerResourceCounters;
import io.synap.server.core.commandstats.ResourceMetricFamily;
import io.synap.server.core.commandstats.ResourceStatusLabel;
import io.synap.server.core.tracing.RequestSpan;
import io.synap.server.core.tracing.RequestTracer;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Counts the commands of all transports except the Redis protocol, which counts in batches. Thread-safe.
 * Each event loop requests its own counters and is the only one to write them, so
 * they need no lock.
 */
public final class CommandMetricsRecorder {
    /** Counts one command. Confined to one event loop. */
    public interface Counter {
        /**
         * A command has ended.
         *
         * @param subject the name of its queue, room, topic or group; null when it has none
         * @param span null if it is not traced
         */
        void done(Status status, long nanos, byte @Nullable [] subject, @Nullable RequestSpan span);
    }

    /** A command's outcome. */
    public enum Status {
        OK,
        /** It read a key that does not exist, or found nothing to receive. */
        MISS,
        ERROR
    }

    /** Counts nothing. */
    public static final CommandMetricsRecorder NONE = new CommandMetricsRecorder(null, RequestTracer.OFF);

    private final @Nullable CommandMetrics metrics;
    private final RequestTracer tracing;
    /** One set of counters for all commands of an event loop, which requests it on its own thread. */
    private final ThreadLocal<KvCounters> counters;

    private final ThreadLocal<KvLatencyTimer> timers;
    private final ThreadLocal<Map<ResourceMetricFamily, PerResourceCounters>> named =
            ThreadLocal.withInitial(() -> new EnumMap<>(ResourceMetricFamily.class));

    public CommandMetricsRecorder(@Nullable CommandMetrics metrics, RequestTracer tracing) {
        this.metrics = metrics;
        this.tracing = tracing;
        this.counters =
                ThreadLocal.withInitial(() -> Objects.requireNonNull(metrics).newKvCounters());
        this.timers =
                ThreadLocal.withInitial(() -> Objects.requireNonNull(metrics).newKvTimer());
    }

    public Counter command(CommandSpec command) {
        if (metrics == null
                || !command.isNamed()
                || command.family() == CommandFamily.PUBSUB
                || command.family() == CommandFamily.SERVER
                || command.family() == CommandFamily.LOGS) {
            // Routes without a named command are counted by route; pub/sub and log analysis count for themselves.
            return (status, nanos, subject, span) -> {};
        }
        CommandMetricLabels labels = CommandMetricLabels.of(command);
        ResourceMetricFamily family = labels.family();
        if (family != null) {
            return namedCounter(named.get().computeIfAbsent(family, metrics::newNamedCounters), labels.operation());
        }
        KvCounters own = counters.get();
        KvLatencyTimer timer = timers.get();
        return (status, nanos, subject, span) -> {
            own.count(labels.kv(), outcome(status), 1);
            timer.record(labels.kv(), 1, nanos, span);
        };
    }

    private static Counter namedCounter(PerResourceCounters own, int operation) {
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

    public RequestTracer tracing() {
        return tracing;
    }

    /** Counts the events of each encoded ROOM_APPEND that one event loop applies. */
    public LongConsumer appends() {
        return metrics == null ? _ -> {} : metrics.newEventCounters()::appended;
    }

    /** Receives the milliseconds from the delivery of each event of a room to its acknowledgement, on one event loop. */
    public LongConsumer processing() {
        return metrics == null ? _ -> {} : metrics.newProcessingTimer();
    }

    private static KvStatusLabel outcome(Status status) {
        return switch (status) {
            case OK -> KvStatusLabel.SUCCESS;
            case MISS -> KvStatusLabel.MISS;
            case ERROR -> KvStatusLabel.ERROR;
        };
    }
}
