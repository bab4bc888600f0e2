package io.synap.server.transport.resp.stats;

import io.synap.server.core.metrics.EventLoopCounters;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.PerEventLoopMetrics;
import io.synap.server.core.metrics.TrafficSource;

/** The metrics of the Redis protocol, summed over the event loops. Thread-safe. */
public final class RespMetrics implements TrafficSource {
    private final PerEventLoopMetrics<EventLoopCounters<RespCounter>> counters =
            new PerEventLoopMetrics<>(() -> new EventLoopCounters<>(RespCounter.class));

    /** Counters for one more event loop. */
    public EventLoopCounters<RespCounter> newCounters() {
        return counters.add();
    }

    @Override
    public long requests() {
        return sum(RespCounter.COMMANDS);
    }

    @Override
    public long faults() {
        return sum(RespCounter.UNAVAILABLE);
    }

    public long sum(RespCounter counter) {
        return counters.sum(ofLoop -> ofLoop.get(counter));
    }

    @Override
    public void collect(MetricFamilies families) {
        families.gauge(
                "resp_connections",
                "Open connections of the Redis protocol.",
                points -> points.add(sum(RespCounter.CONNECTIONS_OPENED) - sum(RespCounter.CONNECTIONS_CLOSED)));
        families.counter(
                "resp_connections_opened_total",
                "Connections of the Redis protocol that were accepted.",
                points -> points.add(sum(RespCounter.CONNECTIONS_OPENED)));
        families.counter(
                "resp_connections_rejected_total",
                "Connections of the Redis protocol above the limit.",
                points -> points.add(sum(RespCounter.CONNECTIONS_REJECTED)));
        families.counter(
                "resp_buffer_limit_exceeded_total",
                "Connections of the Redis protocol closed because their buffers exceeded a limit.",
                points -> points.add(sum(RespCounter.BUFFER_LIMITS_EXCEEDED)));
        families.counter(
                "resp_wrong_protocol_total",
                "Connections of the Redis protocol closed because they sent HTTP or TLS.",
                points -> points.add(sum(RespCounter.WRONG_PROTOCOLS)));
        families.counter(
                "resp_commands_total",
                "Commands of the Redis protocol.",
                points -> points.add(sum(RespCounter.COMMANDS)));
        families.counter(
                "resp_errors_total",
                "Commands of the Redis protocol that were answered with an error.",
                points -> points.add(sum(RespCounter.ERRORS)));
        families.counter("resp_bytes_total", "Bytes of the Redis protocol.", points -> {
            points.add(sum(RespCounter.BYTES_RECEIVED), "direction", "received");
            points.add(sum(RespCounter.BYTES_SENT), "direction", "sent");
        });
    }
}
