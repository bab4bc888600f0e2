package io.synap.analysis.assistant;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.analysis.ai.Ai;
import io.synap.analysis.assistant.KeptPrompts.Prepared;
import io.synap.analysis.command.Handler;
import io.synap.analysis.command.LogCommand;
import io.synap.analysis.command.Reply;
import io.synap.analysis.command.Request;
import io.synap.analysis.command.Right;
import io.synap.analysis.knowledge.Knowledge;
import io.synap.analysis.meaning.PatternSearch;
import io.synap.analysis.redaction.Redaction;
import io.synap.analysis.redaction.Visible;
import io.synap.analysis.store.Json;
import io.synap.analysis.store.LogStore;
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
public final class Assistant {

    /** Where the server-sent events of an answer go. */
    private interface Events {
        void send(String type, JsonNode data) throws IOException;
    }

    /** @param mode one of {@link #MODES} */
    private record Wish(Query query, String mode, Ai.Options options) {}

    private static final List<String> MODES = List.of("auto", "required", "off");
    private static final int ANSWER_TOKENS = 2048;
    private static final String EVENTS = "text/event-stream";
    private static final String JSON = "application/json";

    private static final String OPTIONS =
            " analysis?:string ai?:string budget?:integer answer_tokens?:integer fresh?:boolean preview?:boolean"
                    + " stream?:boolean";
    private static final String ANSWER =
            "answer?:string answered_by?:string notice?:string analysis:any pattern_ids:array knowledge_ids:array"
                    + " provider?:string model?:string input_tokens?:integer output_tokens?:integer cost?:any"
                    + " cached?:boolean truncated?:boolean prompt?:object";

    private static final LogCommand EXPLAIN = LogCommand.of(
                    "logs.explain", Right.READ, "Explains a pattern, an entry or an analysis, by a model or by rules.")
            .at("POST", LogCommand.PROJECT + "/explain")
            .takes("project:string pattern_id?:string text?:string" + OPTIONS)
            .answers(ANSWER)
            .answersAs(JSON, EVENTS)
            .with(LogCommand.Trait.AI, LogCommand.Trait.STREAMS);
    private static final LogCommand CHAT = LogCommand.of(
                    "logs.chat", Right.READ, "Answers a question about an analysis, by a model or by rules.")
            .at("POST", LogCommand.PROJECT + "/chat")
            .takes("project:string message?:string messages?:array" + OPTIONS)
            .answers(ANSWER)
            .answersAs(EVENTS, JSON)
            .with(LogCommand.Trait.AI, LogCommand.Trait.STREAMS);

    public static final List<LogCommand> COMMANDS = List.of(EXPLAIN, CHAT);

    private final LogStore store;
    private final Ai ai;
    private final PatternSearch meaning;
    private final Knowledge knowledge;
    private @Nullable KeptPrompts prompts;

    /** Loads nothing. */
    public Assistant(LogStore store, Ai ai, PatternSearch meaning, Knowledge knowledge) {
        this.store = store;
        this.ai = ai;
        this.meaning = meaning;
        this.knowledge = knowledge;
    }

    public Map<LogCommand, Handler> handlers() {
        return Map.of(
                EXPLAIN,
                        request -> reply(
                                request,
                                Query.toExplain(request),
                                request.header("accept").contains(EVENTS)),
                CHAT,
                        request -> reply(
                                request,
                                Query.toChat(request),
                                request.header("accept").contains(EVENTS)
                                        || !request.header("accept").contains(JSON)));
    }

    private Reply reply(Request request, Query query, boolean streamsByDefault) throws IOException {
        String mode = request.text("ai", "auto");
        if (!MODES.contains(mode)) {
            throw Request.invalid("ai must be auto, required or off");
        }
        int answerTokens = (int) request.integer("answer_tokens", ANSWER_TOKENS, 1, Ai.ANSWER_TOKENS_MAX);
        Wish wish =
                new Wish(query, mode, new Ai.Options(answerTokens, request.flag("fresh"), request.caller()::isGone));
        if (request.flag("preview")) {
            Prepared prepared = prepare(wish);
            return Reply.of(prepared.sources()
                    .deepCopy()
                    .<ObjectNode>set("prompt", Json.MAPPER.valueToTree(prepared.prompt())));
        }
        if (!request.isRouted() || !(request.has("stream") ? request.flag("stream") : streamsByDefault)) {
            return Reply.of(answer(wish, null));
        }
        return new Reply.Stream(
                200, Map.of("Content-Type", EVENTS, "Cache-Control", "no-store"), out -> stream(wish, out));
    }

