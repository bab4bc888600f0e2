package io.synap.server.core.metrics;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.LoggerFactory;

/** Counts the warnings and errors in the server's log, by the class that logged them. Thread-safe. */
final class LoggedErrorMetrics extends UnsynchronizedAppenderBase<ILoggingEvent> implements RequestMetricSource {
    private record Kind(String type, String severity) {}

    private final Map<Kind, LongAdder> counts = new ConcurrentHashMap<>();

    /** Starts counting, if the program logs with Logback. */
    static LoggedErrorMetrics watch() {
        LoggedErrorMetrics metrics = new LoggedErrorMetrics();
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
            metrics.setContext(context);
            metrics.start();
            context.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(metrics);
        }
        return metrics;
    }

    @Override
    protected void append(ILoggingEvent event) {
        if (event.getLevel().isGreaterOrEqual(Level.WARN)) {
            String logger = event.getLoggerName();
            Kind kind = new Kind(
                    logger.substring(logger.lastIndexOf('.') + 1),
                    event.getLevel().equals(Level.WARN) ? "warning" : "error");
            counts.computeIfAbsent(kind, _ -> new LongAdder()).increment();
        }
    }

    @Override
    public long faults() {
        return counts.entrySet().stream()
                .filter(entry -> entry.getKey().severity().equals("error"))
                .mapToLong(entry -> entry.getValue().sum())
                .sum();
    }

    /** Stops counting. */
    void end() {
        if (getContext() instanceof LoggerContext context) {
            context.getLogger(Logger.ROOT_LOGGER_NAME).detachAppender(this);
        }
        stop();
    }

    @Override
    public void collect(MetricFamilies families) {
        families.counter(
                "application_errors_total",
                "Warnings and errors in the server's log, by the class that logged them.",
                points -> {
                    // Always export one series, so that the metric exists before the first error and its increase is
                    // visible.
                    points.add(0, "type", "other", "severity", "error");
                    counts.forEach(
                            (kind, count) -> points.add(count.sum(), "type", kind.type(), "severity", kind.severity()));
                });
    }
}
