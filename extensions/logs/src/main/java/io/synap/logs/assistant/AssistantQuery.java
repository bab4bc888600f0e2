package io.synap.logs.assistant;

import static io.synap.logs.descriptor.AssistantDescriptors.ANALYSIS;
import static io.synap.logs.descriptor.AssistantDescriptors.MESSAGE;
import static io.synap.logs.descriptor.AssistantDescriptors.MESSAGES;
import static io.synap.logs.descriptor.AssistantDescriptors.PATTERN_ID;
import static io.synap.logs.descriptor.AssistantDescriptors.TEXT;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.redaction.InvisibleCharacterFilter;
import io.synap.logs.analysis.report.CompletedAnalysis;
import io.synap.logs.assistant.ai.AiGateway;
import io.synap.logs.descriptor.AssistantDescriptors;
import io.synap.logs.store.LogProjectStore;
import java.util.ArrayList;
import java.util.List;

/**
 * An explain or chat request. Missing strings are empty. Immutable.
 *
 * @param analysis the analysis that the request names
 * @param selectedAnalysis the id of that analysis, or else of the latest one that the caller may read. The caller's
 *     permission on it is checked, so callers with equal queries can share a prompt
 * @param text a pasted log entry
 * @param messages the chat history, ending with the question
 * @param budget the prompt's token budget
 */
record AssistantQuery(
        String project,
        String analysis,
        String selectedAnalysis,
        String patternId,
        String text,
        List<AiGateway.Message> messages,
        int budget) {

    private static final int DEFAULT_BUDGET = 4000;
    private static final int BUDGET_MAX = 32_000;
    private static final int TEXT_CHARS_MAX = 16_000;
    private static final int MESSAGES_MAX = 100;
    private static final int CHAT_CHARS_MAX = 200_000;

    static AssistantQuery forExplain(LogProjectStore store, ExtensionRequest request) {
        if (request.has(PATTERN_ID) && request.has(TEXT)) {
            throw ExtensionRequest.invalid("give either pattern_id or text");
        }
        return of(store, request, request.has(TEXT) ? checkLength("text", request.text(TEXT)) : "", List.of());
    }

    static AssistantQuery forChat(LogProjectStore store, ExtensionRequest request) {
        JsonNode messagesJson = request.json(MESSAGES);
        List<AiGateway.Message> messages = new ArrayList<>();
        if (request.has(MESSAGES) && (!messagesJson.isArray() || messagesJson.size() > MESSAGES_MAX)) {
            throw ExtensionRequest.invalid(
                    "messages must be an array of at most " + MESSAGES_MAX + "; leave out the oldest");
        }
        for (JsonNode message : messagesJson) {
            String role = message.path("role").asText();
            if (!List.of("user", "assistant").contains(role)
                    || !message.path("content").isTextual()) {
                throw ExtensionRequest.invalid(
                        "a message has a role, which is user or assistant, and a string as its content");
            }
            messages.add(new AiGateway.Message(
                    role.equals("user"), message.path("content").textValue()));
        }
        if (messages.stream().mapToLong(message -> message.text().length()).sum() > CHAT_CHARS_MAX) {
            throw ExtensionRequest.invalid(
                    "messages have at most " + CHAT_CHARS_MAX + " characters; leave out the oldest");
        }
        if (request.has(MESSAGE)) {
            messages.add(AiGateway.Message.user(request.text(MESSAGE)));
        }
        if (messages.isEmpty() || !messages.getLast().fromUser()) {
            throw ExtensionRequest.invalid(
                    "the question is missing; send it as message, or as the last of messages with the role user");
        }
        var _ = checkLength("the question", messages.getLast().text());
        return of(store, request, "", List.copyOf(messages));
    }

    private static AssistantQuery of(
            LogProjectStore store, ExtensionRequest request, String text, List<AiGateway.Message> messages) {
        String analysis = request.text(ANALYSIS, "");
        return new AssistantQuery(
                request.project(),
                analysis,
                CompletedAnalysis.selectId(store, request.project(), analysis, request.caller()::mayReadRoom),
                request.text(PATTERN_ID, ""),
                text,
                messages,
                (int) request.integer(AssistantDescriptors.BUDGET, DEFAULT_BUDGET, 0, BUDGET_MAX));
    }

    private static String checkLength(String fieldName, String text) {
        if (text.length() > TEXT_CHARS_MAX
                || InvisibleCharacterFilter.strip(text).isBlank()) {
            throw ExtensionRequest.invalid(fieldName + " must have 1 to " + TEXT_CHARS_MAX + " characters");
        }
        return text;
    }

    /** Whether the query targets one pattern or entry instead of a whole analysis. */
    boolean isNarrow() {
        return !patternId.isEmpty() || !text.isEmpty();
    }

    /** Returns the last chat message, or an empty string for an explain request. */
    String question() {
        return messages.isEmpty() ? "" : messages.getLast().text();
    }
}
