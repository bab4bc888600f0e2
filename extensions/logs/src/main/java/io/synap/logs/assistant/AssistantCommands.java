package io.synap.logs.assistant;

import static io.synap.extension.text.SnakeCaseJson.object;
import static io.synap.logs.descriptor.AssistantDescriptors.AI;
import static io.synap.logs.descriptor.AssistantDescriptors.FRESH;
import static io.synap.logs.descriptor.AssistantDescriptors.PREVIEW;
import static io.synap.logs.descriptor.AssistantDescriptors.STREAM;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.redaction.InvisibleCharacterFilter;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.analysis.knowledge.KnowledgeSuggester;
import io.synap.logs.assistant.PromptCache.Prepared;
import io.synap.logs.assistant.ai.AiGateway;
import io.synap.logs.descriptor.AssistantDescriptors;
import io.synap.logs.query.semantic.SemanticPatternSearch;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Handles the log assistant's explain and chat commands. An LLM answers if one is available, and otherwise built-in
 * rules do. Model output is only forwarded; nothing reads or executes it. Thread-safe.
 */
public final class AssistantCommands {
    /** Receives the server-sent events of a streamed answer. */
    private interface EventSink {
        void send(String type, JsonNode data) throws IOException;
    }

    /**
     * @param mode {@code auto} falls back to rules if the model fails, {@code required} returns the failure, and
     *     {@code off} uses only rules
     */
    private record ParsedRequest(AssistantQuery query, String mode, AiGateway.Options options) {}

    private static final String EVENT_STREAM = "text/event-stream";
    private static final String JSON = "application/json";

    private final LogProjectStore store;
    private final AiGateway ai;
    private final SemanticPatternSearch semanticSearch;
    private final KnowledgeSuggester knowledge;
    private @Nullable PromptCache promptCache;

    /** Creates the handlers without loading a model or library. */
    public AssistantCommands(
            LogProjectStore store, AiGateway ai, SemanticPatternSearch semanticSearch, KnowledgeSuggester knowledge) {
        this.store = store;
        this.ai = ai;
        this.semanticSearch = semanticSearch;
        this.knowledge = knowledge;
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(
                AssistantDescriptors.EXPLAIN,
                request -> reply(
                        request,
                        AssistantQuery.forExplain(store, request),
                        request.header("accept").contains(EVENT_STREAM)));
        handlers.add(
                AssistantDescriptors.CHAT,
                request -> reply(
                        request,
                        AssistantQuery.forChat(store, request),
                        request.header("accept").contains(EVENT_STREAM)
                                || !request.header("accept").contains(JSON)));
    }

    private ExtensionReply reply(ExtensionRequest request, AssistantQuery query, boolean streamsByDefault)
            throws IOException {
        String mode = request.text(AI, "auto");
        if (!AI.choices().contains(mode)) {
            throw ExtensionRequest.invalid("ai must be auto, required or off");
        }
        AiGateway.Options options = ai.defaultOptions(request.flag(FRESH), request.caller()::isDisconnected);
        if (request.has(AssistantDescriptors.ANSWER_TOKENS)) {
            int answerTokens = (int) request.integer(AssistantDescriptors.ANSWER_TOKENS, 0);
            options = new AiGateway.Options(answerTokens, options.fresh(), options.isGone());
        }
        ParsedRequest parsedRequest = new ParsedRequest(query, mode, options);
        if (request.flag(PREVIEW)) {
            Prepared prepared = prepare(parsedRequest);
            return ExtensionReply.of(
                    prepared.sources().deepCopy().<ObjectNode>set("prompt", SnakeCaseJson.tree(prepared.prompt())));
        }
        // Only requests that arrive through an HTTP route can be streamed.
        if (!request.isFromHttpRoute() || !request.flag(STREAM, streamsByDefault)) {
            return ExtensionReply.of(answer(parsedRequest, null));
        }
        return new ExtensionReply.Stream(
                200,
                Map.of("Content-Type", EVENT_STREAM, "Cache-Control", "no-store"),
                out -> stream(parsedRequest, out));
    }

    /** Streams the answer as server-sent events. A failure before the first event becomes a regular error response. */
    private void stream(ParsedRequest parsedRequest, OutputStream out) throws IOException {
        AtomicBoolean hasBegun = new AtomicBoolean();
        EventSink sink = (type, data) -> {
            hasBegun.set(true);
            out.write(("event: " + type + "\ndata: " + data + "\n\n").getBytes(StandardCharsets.UTF_8));
            out.flush();
        };
        try {
            sink.send("done", answer(parsedRequest, sink));
        } catch (SynapException e) {
            if (!hasBegun.get()) {
                throw e;
            }
            sink.send("error", object().put("code", e.code().name()).put("detail", e.getMessage()));
        }
    }

