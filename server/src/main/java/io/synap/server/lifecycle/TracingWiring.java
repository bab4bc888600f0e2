package io.synap.server.lifecycle;

import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.tracing.RequestTracer;
import io.synap.server.core.tracing.SpanExportPipeline;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Traces requests if the environment variables of OpenTelemetry ask for it, and counts the spans. Thread-safe. */
final class TracingWiring implements MetricSource {
    private final RequestTracer tracing;
    private final @Nullable SpanExportPipeline export;

    TracingWiring(RequestTracer tracing, @Nullable SpanExportPipeline export) {
        this.tracing = tracing;
        this.export = export;
    }

    /** @throws IOException if the variables are wrong; the message says which */
    static TracingWiring start(Map<String, String> environment) throws IOException {
        if (!SpanExportPipeline.isWanted(environment)) {
            return new TracingWiring(RequestTracer.OFF, null);
        }
        SpanExportPipeline export = SpanExportPipeline.start(environment, ServerVersion.current());
        return new TracingWiring(export.tracing(), export);
    }

    RequestTracer tracing() {
        return tracing;
    }

    @Override
    public void collect(MetricFamilies families) {
        SpanExportPipeline present = export;
        if (present != null) {
            families.counter(
                    "trace_spans_total",
                    "Spans by whether the collector has accepted them. Those for which there was no space are missing.",
                    points -> {
                        points.add(present.sent(), "status", "success");
                        points.add(present.failed(), "status", "error");
                    });
        }
    }

    void close() {
        if (export != null) {
            export.close();
        }
    }
}
