package io.synap.monitoring.replay;

import static io.synap.monitoring.descriptor.HttpReplayDescriptors.DURATION_MS_MIN;
import static io.synap.monitoring.descriptor.HttpReplayDescriptors.IGNORED_PATHS;
import static io.synap.monitoring.descriptor.HttpReplayDescriptors.METHOD;
import static io.synap.monitoring.descriptor.HttpReplayDescriptors.PATH_GLOB;
import static io.synap.monitoring.descriptor.HttpReplayDescriptors.RULES;
import static io.synap.monitoring.descriptor.HttpReplayDescriptors.SAMPLE_RATE;
import static io.synap.monitoring.descriptor.HttpReplayDescriptors.STATUS;
import static io.synap.monitoring.descriptor.HttpReplayDescriptors.TARGET;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.http.HttpRequestRecord;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.ProjectMetadataStore;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * A project's request snapshot settings. Immutable.
 *
 * @param rules the sampling rules; the first match applies, and without rules all captures are stored
 * @param target the default replay target, or empty
 * @param ignore the JSON paths excluded from response comparisons
 */
record RequestCapturePolicy(List<Rule> rules, String target, List<String> ignore) {
    static final ProjectMetadataStore.Kind<RequestCapturePolicy> KIND =
            new ProjectMetadataStore.Kind<>("replay", RequestCapturePolicy.class);
    static final RequestCapturePolicy DEFAULT = new RequestCapturePolicy(List.of(), "", List.of());

    private static final int ITEMS_MAX = 50;
    private static final List<String> RULE_FIELDS = List.of("method", "path", "status", "duration_ms_min", "sample");
    private static final Pattern METHODS = Pattern.compile("(?:[A-Z-]{1,20}(?:,[A-Z-]{1,20}){0,9})?");
    private static final Pattern STATUSES = Pattern.compile("(?:[1-5](?:\\d\\d|xx)(?:,[1-5](?:\\d\\d|xx)){0,19})?");

    /**
     * A sampling rule.
     *
     * @param method such as {@code POST,PUT}; empty matches all
     * @param status such as {@code 404,5xx}; empty matches all
     * @param sample the sampling rate, from 0 to 1
     */
    record Rule(String method, String path, String status, long durationMsMin, double sample) {
        private boolean matches(HttpRequestRecord record) {
            return (method.isEmpty() || ("," + method + ",").contains("," + record.method() + ","))
                    && (status.isEmpty()
                            || status.contains(Integer.toString(record.status()))
                            || status.contains(record.status() / 100 + "xx"))
                    && record.durationMillis() >= durationMsMin
                    && new PathGlob(path).matches(record.path());
        }
    }

    static RequestCapturePolicy of(LogProjectStore store, String project) {
        return store.metadata().find(KIND, project, "").orElse(DEFAULT);
    }

    /** @param random a random number in [0, 1) */
    boolean shouldKeep(HttpRequestRecord record, double random) {
        return rules.stream()
                .filter(rule -> rule.matches(record))
                .findFirst()
                .map(rule -> random < rule.sample())
                .orElse(rules.isEmpty());
    }

    /** Returns a copy with the request's settings applied. */
    RequestCapturePolicy updatedFrom(ExtensionRequest request) {
        return new RequestCapturePolicy(
                request.has(RULES) ? parseRules(request) : rules,
                request.text(TARGET, target),
                request.has(IGNORED_PATHS) ? parseIgnoredPaths(request) : ignore);
    }

    /** Parses and validates the {@code ignore} argument. */
    static List<String> parseIgnoredPaths(ExtensionRequest request) {
        return request.arrayOrCommaList(IGNORED_PATHS, ITEMS_MAX).stream()
                .map(text -> PathGlob.of("a path to ignore", text).text())
                .toList();
    }

    private static List<Rule> parseRules(ExtensionRequest request) {
        JsonNode json = request.json(RULES);
        if (!json.isArray() || json.size() > ITEMS_MAX || !json.valueStream().allMatch(JsonNode::isObject)) {
            throw ExtensionRequest.invalid("rules must be an array of at most " + ITEMS_MAX + " objects");
        }
        return json.valueStream()
                .map(element -> parseRule(request.withArguments((ObjectNode) element)))
                .toList();
    }

    private static Rule parseRule(ExtensionRequest ruleArguments) {
        ruleArguments.arguments().forEachEntry((name, _) -> {
            if (!RULE_FIELDS.contains(name)) {
                throw ExtensionRequest.invalid("a rule has only the fields " + String.join(", ", RULE_FIELDS));
            }
        });
        String method = ruleArguments.text(METHOD, "").replace(" ", "").toUpperCase(Locale.ROOT);
        if (!METHODS.matcher(method).matches()) {
            throw ExtensionRequest.invalid("method must be such as POST or POST,PUT");
        }
        String status = ruleArguments.has(STATUS)
                ? ruleArguments.arguments().get("status").toString()
                : "";
        status = status.replaceAll("[\" ]", "").toLowerCase(Locale.ROOT);
        if (!STATUSES.matcher(status).matches()) {
            throw ExtensionRequest.invalid("status must be such as 404, 5xx or 404,5xx");
        }
        JsonNode sample = ruleArguments.arguments().path("sample");
        if (ruleArguments.has(SAMPLE_RATE)
                && !(sample.isNumber() && sample.asDouble() >= 0 && sample.asDouble() <= 1)) {
            throw ExtensionRequest.invalid("sample must be a number from 0 to 1");
        }
        return new Rule(
                method,
                PathGlob.of("path", ruleArguments.text(PATH_GLOB, "/**")).text(),
                status,
                ruleArguments.integer(DURATION_MS_MIN, 0),
                sample.asDouble(1));
    }
}
