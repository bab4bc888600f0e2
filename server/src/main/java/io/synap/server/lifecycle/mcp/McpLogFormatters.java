package io.synap.server.lifecycle.mcp;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionCommandFields;
import io.synap.extension.redaction.TextRedactor;
import io.synap.extension.text.ConsoleLinks;
import io.synap.extension.tokenbudget.OutputDetailLevel;
import io.synap.extension.tokenbudget.TokenBudget;
import io.synap.logs.assistant.context.PromptFieldSelector;
import io.synap.logs.store.LogRecord;
import io.synap.server.transport.mcp.McpToolInput;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Shows the results of commands on logs: redacted, and within the budget of a tier. Stateless. */
final class McpLogFormatters {
    private static final PromptFieldSelector TOTAL = new PromptFieldSelector("total=metadata/total", "", "");
    private static final PromptFieldSelector PROJECT =
            new PromptFieldSelector("id name", "description", "time_zone retention_ms");
    private static final PromptFieldSelector RECORD = new PromptFieldSelector(
            "time@time_ms level pattern_id text=message",
            "source logger trace_id lines",
            "id text=body thread attributes");
    private static final PromptFieldSelector PATTERN = new PromptFieldSelector(
            "pattern_id=id count level=severity first@first_seen_ms template",
            "name category severity=class_severity last@last_seen_ms",
            "levels confidence");
    private static final PromptFieldSelector ANALYSIS =
            new PromptFieldSelector("analysis=id status error records errors anomalies", "", "");
    private static final PromptFieldSelector EXPLAINED =
            new PromptFieldSelector("answered_by truncated", "analysis model", "");
    private static final PromptFieldSelector COMPARED = new PromptFieldSelector("total records", "compared", "");
    private static final PromptFieldSelector SUGGESTION =
            new PromptFieldSelector("id score title solution", "cause own", "reasons tags links");
    private static final PromptFieldSelector TICKET_ROW = new PromptFieldSelector(
            "id status severity title",
            "created@created_ms author patterns",
            "updated@updated_ms analysis description");
    private static final PromptFieldSelector TICKET = new PromptFieldSelector(
            "id status severity title description",
            "created@created_ms updated@updated_ms author analysis records=evidence/records errors=evidence/errors"
                    + " from=evidence/from to=evidence/to",
            "not_copied=evidence/omitted");
    private static final PromptFieldSelector CHANGED = new PromptFieldSelector("id status severity created", "", "");

    private static final Pattern SENTENCE_END = Pattern.compile("\\n|(?<=[a-zZ)]\\.) (?=[A-Z(])");

    private McpLogFormatters() {}

    static ObjectNode projects(JsonNode result, McpToolInput input) {
        return page(
                "projects", PROJECT, result, input, head(TOTAL, result, input).put("link", input.link("logs")));
    }

    /** The command has fitted it. */
    static ObjectNode context(JsonNode result, McpToolInput input) {
        String link = result.path("link").asText();
        return link.startsWith("/") ? ((ObjectNode) result).put("link", input.serverUrl() + link) : (ObjectNode) result;
    }

    static ObjectNode analysis(JsonNode result, McpToolInput input) {
        ObjectNode shown = head(ANALYSIS, result, input);
        if (!result.hasNonNull("error")) {
            shown.put(
                    "advice",
                    (result.has("result") ? "Call" : "Wait a few seconds, then call")
                            + " log_context with this analysis.");
        }
        return whole(shown, input, "analyses", "analysis", result.path("id").asText());
    }

    static ObjectNode records(JsonNode result, McpToolInput input) {
        result.path("data").forEach(row -> row.withObjectProperty("attributes").remove(LogRecord.TEMPLATE));
        ObjectNode head = head(TOTAL, result, input);
        if (result.at("/metadata/partial").asBoolean()) {
            head.put(
                    "advice",
                    "Records can be missing: the time ran out, or the index is being built. Narrow the search.");
        } else if (result.path("data").isEmpty()) {
            head.put(
                    "advice",
                    "Nothing matches. Records have the times of their lines, which can be old: try without from and"
                            + " to, with fewer words, or with the mode meaning. A placeholder such as [ip-1] cannot be"
                            + " searched.");
        }
        List<String> parameters =
                new ArrayList<>(List.of("pattern", input.text("pattern_id"), "trace_id__eq", input.text("trace_id")));
        List.of("q", "mode", "level", "source", "order")
                .forEach(name -> parameters.addAll(List.of(name, input.text(name))));
        parameters.addAll(range(input));
        return page("records", RECORD, result, input, linked(head, input, "search", parameters.toArray(String[]::new)));
    }

    static ObjectNode patterns(JsonNode result, McpToolInput input) {
        ObjectNode head = head(TOTAL, result, input);
        return page(
                "patterns", PATTERN, result, input, linked(head, input, "patterns", "search", input.text("search")));
    }

