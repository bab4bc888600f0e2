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
         * Records a completed command.
         *
         * @param subject the name of its queue, room, topic or group; null when it has none
         * @param span null if it is not traced
         */
        void record(Status status, long nanos, byte @Nullable [] subject, @Nullable RequestSpan span);
    }

    /** Gets the execution time of each command that has run in time slices, for the slow log. Thread-safe. */
    public interface SlicedCommandListener {
        void onEnd(String command, String clientHost, long nanos);
    }

    /** A command's outcome. */
    public enum Status {
        OK,
        /** The command read a missing key, or found nothing to receive. */
        MISS,
        ERROR
    }

    /** Counts nothing. */
    public static final CommandMetricsRecorder NONE =
            new CommandMetricsRecorder(null, RequestTracer.OFF, (_, _, _) -> {});

    private final @Nullable CommandMetrics metrics;
    private final RequestTracer tracer;
    private final SlicedCommandListener slowLog;
    /** The key-value counters of the current event loop, shared by all its commands. */
    private final ThreadLocal<KvCounters> counters;

    private final ThreadLocal<KvLatencyTimer> timers;
    private final ThreadLocal<Map<ResourceMetricFamily, PerResourceCounters>> resourceCounters =
            ThreadLocal.withInitial(() -> new EnumMap<>(ResourceMetricFamily.class));

    public CommandMetricsRecorder(
            @Nullable CommandMetrics metrics, RequestTracer tracer, SlicedCommandListener slowLog) {
        this.metrics = metrics;
        this.tracer = tracer;
        this.slowLog = slowLog;
        this.counters =
                ThreadLocal.withInitial(() -> Objects.requireNonNull(metrics).newKvCounters());
        this.timers =
                ThreadLocal.withInitial(() -> Objects.requireNonNull(metrics).newKvTimer());
    }

    /** Returns the counter of a command for the calling event loop. */
    public Counter command(CommandSpec command) {
        if (metrics == null
                || !command.isCallableByName()
                || command.family() == CommandFamily.PUBSUB
                || command.family() == CommandFamily.SERVER
                || command.family() == CommandFamily.JOB
                || command.family() == CommandFamily.LOGS) {
            // Routes without a named command are counted by route; pub/sub, jobs and logs count for themselves.
            return (status, nanos, subject, span) -> {};
        }
        CommandMetricLabels labels = CommandMetricLabels.of(command);
        ResourceMetricFamily family = labels.family();
        if (family != null) {
            return resourceCounter(
                    resourceCounters.get().computeIfAbsent(family, metrics::newResourceCounters), labels.operation());
        }
        KvCounters loopCounters = counters.get();
        KvLatencyTimer timer = timers.get();
        return (status, nanos, subject, span) -> {
            loopCounters.count(labels.kv(), outcome(status), 1);
            timer.record(labels.kv(), 1, nanos, span);
        };
    }

    private static Counter resourceCounter(PerResourceCounters loopCounters, int operation) {
        return (status, nanos, subject, span) -> {
            ResourceStatusLabel outcome = switch (status) {
                case OK -> ResourceStatusLabel.SUCCESS;
                case MISS -> ResourceStatusLabel.EMPTY;
                case ERROR -> ResourceStatusLabel.ERROR;
            };
            int index = subject == null
                    ? loopCounters.counterIndex(operation)
                    : loopCounters.counterIndex(subject, operation, outcome == ResourceStatusLabel.SUCCESS);
            loopCounters.count(index, outcome, 1);
            loopCounters.record(index, 1, nanos, span);
        };
    }

    SlicedCommandListener slowLog() {
        return slowLog;
    }

    public RequestTracer tracer() {
        return tracer;
    }

    /**
     * Creates a counter, for one event loop, of the events in each applied ROOM_APPEND. It takes the address of the
     * encoded operation.
     */
    public LongConsumer newAppendCounter() {
        return metrics == null ? _ -> {} : metrics.newEventCounters()::countAppended;
    }

    /**
     * Creates a recorder, for one event loop, of the milliseconds between an event's delivery and its acknowledgement.
     */
    public LongConsumer newProcessingTimer() {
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
