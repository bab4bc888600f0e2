package io.synap.analysis.replay;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.analysis.anomaly.Calculations;
import io.synap.analysis.command.Request;
import io.synap.analysis.request.RequestRecord;
import io.synap.analysis.store.Catalogue;
import io.synap.analysis.store.LogStore;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * A project's request snapshot settings. Immutable.
 *
 * @param rules the first that matches a request decides; without rules all captures are kept
 * @param target of a replay that names none; empty for none
 * @param ignore paths in JSON that no comparison looks at
 */
record Policy(List<Rule> rules, String target, List<String> ignore) {
    static final Catalogue.Kind<Policy> KIND = new Catalogue.Kind<>("replay", Policy.class);
    static final Policy DEFAULT = new Policy(List.of(), "", List.of());

    private static final int ITEMS_MAX = 50;
    private static final List<String> RULE_FIELDS = List.of("method", "path", "status", "duration_ms_min", "sample");
    private static final Pattern METHODS = Pattern.compile("(?:[A-Z-]{1,20}(?:,[A-Z-]{1,20}){0,9})?");
    private static final Pattern STATUSES = Pattern.compile("(?:[1-5](?:\\d\\d|xx)(?:,[1-5](?:\\d\\d|xx)){0,19})?");

    /**
     * @param method such as {@code POST,PUT}; empty for all
     * @param status such as {@code 404,5xx}; empty for all
     * @param sample the share of the matching requests that is kept
     */
    record Rule(String method, String path, String status, long durationMsMin, double sample) {
        private boolean matches(RequestRecord record) {
            return (method.isEmpty() || ("," + method + ",").contains("," + record.method() + ","))
                    && (status.isEmpty()
                            || status.contains(Integer.toString(record.status()))
                            || status.contains(record.status() / 100 + "xx"))
                    && record.durationMillis() >= durationMsMin
                    && new PathPattern(path).matches(record.path());
        }
    }

    static Policy of(LogStore store, String project) {
        return store.catalogue().find(KIND, project, "").orElse(DEFAULT);
    }

    /** @param chance a random number from 0 to below 1 */
    boolean chooses(RequestRecord record, double chance) {
        return rules.stream()
                .filter(rule -> rule.matches(record))
                .findFirst()
                .map(rule -> chance < rule.sample())
                .orElse(rules.isEmpty());
    }

    /** With the settings that the request has. */
    Policy changed(Request request) {
        return new Policy(
                request.has("rules") ? rules(request) : rules,
                request.text("target", target),
                request.has("ignore") ? ignored(request) : ignore);
    }

    /** The argument {@code ignore}. */
    static List<String> ignored(Request request) {
        return Calculations.texts(request, "ignore", ITEMS_MAX).stream()
                .map(text -> PathPattern.of("a path to ignore", text).text())
                .toList();
    }

    private static List<Rule> rules(Request request) {
        JsonNode given = request.arguments().path("rules");
        if (!given.isArray() || given.size() > ITEMS_MAX || !given.valueStream().allMatch(JsonNode::isObject)) {
            throw Request.invalid("rules must be an array of at most " + ITEMS_MAX + " objects");
        }
        return given.valueStream()
                .map(each -> rule(
                        new Request((ObjectNode) each, Map.of(), request.body(), request.caller(), request.heap())))
                .toList();
    }

    private static Rule rule(Request given) {
        given.arguments().forEachEntry((name, _) -> {
            if (!RULE_FIELDS.contains(name)) {
                throw Request.invalid("a rule has only the fields " + String.join(", ", RULE_FIELDS));
            }
        });
        String method = given.text("method", "").replace(" ", "").toUpperCase(Locale.ROOT);
        if (!METHODS.matcher(method).matches()) {
            throw Request.invalid("method must be such as POST or POST,PUT");
        }
        String status = given.has("status") ? given.arguments().get("status").toString() : "";
        status = status.replaceAll("[\" ]", "").toLowerCase(Locale.ROOT);
        if (!STATUSES.matcher(status).matches()) {
            throw Request.invalid("status must be such as 404, 5xx or 404,5xx");
        }
        JsonNode sample = given.arguments().path("sample");
        if (given.has("sample") && !(sample.isNumber() && sample.asDouble() >= 0 && sample.asDouble() <= 1)) {
            throw Request.invalid("sample must be a number from 0 to 1");
        }
        return new Rule(
                method,
                PathPattern.of("path", given.text("path", "/**")).text(),
                status,
                given.integer("duration_ms_min", 0, 0, Integer.MAX_VALUE),
                sample.asDouble(1));
    }
}
