package io.synap.server.core.tracing;

import io.opentelemetry.sdk.autoconfigure.AutoConfiguredOpenTelemetrySdk;
import io.opentelemetry.sdk.autoconfigure.AutoConfiguredOpenTelemetrySdkBuilder;
import io.opentelemetry.sdk.autoconfigure.spi.ConfigurationException;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.resources.Resource;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Configures the OpenTelemetry SDK from its environment variables, for one signal: traces or logs. Stateless. */
public final class OtelSettings {
    private static final Map<String, String> DEFAULTS = Map.of(
            "otel.service.name", "synap",
            // The other protocol, gRPC, needs a library of several megabytes.
            "otel.exporter.otlp.protocol", "http/protobuf");

    /** Tells the processes of one service apart, such as the members of a cluster. */
    private static final String INSTANCE_ID = UUID.randomUUID().toString();

    private OtelSettings() {}

    /**
     * Returns an SDK builder that is configured by the environment variables.
     *
     * @param signal {@code traces} or {@code logs}, as in the names of the variables
     * @param overrides properties that override the variables, such as {@code otel.logs.exporter}
     * @throws IOException if the protocol is not supported
     */
    public static AutoConfiguredOpenTelemetrySdkBuilder builder(
            String signal, Map<String, String> environment, Map<String, String> overrides, String version)
            throws IOException {
        String protocolVariable = "OTEL_EXPORTER_OTLP_" + signal.toUpperCase(Locale.ROOT) + "_PROTOCOL";
        for (String name : List.of("OTEL_EXPORTER_OTLP_PROTOCOL", protocolVariable)) {
            if (environment.getOrDefault(name, "").equals("grpc")) {
                throw new IOException(name + ": grpc is not supported; use http/protobuf");
            }
        }
        OtelSdkLogger.configure();
        Map<String, String> properties = new HashMap<>();
        environment.forEach((name, value) -> {
            if (name.startsWith("OTEL_")) {
                properties.put(name.toLowerCase(Locale.ROOT).replace('_', '.'), value);
            }
        });
        for (String other : List.of("traces", "metrics", "logs")) {
            if (!other.equals(signal)) {
                properties.put("otel." + other + ".exporter", "none");
            }
        }
        properties.putAll(overrides);
        return AutoConfiguredOpenTelemetrySdk.builder()
                .disableShutdownHook()
                .addPropertiesSupplier(() -> DEFAULTS)
                .addPropertiesCustomizer(ignored -> properties)
                .addResourceCustomizer((resource, ignored) -> Resource.builder()
                        .put("service.version", version)
                        .put("service.instance.id", INSTANCE_ID)
                        .putAll(resource)
                        .build());
    }

    /** Why a failed export did not reach the collector; null if the collector has refused it. */
    public static @Nullable Throwable connectionFailure(CompletableResultCode failed) {
        Throwable failure = failed.getFailureThrowable();
        return failure == null ? null : failure.getCause();
    }

    /** Creates the error for invalid variables, with the reason. */
    public static IOException configurationError(String signal, ConfigurationException error) {
        Throwable cause = error.getCause() == null ? error : error.getCause();
        return new IOException(signal + " (OTEL_…): " + cause.getMessage(), error);
    }
}
