package io.synap.alerting.rule;

import com.fasterxml.jackson.annotation.JsonValue;
import io.synap.extension.command.ExtensionRequest;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The kinds of condition, with the arguments that each takes. */
enum AlertRuleType {
    PATTERN("pattern_id level filters group_by window_ms"),
    RATE("pattern_id level filters group_by window_ms threshold"),
    ABSENCE("pattern_id level filters group_by window_ms"),
    ANOMALY("level window_ms sensitivity"),
    QUERY("query operator threshold delay_ms"),
    REQUESTS("metric operator threshold window_ms min_count filters group_by"),
    PERFORMANCE("metric operator threshold filters");

    private final String arguments;

    AlertRuleType(String arguments) {
        this.arguments = arguments;
    }

    static AlertRuleType of(String text) {
        return Stream.of(values())
                .filter(type -> type.text().equals(text))
                .findFirst()
                .orElseThrow(() -> ExtensionRequest.invalid(
                        "type must be pattern, rate, absence, anomaly, query, requests or performance"));
    }

    @JsonValue
    String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    List<String> arguments() {
        return List.of(arguments.split(" ", -1));
    }

    boolean readsRecords() {
        return this == PATTERN || this == RATE || this == ABSENCE;
    }
}
