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

/** The commands that explain and chat. Model output is only forwarded; nothing reads or executes it. Thread-safe. */
public final class AssistantCommands {
    /** Where the server-sent events of an answer go. */
    private interface Events {
        void send(String type, JsonNode data) throws IOException;
    }

    /** @param mode one of the choices of {@link AssistantDescriptors#AI} */
    private record ParsedRequest(AssistantQuery query, String mode, AiGateway.Options options) {}

    private static final int ANSWER_TOKENS = 2048;
    private static final String EVENTS = "text/event-stream";
    private static final String JSON = "application/json";

    private final LogProjectStore store;
    private final AiGateway ai;
    private final SemanticPatternSearch meaning;
    private final KnowledgeSuggester knowledge;
    private @Nullable PromptCache prompts;

    /** Loads nothing. */
    public AssistantCommands(
            LogProjectStore store, AiGateway ai, SemanticPatternSearch meaning, KnowledgeSuggester knowledge) {
        this.store = store;
        this.ai = ai;
        this.meaning = meaning;
        this.knowledge = knowledge;
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(
                AssistantDescriptors.EXPLAIN,
                request -> reply(
                        request,
                        AssistantQuery.toExplain(request),
                        request.header("accept").contains(EVENTS)));
        handlers.add(
                AssistantDescriptors.CHAT,
                request -> reply(
                        request,
                        AssistantQuery.toChat(request),
                        request.header("accept").contains(EVENTS)
                                || !request.header("accept").contains(JSON)));
    }

    private ExtensionReply reply(ExtensionRequest request, AssistantQuery query, boolean streamsByDefault)
            throws IOException {
        String mode = request.text(AI, "auto");
        if (!AI.choices().contains(mode)) {
            throw ExtensionRequest.invalid("ai must be auto, required or off");
        }
        int answerTokens = (int) request.integer(AssistantDescriptors.ANSWER_TOKENS, ANSWER_TOKENS);
        ParsedRequest parsedRequest = new ParsedRequest(
                query, mode, new AiGateway.Options(answerTokens, request.flag(FRESH), request.caller()::isGone));
        if (request.flag(PREVIEW)) {
            Prepared prepared = prepare(parsedRequest);
            return ExtensionReply.of(
                    prepared.sources().deepCopy().<ObjectNode>set("prompt", SnakeCaseJson.tree(prepared.prompt())));
        }
        if (!request.isRouted() || !request.flag(STREAM, streamsByDefault)) {
            return ExtensionReply.of(answer(parsedRequest, null));
        }
        return new ExtensionReply.Stream(
                200, Map.of("Content-Type", EVENTS, "Cache-Control", "no-store"), out -> stream(parsedRequest, out));
    }

    /** A failure before the first event is an ordinary error. */
    private void stream(ParsedRequest parsedRequest, OutputStream out) throws IOException {
        AtomicBoolean hasBegun = new AtomicBoolean();
        Events events = (type, data) -> {
            hasBegun.set(true);
            out.write(("event: " + type + "\ndata: " + data + "\n\n").getBytes(StandardCharsets.UTF_8));
            out.flush();
        };
        try {
            events.send("done", answer(parsedRequest, events));
        } catch (SynapException failed) {
            if (!hasBegun.get()) {
                throw failed;
            }
            events.send("error", object().put("code", failed.code().name()).put("detail", failed.getMessage()));
        }
    }

    private ObjectNode answer(ParsedRequest parsedRequest, @Nullable Events events) throws IOException {
        if (parsedRequest.mode().equals("off")) {
            return byRules(parsedRequest.query(), "", events);
        }
        // Without a provider no prompt is made. If one is kept, the call itself finds out.
        if (parsedRequest.mode().equals("auto")
                && !isKept(parsedRequest.query())
                && !ai.isAvailable(parsedRequest.query().project())) {
            return byRules(parsedRequest.query(), withoutProvider(parsedRequest.query()), events);
        }
        Prepared prepared = prepare(parsedRequest);
        AtomicBoolean hasText = new AtomicBoolean();
        try {
            AiGateway.Answer answer = ai.generate(
                    parsedRequest.query().project(),
                    prepared.prompt().system(),
                    List.of(AiGateway.Message.user(prepared.prompt().message())),
                    parsedRequest.options(),
                    events == null
                            ? null
                            : piece -> {
                                hasText.set(true);
                                events.send("text", object().put("text", InvisibleCharacterFilter.of(piece)));
                            });
            return object().put("answer", InvisibleCharacterFilter.of(answer.text()))
                    .put("answered_by", "model")
                    .<ObjectNode>setAll(prepared.sources())
                    .setAll(SnakeCaseJson.object(answer).<ObjectNode>without("text"));
        } catch (SynapException failed) {
            if (parsedRequest.mode().equals("required") || !AiGateway.FAILURES.contains(failed.code())) {
                throw failed;
            }
            if (events != null && hasText.get()) {
                events.send("reset", object());
            }
            String reason = failed.code() == ErrorCode.AI_NOT_CONFIGURED
                    ? withoutProvider(parsedRequest.query())
                    : InvisibleCharacterFilter.of(String.valueOf(failed.getMessage()));
            return byRules(parsedRequest.query(), reason, events);
        }
    }

    private static String withoutProvider(AssistantQuery query) {
        return "the project has no AI provider. Declare one in logs.ai.providers or by a key such as OPENAI_API_KEY,"
                + " and choose it with PUT /api/v1/projects/" + query.project() + "/ai";
    }

    /** @param reason why no model answers; empty if the caller wants none */
    private ObjectNode byRules(AssistantQuery query, String reason, @Nullable Events events) throws IOException {
        // A budget is refused alike with and without a model.
        var _ = AssistantPrompt.room(query, store.newRedactor());
        AssistantEvidence evidence = new AssistantEvidenceCollector(store, meaning, knowledge, query).evidence();
        String notice = "No model has answered: " + reason + ". This answer comes from rules and the knowledge base.";
        String text =
                RuleBasedAnswer.of(query, evidence, store.newRedactor()) + (reason.isEmpty() ? "" : "\n\n" + notice);
        if (events != null) {
            events.send("text", object().put("text", text));
        }
        ObjectNode json =
                object().put("answer", text).put("answered_by", "rules").setAll(evidence.sources());
        return reason.isEmpty() ? json : json.put("notice", notice);
    }

    private Prepared prepare(ParsedRequest parsedRequest) {
        return prompts().get(parsedRequest.query(), () -> {
            int room = AssistantPrompt.room(parsedRequest.query(), store.newRedactor());
            AssistantEvidence evidence =
                    new AssistantEvidenceCollector(store, meaning, knowledge, parsedRequest.query()).evidence();
            return new Prepared(
                    AssistantPrompt.of(parsedRequest.query(), evidence, room, store.newRedactor()), evidence.sources());
        });
    }

    private synchronized boolean isKept(AssistantQuery query) {
        return prompts != null && prompts.has(query);
    }

    private synchronized PromptCache prompts() {
        if (prompts == null) {
            prompts = new PromptCache(store);
        }
        return prompts;
    }
}
