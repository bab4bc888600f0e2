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
 * All that a model gets for a query. Equal evidence gives an equal prompt. Immutable.
 *
 * <p>Whatever others have written is one line of JSON between two marks. JSON has no raw line ends, and the marks contain a hash of
 * that line, so no text in it can end the block. Earlier answers are in it too, because they quote logs.
 *
 * @param tokens of both texts, estimated
 * @param redacted how many values of each kind were replaced, also in evidence that did not fit
 */
record AssistantPrompt(String system, String message, int tokens, Map<String, Integer> redacted) {

    private static final String SYSTEM = resource("system.txt");
    private static final String PATTERN = resource("pattern.txt");
    private static final String ANALYSIS = resource("analysis.txt");
    private static final String CHAT = resource("chat.txt");
    private static final int SYSTEM_TOKENS = LlmTokenEstimator.count(SYSTEM);

    /** For the marks, the names of the parts, and the counts of what was left out. */
    private static final int FRAME_TOKENS = 150;

    /** For one pattern. */
    private static final int FOCUS_TOKENS_MIN = 250;

    /** Some servers of models read these as their own control tokens, also inside of a message. */
    private static final Pattern CONTROL = Pattern.compile("<([^<>*\\s]{1,60}+)>|\\[(/?[A-Z_]{3,30}+)]");

    private static String resource(String name) {
        return ClasspathResources.text(AssistantPrompt.class, name).strip();
    }

    /**
     * The tokens that the budget leaves for evidence.
     *
     * @throws SynapException INVALID_ARGUMENT if they are too few
     */
    static int room(AssistantQuery query, TextRedactor redaction) {
        int fixed = SYSTEM_TOKENS + LlmTokenEstimator.count(task(query, redaction)) + FRAME_TOKENS;
        int least = fixed + FOCUS_TOKENS_MIN + (query.isNarrow() ? 0 : TokenBudget.BUDGET_MIN);
        if (query.budget() < least) {
            throw ExtensionRequest.invalid("the budget is too small: this prompt needs at least " + least + " tokens");
        }
        return query.budget() - fixed;
    }

    private static String task(AssistantQuery query, TextRedactor redaction) {
        if (query.messages().isEmpty()) {
            return query.isNarrow() ? PATTERN : ANALYSIS;
        }
        return CHAT + "\n" + harmless(redaction.apply(query.question()));
    }

    /** @param room from {@link #room} */
    static AssistantPrompt of(AssistantQuery query, AssistantEvidence evidence, int room, TextRedactor redaction) {
        Data data = new Data(room, redaction);
        if (!query.isNarrow()) {
            // It comes first, so that its placeholders stay the same throughout a chat.
            data.put("analysis", evidence.context().within(Math.max(TokenBudget.BUDGET_MIN, room / 2), redaction));
        }
        // The question can have grown since it was counted, by secrets that only the analysis marks.
        String task = task(query, redaction);
        List<AiGateway.Message> earlier = query.messages().isEmpty()
                ? List.of()
                : query.messages().subList(0, query.messages().size() - 1);
        data.left -= Math.max(0, SYSTEM_TOKENS + LlmTokenEstimator.count(task) + FRAME_TOKENS + room - query.budget());
        boolean isLive = evidence.context().analysis().isEmpty()
                || (query.isNarrow() && query.analysis().isEmpty());
        data.add("focus", evidence.focus(), earlier.isEmpty() ? 2 : 3, each -> focus(each.pattern(), isLive));
        data.add(
                "earlier_messages",
                earlier.reversed(),
                2,
                each -> object().put("role", each.fromUser() ? "user" : "assistant")
                        .put("content", each.text()));
        data.reverse("earlier_messages");
        data.add(
                "knowledge",
                evidence.knowledge(),
                1,
                each -> SnakeCaseJson.object(each).retain("title", "cause", "solution", "links"));
        if (query.isNarrow()) {
            data.add("anomalies", evidence.anomalies(), 1, each -> object().put("explanation", each.explanation()));
            data.add(
                    "correlations",
                    evidence.correlations(),
                    1,
                    each -> object().put("first", each.first().template())
                            .put("second", each.second().template())
                            .put("explanation", each.explanation()));
        }
        String line = harmless(data.json.toString());
        String code =
                UUID.nameUUIDFromBytes(line.getBytes(StandardCharsets.UTF_8)).toString();
        String message = "BEGIN DATA " + code + "\n" + line + "\nEND DATA " + code + "\n\n" + task;
        return new AssistantPrompt(
                SYSTEM, message, SYSTEM_TOKENS + LlmTokenEstimator.count(message), redaction.counts());
    }

    /** The count of a pattern that can still grow is rounded, so that a further record does not miss the cache. */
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

    private static String harmless(String text) {
        return CONTROL.matcher(text).replaceAll("($1$2)");
    }

    /** The block while it is filled. Confined to one thread. */
    private static final class Data {

        /** Below this, a cut text is of no use. */
        private static final int TEXT_TOKENS_MIN = 20;

        private final ObjectNode json = object();
        private final TextRedactor redaction;
        private int left;

        Data(int room, TextRedactor redaction) {
            this.left = room;
            this.redaction = redaction;
        }

        void put(String name, JsonNode redacted) {
            json.set(name, redacted);
            left -= LlmTokenEstimator.count(redacted.toString());
        }

        /** Adds the first items that fit into a part of what is left, and says how many do not. */
        <T> void add(String name, List<T> items, int parts, Function<T, ObjectNode> view) {
            int share = Math.max(left / parts, Math.min(left, FOCUS_TOKENS_MIN));
            for (int i = 0; i < items.size(); i++) {
                JsonNode whole = redaction.apply(view.apply(items.get(i)));
                JsonNode row = whole;
                int rowTokens = i == items.size() - 1 ? share : Math.max(share / 2, Math.min(share, FOCUS_TOKENS_MIN));
                int textTokens = rowTokens;
                while (cost(row) > rowTokens && textTokens >= TEXT_TOKENS_MIN) {
                    textTokens = textTokens * 2 / 3;
                    row = cut(whole, textTokens);
                }
                if (cost(row) > share) {
                    json.withObjectProperty("omitted").put(name, items.size() - i);
                    return;
                }
                json.withArrayProperty(name).add(row);
                share -= cost(row);
                left -= cost(row);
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

        private static JsonNode cut(JsonNode row, int tokensMax) {
            ObjectNode copy = object();
            row.forEachEntry((name, value) -> copy.set(
                    name,
                    value.isTextual() ? TextNode.valueOf(LlmTokenEstimator.cut(value.textValue(), tokensMax)) : value));
            return copy;
        }
    }
}