    private ObjectNode answer(ParsedRequest parsedRequest, @Nullable EventSink sink) throws IOException {
        if (parsedRequest.mode().equals("off")) {
            return answerByRules(parsedRequest.query(), "", sink);
        }
        // Skip building the prompt if there is no provider. With a cached prompt, leave that check to the gateway.
        if (parsedRequest.mode().equals("auto")
                && !isPromptCached(parsedRequest.query())
                && !ai.isAvailable(parsedRequest.query().project())) {
            return answerByRules(parsedRequest.query(), noProviderReason(parsedRequest.query()), sink);
        }
        Prepared prepared = prepare(parsedRequest);
        AtomicBoolean hasText = new AtomicBoolean();
        try {
            AiGateway.Answer answer = ai.generate(
                    parsedRequest.query().project(),
                    prepared.prompt().system(),
                    List.of(AiGateway.Message.user(prepared.prompt().message())),
                    parsedRequest.options(),
                    sink == null
                            ? null
                            : chunk -> {
                                hasText.set(true);
                                sink.send("text", object().put("text", InvisibleCharacterFilter.strip(chunk)));
                            });
            return object().put("answer", InvisibleCharacterFilter.strip(answer.text()))
                    .put("answered_by", "model")
                    .<ObjectNode>setAll(prepared.sources())
                    .setAll(SnakeCaseJson.object(answer).<ObjectNode>without("text"));
        } catch (SynapException e) {
            if (parsedRequest.mode().equals("required") || !AiGateway.FAILURES.contains(e.code())) {
                throw e;
            }
            if (sink != null && hasText.get()) {
                // Tell the client to discard the model's partial text.
                sink.send("reset", object());
            }
            String reason = e.code() == ErrorCode.AI_NOT_CONFIGURED
                    ? noProviderReason(parsedRequest.query())
                    : InvisibleCharacterFilter.strip(String.valueOf(e.getMessage()));
            return answerByRules(parsedRequest.query(), reason, sink);
        }
    }

    private static String noProviderReason(AssistantQuery query) {
        return "the project has no AI provider. Declare one in logs.ai.providers or by a key such as OPENAI_API_KEY,"
                + " and choose it with PUT /api/v1/projects/" + query.project() + "/ai";
    }

    /** @param reason why no model was used, or empty if the caller disabled AI */
    private ObjectNode answerByRules(AssistantQuery query, String reason, @Nullable EventSink sink) throws IOException {
        // Validate the token budget, so that the same requests are rejected with and without a model.
        var _ = AssistantPrompt.evidenceTokens(query, store.newRedactor());
        AssistantEvidence evidence =
                new AssistantEvidenceCollector(store, semanticSearch, knowledge, query).collectEvidence();
        String notice = "No model has answered: " + reason + ". This answer comes from rules and the knowledge base.";
        String text =
                RuleBasedAnswer.of(query, evidence, store.newRedactor()) + (reason.isEmpty() ? "" : "\n\n" + notice);
        if (sink != null) {
            sink.send("text", object().put("text", text));
        }
        ObjectNode json =
                object().put("answer", text).put("answered_by", "rules").setAll(evidence.sources());
        return reason.isEmpty() ? json : json.put("notice", notice);
    }

    private Prepared prepare(ParsedRequest parsedRequest) {
        return promptCache().get(parsedRequest.query(), () -> {
            int evidenceTokens = AssistantPrompt.evidenceTokens(parsedRequest.query(), store.newRedactor());
            AssistantEvidence evidence = new AssistantEvidenceCollector(
                            store, semanticSearch, knowledge, parsedRequest.query())
                    .collectEvidence();
            return new Prepared(
                    AssistantPrompt.of(parsedRequest.query(), evidence, evidenceTokens, store.newRedactor()),
                    evidence.sources());
        });
    }

    private synchronized boolean isPromptCached(AssistantQuery query) {
        return promptCache != null && promptCache.has(query);
    }

    private synchronized PromptCache promptCache() {
        if (promptCache == null) {
            promptCache = new PromptCache(store);
        }
        return promptCache;
    }
}
