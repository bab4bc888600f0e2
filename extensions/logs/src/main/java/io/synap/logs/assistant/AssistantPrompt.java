package io.synap.logs.assistant;

import static io.synap.extension.text.SnakeCaseJson.object;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.redaction.TextRedactor;
import io.synap.extension.text.ClasspathResources;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.tokenbudget.LlmTokenEstimator;
import io.synap.extension.tokenbudget.TokenBudget;
import io.synap.logs.analysis.report.AnalysisReport.TopPattern;
import io.synap.logs.assistant.ai.AiGateway;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * The complete LLM prompt for a query. It is deterministic for the same evidence. Immutable.
 *
 * <p>To resist prompt injection, all untrusted content is one JSON line between two delimiters. JSON has no raw line
 * breaks and the delimiters contain the line's hash, so the content cannot close the block. Earlier answers count as
 * untrusted, because they quote logs.
 *
 * @param tokens the estimated token count of both texts
 * @param redacted the number of redacted values per kind, including evidence that did not fit
 */
record AssistantPrompt(String system, String message, int tokens, Map<String, Integer> redacted) {

    private static final String SYSTEM = resource("system.txt");
    private static final String EXPLAIN_PATTERN_TASK = resource("pattern.txt");
    private static final String EXPLAIN_ANALYSIS_TASK = resource("analysis.txt");
    private static final String CHAT_TASK = resource("chat.txt");
    private static final int SYSTEM_TOKENS = LlmTokenEstimator.count(SYSTEM);

    /** Tokens reserved for the delimiters, section names and omission counts. */
    private static final int FRAME_TOKENS = 150;

    /** The minimum budget for one focus pattern, which is a log pattern that the query is about. */
    private static final int FOCUS_TOKENS_MIN = 250;

    /** Matches text that some inference servers interpret as control tokens, even inside a message. */
    private static final Pattern CONTROL = Pattern.compile("<([^<>*\\s]{1,60}+)>|\\[(/?[A-Z_]{3,30}+)]");

    private static String resource(String name) {
        return ClasspathResources.text(AssistantPrompt.class, name).strip();
    }

    /**
     * The tokens that the budget leaves for evidence.
     *
     * @throws SynapException INVALID_ARGUMENT if they are too few
     */
    static int evidenceTokens(AssistantQuery query, TextRedactor redactor) {
        int fixed = SYSTEM_TOKENS + LlmTokenEstimator.count(task(query, redactor)) + FRAME_TOKENS;
        // A narrow query is about one pattern or pasted entry, and needs no budget for the analysis section.
        int budgetMin = fixed + FOCUS_TOKENS_MIN + (query.isNarrow() ? 0 : TokenBudget.BUDGET_MIN);
        if (query.budget() < budgetMin) {
            throw ExtensionRequest.invalid(
                    "the budget is too small: this prompt needs at least " + budgetMin + " tokens");
        }
        return query.budget() - fixed;
    }

    private static String task(AssistantQuery query, TextRedactor redactor) {
        if (query.messages().isEmpty()) {
            return query.isNarrow() ? EXPLAIN_PATTERN_TASK : EXPLAIN_ANALYSIS_TASK;
        }
        return CHAT_TASK + "\n" + escapeControlTokens(redactor.apply(query.question()));
    }

    /**
     * Builds the prompt.
     *
     * @param evidenceTokens the token budget of the data block, from {@link #evidenceTokens}
     */
    static AssistantPrompt of(
            AssistantQuery query, AssistantEvidence evidence, int evidenceTokens, TextRedactor redactor) {
        DataBlock data = new DataBlock(evidenceTokens, redactor);
        if (!query.isNarrow()) {
            // Redact the analysis first, so that its placeholder numbers stay stable throughout a chat.
            data.put(
                    "analysis",
                    evidence.context()
                            .evidenceWithinBudget(Math.max(TokenBudget.BUDGET_MIN, evidenceTokens / 2), redactor));
        }
        // Count the question again, because secrets learned from the analysis can make its redacted form longer.
        String task = task(query, redactor);
        List<AiGateway.Message> earlier = query.messages().isEmpty()
                ? List.of()
                : query.messages().subList(0, query.messages().size() - 1);
        data.remainingTokens -= Math.max(
                0, SYSTEM_TOKENS + LlmTokenEstimator.count(task) + FRAME_TOKENS + evidenceTokens - query.budget());
        // Live patterns come from the project's current counts rather than from a stored analysis.
        boolean isLive = evidence.context().analysis().isEmpty()
                || (query.isNarrow() && query.analysis().isEmpty());
        // The focus patterns, which the query is about, get half of the remaining budget, or a third if there is chat
        // history.
        data.addSection("focus", evidence.focus(), earlier.isEmpty() ? 2 : 3, item -> focus(item.pattern(), isLive));
        // Add the newest messages first, so that the oldest are omitted, and then restore chronological order.
        data.addSection(
                "earlier_messages",
                earlier.reversed(),
                2,
                item -> object().put("role", item.fromUser() ? "user" : "assistant")
                        .put("content", item.text()));
        data.reverse("earlier_messages");
        data.addSection(
                "knowledge",
                evidence.knowledge(),
                1,
                item -> SnakeCaseJson.object(item).retain("title", "cause", "solution", "links"));
        if (query.isNarrow()) {
            data.addSection(
                    "anomalies", evidence.anomalies(), 1, item -> object().put("explanation", item.explanation()));
            data.addSection(
                    "correlations",
                    evidence.correlations(),
                    1,
                    item -> object().put("first", item.first().template())
                            .put("second", item.second().template())
                            .put("explanation", item.explanation()));
        }
        String line = escapeControlTokens(data.json.toString());
        String hash =
                UUID.nameUUIDFromBytes(line.getBytes(StandardCharsets.UTF_8)).toString();
        String message = "BEGIN DATA " + hash + "\n" + line + "\nEND DATA " + hash + "\n\n" + task;
        return new AssistantPrompt(
                SYSTEM, message, SYSTEM_TOKENS + LlmTokenEstimator.count(message), redactor.counts());
    }

