package io.synap.server.transport.resp.stats;

import io.synap.server.core.metrics.EventLoopCounters;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.PerEventLoopMetrics;
import io.synap.server.core.metrics.RequestMetricSource;

/** The metrics of the Redis protocol, summed over the event loops. Thread-safe. */
public final class RespMetrics implements RequestMetricSource {
    private final PerEventLoopMetrics<EventLoopCounters<RespCounterType>> counters =
            new PerEventLoopMetrics<>(() -> new EventLoopCounters<>(RespCounterType.class));

    /** Creates and registers the counters of an event loop. */
    public EventLoopCounters<RespCounterType> newCounters() {
        return counters.add();
    }

    @Override
    public long requests() {
        return sum(RespCounterType.COMMANDS);
    }

    @Override
    public long faults() {
        return sum(RespCounterType.UNAVAILABLE);
    }

    @Override
    public long connections() {
        return sum(RespCounterType.CONNECTIONS_OPENED) - sum(RespCounterType.CONNECTIONS_CLOSED);
    }

    public long sum(RespCounterType counter) {
        return counters.sum(loopCounters -> loopCounters.get(counter));
    }

    @Override
    public void collect(MetricFamilies families) {
        families.gauge(
                "resp_connections", "Open connections of the Redis protocol.", points -> points.add(connections()));
        families.counter(
                "resp_connections_opened_total",
                "Connections of the Redis protocol that were accepted.",
                points -> points.add(sum(RespCounterType.CONNECTIONS_OPENED)));
        families.counter(
                "resp_connections_rejected_total",
                "Connections of the Redis protocol above the limit.",
                points -> points.add(sum(RespCounterType.CONNECTIONS_REJECTED)));
        families.counter(
                "resp_buffer_limit_exceeded_total",
                "Connections of the Redis protocol closed because their buffers exceeded a limit.",
                points -> points.add(sum(RespCounterType.BUFFER_LIMITS_EXCEEDED)));
        families.counter(
                "resp_wrong_protocol_total",
                "Connections of the Redis protocol closed because they sent HTTP or TLS.",
                points -> points.add(sum(RespCounterType.WRONG_PROTOCOLS)));
        families.counter(
                "resp_commands_total",
                "Commands of the Redis protocol.",
                points -> points.add(sum(RespCounterType.COMMANDS)));
        families.counter(
                "resp_errors_total",
                "Commands of the Redis protocol that were answered with an error.",
                points -> points.add(sum(RespCounterType.ERRORS)));
        families.counter("resp_bytes_total", "Bytes of the Redis protocol.", points -> {
            points.add(sum(RespCounterType.BYTES_RECEIVED), "direction", "received");
            points.add(sum(RespCounterType.BYTES_SENT), "direction", "sent");
        });
    }
}
