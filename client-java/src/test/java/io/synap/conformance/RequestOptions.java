package io.synap.conformance;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.job.JobStatus;
import io.synap.client.job.JobTypeSettings;
import io.synap.client.job.RunOptions;
import io.synap.client.job.RunScanFilter;
import io.synap.client.queue.PublishOptions;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;

/** Converts the optional arguments of a request to the client's options. Stateless. */
final class RequestOptions {
    private RequestOptions() {}

    static PublishOptions ofPublish(JsonNode request) {
        PublishOptions options = PublishOptions.none();
        for (Map.Entry<String, JsonNode> argument : request.properties()) {
            JsonNode value = argument.getValue();
            options = switch (argument.getKey()) {
                case "message_key" -> options.messageKey(value.asText());
                case "fairness_key" -> options.fairnessKey(value.asText());
                case "delay_ms" -> options.delay(Duration.ofMillis(value.asLong()));
                case "replace" -> options.replace();
                default -> options;
            };
        }
        return options;
    }

    static RunOptions ofRun(JsonNode request) {
        RunOptions options = RunOptions.none();
        for (Map.Entry<String, JsonNode> argument : request.properties()) {
            JsonNode value = argument.getValue();
            options = switch (argument.getKey()) {
                case "key" -> options.key(value.asText());
                case "priority" -> options.priority(value.asInt());
                case "ordering_key" -> options.orderingKey(value.asText());
                case "fairness_key" -> options.fairnessKey(value.asText());
                case "delay_ms" -> options.delay(Duration.ofMillis(value.asLong()));
                case "delay_ms_max" -> options.delayMax(Duration.ofMillis(value.asLong()));
                case "run_at_ms" -> options.runAt(Instant.ofEpochMilli(value.asLong()));
                case "replace" -> options.replace();
                default -> options;
            };
        }
        return options;
    }

    static JobTypeSettings ofType(JsonNode request) {
        JobTypeSettings settings = JobTypeSettings.none();
        for (Map.Entry<String, JsonNode> argument : request.properties()) {
            int value = argument.getValue().asInt();
            settings = switch (argument.getKey()) {
                case "attempts_max" -> settings.attemptsMax(value);
                case "in_flight_max" -> settings.inFlightMax(value);
                case "fairness_in_flight_max" -> settings.fairnessInFlightMax(value);
                default -> settings;
            };
        }
        return settings;
    }

    static RunScanFilter ofScan(JsonNode request) {
        String status = request.path("status").asText().toUpperCase(Locale.ROOT);
        return status.isEmpty() ? RunScanFilter.all() : RunScanFilter.all().status(JobStatus.valueOf(status));
    }
}
