package io.synap.server.config;

import io.synap.extension.http.AllowedHosts;
import io.synap.extension.settings.AiSettings;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * An unvalidated entry of {@code logs.ai.providers}. Neither {@link #toString} nor the validation messages reveal the
 * API key. Immutable.
 */
public record AiProvider(Map<String, String> fields) {
    private static final List<String> FIELD_NAMES =
            List.of("type", "url", "model", "key", "key_file", "input_price", "output_price", "daily_tokens_max");

    static String nameOf(AiSettings.Type type) {
        return type.name().toLowerCase(Locale.ROOT);
    }

    Optional<String> problem() {
        if (!FIELD_NAMES.containsAll(fields.keySet())) {
            return Optional.of("a field is unknown; allowed: " + String.join(", ", FIELD_NAMES));
        }
        if (type().isEmpty()) {
            return Optional.of("type must be openai, anthropic, gemini, openrouter or compatible");
        }
        if (url().isEmpty()) {
            return Optional.of("url must be an address without a user or a query, such as http://localhost:11434/v1");
        }
        if (fields.containsKey("key") && fields.containsKey("key_file")) {
            return Optional.of("set key or key_file, not both");
        }
        boolean hasPrices = fields.containsKey("input_price") || fields.containsKey("output_price");
        if (hasPrices
                && (Double.isNaN(price("input_price") + price("output_price"))
                        || field("model").isEmpty())) {
            return Optional.of("input_price and output_price must both be numbers, and need the model");
        }
        if (fields.containsKey("daily_tokens_max") && !field("daily_tokens_max").matches("[1-9]\\d{0,17}")) {
            return Optional.of("daily_tokens_max must be a whole number from 1 on; leave it out for no limit");
        }
        return Optional.empty();
    }

    /** Converts this entry, which must have no {@link #problem}, to a provider. */
    AiSettings.Provider resolve(String name, Map<String, String> environment) {
        AiSettings.Type type = type().orElseThrow();
        boolean readsVariable = type != AiSettings.Type.COMPATIBLE && !fields.containsKey("key_file");
        return new AiSettings.Provider(
                name,
                type,
                URI.create(url().orElseThrow()),
                field("model"),
                fields.getOrDefault("key", readsVariable ? environment.getOrDefault(type.apiKeyVariable(), "") : ""),
                field("key_file"),
                price("input_price"),
                price("output_price"),
                fields.containsKey("daily_tokens_max") ? Long.parseLong(field("daily_tokens_max")) : Long.MAX_VALUE);
    }

    private Optional<AiSettings.Type> type() {
        return Stream.of(AiSettings.Type.values())
                .filter(candidate -> nameOf(candidate).equals(field("type")))
                .findFirst();
    }

    private Optional<String> url() {
        return AllowedHosts.parseUrl(fields.getOrDefault("url", type().orElseThrow().url))
                .filter(url -> !url.contains("?") && !url.contains("#"))
                .map(url -> url.replaceFirst("/+$", ""));
    }

    private double price(String name) {
        return field(name).matches("\\d{1,9}(\\.\\d+)?") ? Double.parseDouble(field(name)) : Double.NaN;
    }

    private String field(String name) {
        return fields.getOrDefault(name, "");
    }

    @Override
    public String toString() {
        Map<String, String> redacted = new LinkedHashMap<>(fields);
        redacted.replace("key", "[redacted]");
        return MapSettingType.LABELS.write(redacted);
    }
}
