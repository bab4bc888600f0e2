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
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/** Configures OpenTelemetry's library by its environment variables, for one kind of data. Stateless. */
public final class OtelSettings {
    private static final Map<String, String> DEFAULTS = Map.of(
            "otel.service.name", "synap",
            // The other protocol, gRPC, needs a library of several megabytes.
            "otel.exporter.otlp.protocol", "http/protobuf");

    /** The library would log each failed export; the server logs the first. A field, because loggers are weakly held. */
    private static final Logger LIBRARY = Logger.getLogger("io.opentelemetry");

    /** Tells the processes of one service apart, such as the members of a cluster. */
    private static final String INSTANCE = UUID.randomUUID().toString();

    private OtelSettings() {}

    /**
     * A builder that creates what the variables say.
     *
     * @param kind of the data, as in the names of variables: {@code traces} or {@code logs}
     * @param fixed properties that override the variables, such as {@code otel.logs.exporter}
     * @throws IOException if the protocol is not supported
     */
    public static AutoConfiguredOpenTelemetrySdkBuilder builder(
            String kind, Map<String, String> environment, Map<String, String> fixed, String version)
            throws IOException {
        String ofKind = "OTEL_EXPORTER_OTLP_" + kind.toUpperCase(Locale.ROOT) + "_PROTOCOL";
        for (String name : List.of("OTEL_EXPORTER_OTLP_PROTOCOL", ofKind)) {
            if (environment.getOrDefault(name, "").equals("grpc")) {
                throw new IOException(name + ": grpc is not supported; use http/protobuf");
            }
        }
        LIBRARY.setLevel(Level.OFF);
        Map<String, String> properties = new HashMap<>();
        environment.forEach((name, value) -> {
            if (name.startsWith("OTEL_")) {
                properties.put(name.toLowerCase(Locale.ROOT).replace('_', '.'), value);
            }
        });
        for (String other : List.of("traces", "metrics", "logs")) {
            if (!other.equals(kind)) {
                properties.put("otel." + other + ".exporter", "none");
            }
        }
        properties.putAll(fixed);
        return AutoConfiguredOpenTelemetrySdk.builder()
                .disableShutdownHook()
                .addPropertiesSupplier(() -> DEFAULTS)
                .addPropertiesCustomizer(ignored -> properties)
                .addResourceCustomizer((resource, ignored) -> Resource.builder()
                        .put("service.version", version)
                        .put("service.instance.id", INSTANCE)
                        .putAll(resource)
                        .build());
    }

    /** Why a failed export did not reach the collector; null if the collector has refused it. */
    public static @Nullable Throwable connectionFailure(CompletableResultCode failed) {
        Throwable failure = failed.getFailureThrowable();
        return failure == null ? null : failure.getCause();
    }

    /** The error for wrong variables, with the reason. */
    public static IOException explain(String kind, ConfigurationException wrong) {
        Throwable cause = wrong.getCause() == null ? wrong : wrong.getCause();
        return new IOException(kind + " (OTEL_…): " + cause.getMessage(), wrong);
    }
}
