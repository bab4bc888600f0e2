package io.synap.server.core.tracing;

import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.autoconfigure.spi.ConfigProperties;
import io.opentelemetry.sdk.autoconfigure.spi.ConfigurationException;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Sends spans as OpenTelemetry's environment variables say. Thread-safe. A collector that does not answer never delays a
 * request: spans wait in a queue of limited size, and are dropped if it is full.
 */
public final class SpanExportPipeline implements AutoCloseable {
    private static final String SCOPE = "io.synap.server";
    private static final String EXPORTER = "OTEL_TRACES_EXPORTER";
    private static final String SAMPLER = "otel.traces.sampler";
    private static final String SHARE = "otel.traces.sampler.arg";
    private static final String SHARE_SAMPLER = "parentbased_traceidratio";
    private static final long STOP_SECONDS_MAX = 2;

    private final OpenTelemetrySdk sdk;
    private final CountingSpanExporter exporter;
    private final RequestTracer tracing;

    private SpanExportPipeline(OpenTelemetrySdk sdk, CountingSpanExporter exporter, double share) {
        this.sdk = sdk;
        this.exporter = exporter;
        this.tracing = new RequestTracer(sdk.getTracer(SCOPE), share);
    }

    /** Whether these environment variables ask for traces. */
    public static boolean isWanted(Map<String, String> environment) {
        String exporter = environment.getOrDefault(EXPORTER, "");
        boolean named = !exporter.isBlank() && !exporter.strip().equalsIgnoreCase("none");
        boolean hasCollector = exporter.isBlank()
                && Stream.of("OTEL_EXPORTER_OTLP_ENDPOINT", "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT")
                        .anyMatch(name -> !environment.getOrDefault(name, "").isBlank());
        return (named || hasCollector)
                && !environment.getOrDefault("OTEL_SDK_DISABLED", "").strip().equalsIgnoreCase("true");
    }

    /**
     * Starts to send spans.
     *
     * @throws IOException if the variables are wrong; the message says which
     */
    public static SpanExportPipeline start(Map<String, String> environment, String version) throws IOException {
        CountingSpanExporter exporter = new CountingSpanExporter();
        double[] share = {1};
        try {
            OpenTelemetrySdk sdk = OtelSettings.builder("traces", environment, Map.of(), version)
                    .addSamplerCustomizer((sampler, config) -> {
                        if (!SHARE_SAMPLER.equals(config.getString(SAMPLER))) {
                            return sampler;
                        }
                        share[0] = share(config);
                        return Sampler.parentBased(Sampler.alwaysOn());
                    })
                    .addSpanExporterCustomizer((created, ignored) -> exporter.over(created))
                    .build()
                    .getOpenTelemetrySdk();
            return new SpanExportPipeline(sdk, exporter, share[0]);
        } catch (ConfigurationException wrong) {
            throw OtelSettings.explain("traces", wrong);
        }
    }

    /** The share is applied before a span is created, because most requests then cost nothing. */
    private static double share(ConfigProperties config) {
        double share = config.getDouble(SHARE, 1);
        if (!(share >= 0 && share <= 1)) {
            throw new ConfigurationException("OTEL_TRACES_SAMPLER_ARG must be from 0 to 1");
        }
        return share;
    }

    public RequestTracer tracing() {
        return tracing;
    }

    /** The spans that the collector has accepted. */
    public long sent() {
        return exporter.sent();
    }

    /** The spans whose export has failed. */
    public long failed() {
        return exporter.failed();
    }

    /** Sends the waiting spans, for a limited time. */
    @Override
    public void close() {
        var _ = sdk.getSdkTracerProvider().shutdown().join(STOP_SECONDS_MAX, TimeUnit.SECONDS);
    }
}
