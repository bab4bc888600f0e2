package io.synap.alerting.notification;

import io.synap.extension.metrics.ExtensionMetrics;
import io.synap.extension.metrics.MetricScrapeSink;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/** This process's metrics of alert rules and notification channels. Thread-safe. */
public final class AlertCounters implements ExtensionMetrics {
    public final LongAdder evaluations = new LongAdder();
    public final LongAdder failedEvaluations = new LongAdder();

    /** Successful attempts to deliver a notification to a channel. */
    public final LongAdder delivered = new LongAdder();

    public final LongAdder failedDeliveries = new LongAdder();

    /** The number of queued notifications across all channels. */
    public final AtomicLong waiting = new AtomicLong();

    public final AtomicLong deadLetters = new AtomicLong();

    @Override
    public void collect(MetricScrapeSink sink) {
        sink.counter("logs_alert_evaluations_total", "Evaluations of alert rules, by result.", points -> {
            points.add(evaluations, "result", "ok");
            points.add(failedEvaluations, "result", "failed");
        });
        sink.counter("logs_notifications_total", "Attempts to deliver a notification, by result.", points -> {
            points.add(delivered, "result", "delivered");
            points.add(failedDeliveries, "result", "failed");
        });
        sink.gauge("logs_notifications_waiting", "Notifications in the queues of channels.", waiting);
        sink.gauge("logs_notification_dead_letters", "Dead-lettered notifications of all channels.", deadLetters);
    }
}
