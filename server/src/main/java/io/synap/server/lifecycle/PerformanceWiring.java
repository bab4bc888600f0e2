package io.synap.server.lifecycle;

import io.synap.server.config.PerformanceConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.control.account.SecretFile;
import io.synap.server.core.metrics.ChartSampler;
import io.synap.server.core.metrics.MetricSourceRegistry;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.performance.PerformanceMetrics;
import io.synap.server.core.performance.PerformanceMonitor;
import io.synap.server.core.performance.ServerPerformanceProbe;
import io.synap.server.core.sentry.SentryDsn;
import io.synap.server.core.sentry.SentryReporter;
import io.synap.server.core.socket.VertxInternals;
import io.synap.server.core.tls.OutboundTls;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects the performance monitor to the metrics and to Sentry, and samples the charts. Thread-safe. */
final class PerformanceWiring {
    private static final Logger LOG = LoggerFactory.getLogger(PerformanceWiring.class);
    private static final long CHART_INTERVAL_MILLIS_MAX = 5_000;
    private static final int CHART_SAMPLES_PER_WINDOW = 12;

    private volatile @Nullable PerformanceMonitor monitor;
    private volatile @Nullable ChartSampler charts;
    private volatile @Nullable SentryReporter sentry;

    /** @throws IOException if the Sentry DSN file is unreadable or invalid */
    PerformanceMonitor start(
            SynapConfig config, NodeStorage storage, OutboundTls tls, MetricSourceRegistry telemetry, Vertx vertx)
            throws IOException {
        DataNode node = storage.node();
        Map<String, String> environment = System.getenv();
        Optional<SentryReporter> reporter = dsn(config.performance(), environment)
                .map(dsn -> new SentryReporter(
                        dsn,
                        new SentryReporter.Sender(
                                ServerVersion.current(),
                                environment.getOrDefault("SENTRY_ENVIRONMENT", "production"),
                                config.cluster().enabled() ? config.cluster().node() : ""),
                        tls,
                        node.wallClock()));
        sentry = reporter.orElse(null);
        reporter.ifPresent(sentryReporter -> telemetry.add(families -> families.counter(
                "sentry_events_total",
                "Errors and alerts for Sentry, by outcome.",
                points -> sentryReporter.counts().forEach((status, count) -> points.add(count, "status", status)))));
        ServerPerformanceProbe probe = new ServerPerformanceProbe(
                telemetry, node, VertxInternals.eventLoops(vertx), Optional.ofNullable(storage.persistence()));
        PerformanceMonitor started = new PerformanceMonitor(
                config.performance(),
                config.metrics().enabled(),
                probe,
                node.records(),
                node.wallClock(),
                report -> reporter.ifPresent(sentryReporter -> sentryReporter.alert(report)));
        monitor = started;
        telemetry.add(new PerformanceMetrics(started));
        started.start();
        if (config.metrics().enabled()) {
            ChartSampler sampler = new ChartSampler(telemetry, node.charts(), System::nanoTime);
            charts = sampler;
            long windowMillis = TimeUnit.SECONDS.toMillis(config.performance().windowSeconds());
            sampler.start(Math.min(CHART_INTERVAL_MILLIS_MAX, windowMillis / CHART_SAMPLES_PER_WINDOW));
        }
        return started;
    }

    /**
     * Reads the Sentry DSN from the configured file or from {@code SENTRY_DSN}. An invalid variable is only logged,
     * because it may be meant for another program.
     *
     * @throws IOException if the file is unreadable or invalid
     */
    static Optional<SentryDsn> dsn(PerformanceConfig config, Map<String, String> environment) throws IOException {
        if (config.sentryDsnFile().isPresent()) {
            Path file = Path.of(config.sentryDsnFile().get());
            return Optional.of(SentryDsn.parse(SecretFile.read(file, 1))
                    .orElseThrow(() -> new IOException(
                            "performance.sentry_dsn_file: " + file + " must have a DSN such as " + SentryDsn.FORM)));
        }
        String text = environment.getOrDefault("SENTRY_DSN", "");
        Optional<SentryDsn> dsn = text.isBlank() ? Optional.empty() : SentryDsn.parse(text);
        if (dsn.isEmpty() && !text.isBlank()) {
            LOG.warn("SENTRY_DSN is not of the form {}, so nothing is sent to Sentry", SentryDsn.FORM);
        }
        return dsn;
    }

    /** Called first, because a sample reads all components. */
    void stopCharts() {
        Optional.ofNullable(charts).ifPresent(ChartSampler::close);
    }

    /** Called before the engine is closed. */
    void stopMonitor() {
        Optional.ofNullable(monitor).ifPresent(PerformanceMonitor::close);
    }

    /** Called last, so that errors during shutdown are still reported. */
    void stopReports() {
        Optional.ofNullable(sentry).ifPresent(SentryReporter::close);
    }
}