    /** A failure before the first event is an ordinary error. */
    private void stream(Wish wish, OutputStream out) throws IOException {
        AtomicBoolean hasBegun = new AtomicBoolean();
        Events events = (type, data) -> {
            hasBegun.set(true);
            out.write(("event: " + type + "\ndata: " + data + "\n\n").getBytes(StandardCharsets.UTF_8));
            out.flush();
        };
        try {
            events.send("done", answer(wish, events));
        } catch (SynapException failed) {
            if (!hasBegun.get()) {
                throw failed;
            }
            events.send("error", object().put("code", failed.code().name()).put("detail", failed.getMessage()));
        }
    }

    private ObjectNode answer(Wish wish, @Nullable Events events) throws IOException {
        if (wish.mode().equals("off")) {
            return byRules(wish.query(), "", events);
        }
        // Without a provider no prompt is made. If one is kept, the call itself finds out.
        if (wish.mode().equals("auto")
                && !isKept(wish.query())
                && !ai.isAvailable(wish.query().project())) {
            return byRules(wish.query(), withoutProvider(wish.query()), events);
        }
        Prepared prepared = prepare(wish);
        AtomicBoolean hasText = new AtomicBoolean();
        try {
            Ai.Answer answer = ai.ask(
                    wish.query().project(),
                    prepared.prompt().system(),
                    List.of(Ai.Message.user(prepared.prompt().message())),
                    wish.options(),
                    events == null
                            ? null
                            : piece -> {
                                hasText.set(true);
                                events.send("text", object().put("text", Visible.of(piece)));
                            });
            return object().put("answer", Visible.of(answer.text()))
                    .put("answered_by", "model")
                    .<ObjectNode>setAll(prepared.sources())
                    .setAll(Json.MAPPER.<ObjectNode>valueToTree(answer).<ObjectNode>without("text"));
        } catch (SynapException failed) {
            if (wish.mode().equals("required") || !Ai.FAILURES.contains(failed.code())) {
                throw failed;
            }
            if (events != null && hasText.get()) {
                events.send("reset", object());
            }
            String reason = failed.code() == ErrorCode.AI_NOT_CONFIGURED
                    ? withoutProvider(wish.query())
                    : Visible.of(String.valueOf(failed.getMessage()));
            return byRules(wish.query(), reason, events);
        }
    }

    private static String withoutProvider(Query query) {
        return "the project has no AI provider. Declare one in logs.ai.providers or by a key such as OPENAI_API_KEY,"
                + " and choose it with PUT /api/v1/projects/" + query.project() + "/ai";
    }

    /** @param reason why no model answers; empty if the caller wants none */
    private ObjectNode byRules(Query query, String reason, @Nullable Events events) throws IOException {
        // A budget is refused alike with and without a model.
        var _ = Prompt.room(query, Redaction.of(store));
        Evidence evidence = new Inquiry(store, meaning, knowledge, query).evidence();
        String notice = "No model has answered: " + reason + ". This answer comes from rules and the knowledge base.";
        String text = Briefing.of(query, evidence, Redaction.of(store)) + (reason.isEmpty() ? "" : "\n\n" + notice);
        if (events != null) {
            events.send("text", object().put("text", text));
        }
        ObjectNode json =
                object().put("answer", text).put("answered_by", "rules").setAll(evidence.sources());
        return reason.isEmpty() ? json : json.put("notice", notice);
    }

    private Prepared prepare(Wish wish) {
        return prompts().get(wish.query(), () -> {
            int room = Prompt.room(wish.query(), Redaction.of(store));
            Evidence evidence = new Inquiry(store, meaning, knowledge, wish.query()).evidence();
            return new Prepared(Prompt.of(wish.query(), evidence, room, Redaction.of(store)), evidence.sources());
        });
    }

    private synchronized boolean isKept(Query query) {
        return prompts != null && prompts.has(query);
    }

    private synchronized KeptPrompts prompts() {
        if (prompts == null) {
            prompts = new KeptPrompts(store);
        }
        return prompts;
    }

    private static ObjectNode object() {
        return Json.MAPPER.createObjectNode();
    }
}