    /** As sentences, so that a long one has pages and is not cut. */
    static ObjectNode explanation(JsonNode result, McpToolInput input) {
        ObjectNode shown = head(EXPLAINED, result, input);
        new TextRedactor(input.redaction())
                .apply(result.path("answer").asText())
                .transform(SENTENCE_END::splitAsStream)
                .filter(line -> !line.isBlank())
                .forEach(shown.putArray("lines")::add);
        return input.text("pattern_id").isEmpty()
                ? whole(
                        shown,
                        input,
                        "analyses",
                        "analysis",
                        result.path("analysis").asText(""))
                : whole(shown, input, "patterns", "pattern", input.text("pattern_id"));
    }

    static ObjectNode correlations(JsonNode result, McpToolInput input) {
        ObjectNode shown = head(COMPARED, result, input);
        if (result.path("partial").asBoolean()) {
            shown.put(
                    "partial",
                    result.path("limits_reached")
                            .valueStream()
                            .map(JsonNode::asText)
                            .collect(Collectors.joining(" ")));
        }
        if (result.path("correlations").isEmpty()) {
            shown.put(
                    "advice",
                    "A correlation needs errors that come again and again. For one incident, use log_pattern_list with"
                            + " the level warn and order_by first_seen_ms.");
        }
        shown.set("correlations", rows(PromptFieldSelector.CORRELATION, result.path("correlations"), input));
        return whole(shown, input, "correlations", range(input).toArray(String[]::new));
    }

    static ObjectNode suggestions(JsonNode result, McpToolInput input) {
        ObjectNode shown =
                input.arguments().objectNode().set("entries", rows(SUGGESTION, result.path("suggestions"), input));
        if (result.path("suggestions").isEmpty()) {
            shown.put("advice", "No entry fits. log_explain also works without one.");
        }
        return whole(
                shown,
                input,
                "knowledge",
                "entry",
                result.at("/suggestions/0/id").asText());
    }

    static ObjectNode tickets(JsonNode result, McpToolInput input) {
        return page("tickets", TICKET_ROW, result, input, linked(head(TOTAL, result, input), input, "tickets"));
    }

    /** Its evidence was redacted when it was copied. */
    static ObjectNode ticket(JsonNode result, McpToolInput input) {
        ObjectNode shown = head(TICKET, result, input);
        result.path("evidence").forEachEntry((name, value) -> {
            if (value.isArray() && !value.isEmpty()) {
                if (input.tier() == OutputDetailLevel.MINIMAL) {
                    value.forEach(row -> ((ObjectNode) row).remove(List.of("first", "last", "example", "explanation")));
                }
                shown.set(name, value);
            }
        });
        return whole(shown, input, "tickets", "ticket", result.path("id").asText());
    }

    static ObjectNode changedTicket(JsonNode result, McpToolInput input) {
        return whole(
                head(CHANGED, result, input),
                input,
                "tickets",
                "ticket",
                result.path("id").asText());
    }

    private static ObjectNode head(PromptFieldSelector view, JsonNode result, McpToolInput input) {
        return view.of(result, input.tier(), new TextRedactor(input.redaction()));
    }

    private static JsonNode rows(PromptFieldSelector view, JsonNode rows, McpToolInput input) {
        return view.ofAll(rows, input.tier(), new TextRedactor(input.redaction()));
    }

    /** As the console has it in its address. */
    private static List<String> range(McpToolInput input) {
        List<String> range = new ArrayList<>();
        for (String name : List.of("from", "to")) {
            if (!input.text(name).isEmpty()) {
                range.addAll(List.of(name, Long.toString(McpLogTools.millis(name, input.text(name)))));
            }
        }
        return range.isEmpty() ? List.of("last", "all") : range;
    }

    private static ObjectNode linked(ObjectNode shown, McpToolInput input, String tab, String... parameters) {
        return shown.put("link", input.serverUrl() + ConsoleLinks.path(input.text("project"), tab, parameters));
    }

    private static ObjectNode page(
            String name, PromptFieldSelector view, JsonNode result, McpToolInput input, ObjectNode head) {
        JsonNode metadata = result.path("metadata");
        List<String> cursors = metadata.path(ExtensionCommandFields.ROW_CURSORS.name())
                .valueStream()
                .map(JsonNode::asText)
                .toList();
        head.set(name, rows(view, result.path("data"), input));
        return TokenBudget.ofPage(
                        head, input.tier(), cursors, metadata.path("cursor").textValue())
                .json();
    }

    private static ObjectNode whole(ObjectNode shown, McpToolInput input, String tab, String... parameters) {
        OutputDetailLevel tier = input.tier();
        String cursor = input.arguments().path("cursor").textValue();
        return TokenBudget.of(linked(shown, input, tab, parameters), tier, tier.tokensMax(), "", cursor)
                .json();
    }
}