    /** Rounds a live pattern's count down to a power of ten, so that new records rarely cause a response cache miss. */
    private static ObjectNode focus(TopPattern pattern, boolean isLive) {
        ObjectNode json = SnakeCaseJson.object(pattern)
                .retain("pattern_id", "template", "level", "example", "category", "severity");
        if (pattern.patternId().isEmpty()) {
            return json.without(List.of("pattern_id", "template"));
        }
        return isLive
                ? json.put("count_at_least", (long)
                        Math.pow(10, Long.toString(pattern.count()).length() - 1))
                : json.put("count", pattern.count());
    }

    private static String escapeControlTokens(String text) {
        return CONTROL.matcher(text).replaceAll("($1$2)");
    }

    /** Builds the prompt's JSON data block within a token budget. Confined to one thread. */
    private static final class DataBlock {

        /** Strings truncated below this size are useless. */
        private static final int TEXT_TOKENS_MIN = 20;

        private final ObjectNode json = object();
        private final TextRedactor redactor;
        private int remainingTokens;

        DataBlock(int evidenceTokens, TextRedactor redactor) {
            this.remainingTokens = evidenceTokens;
            this.redactor = redactor;
        }

        void put(String name, JsonNode redacted) {
            json.set(name, redacted);
            remainingTokens -= LlmTokenEstimator.count(redacted.toString());
        }

        /**
         * Adds the leading items that fit into {@code 1/divisor} of the remaining budget, and records how many were
         * omitted.
         */
        <T> void addSection(String name, List<T> items, int divisor, Function<T, ObjectNode> view) {
            int sectionTokens = Math.max(remainingTokens / divisor, Math.min(remainingTokens, FOCUS_TOKENS_MIN));
            for (int i = 0; i < items.size(); i++) {
                JsonNode untruncated = redactor.apply(view.apply(items.get(i)));
                JsonNode row = untruncated;
                // Each item but the last may use half of the section's remaining tokens, or FOCUS_TOKENS_MIN if that is
                // more.
                int rowTokens = i == items.size() - 1
                        ? sectionTokens
                        : Math.max(sectionTokens / 2, Math.min(sectionTokens, FOCUS_TOKENS_MIN));
                int textTokens = rowTokens;
                while (cost(row) > rowTokens && textTokens >= TEXT_TOKENS_MIN) {
                    textTokens = textTokens * 2 / 3;
                    row = truncateStrings(untruncated, textTokens);
                }
                if (cost(row) > sectionTokens) {
                    json.withObjectProperty("omitted").put(name, items.size() - i);
                    return;
                }
                json.withArrayProperty(name).add(row);
                sectionTokens -= cost(row);
                remainingTokens -= cost(row);
            }
        }

        void reverse(String name) {
            if (json.get(name) instanceof ArrayNode rows) {
                json.putArray(name).addAll(rows.valueStream().toList().reversed());
            }
        }

        private static int cost(JsonNode row) {
            return LlmTokenEstimator.count(row.toString()) + 1;
        }

        private static JsonNode truncateStrings(JsonNode row, int tokensMax) {
            ObjectNode copy = object();
            row.forEachEntry((name, value) -> copy.set(
                    name,
                    value.isTextual()
                            ? TextNode.valueOf(LlmTokenEstimator.truncate(value.textValue(), tokensMax))
                            : value));
            return copy;
        }
    }
}
