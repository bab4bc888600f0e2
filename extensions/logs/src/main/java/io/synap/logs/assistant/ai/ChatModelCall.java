package io.synap.logs.assistant.ai;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.langchain4j.data.message.AiMessage;
import dev.langchain4j.data.message.ChatMessage;
import dev.langchain4j.data.message.SystemMessage;
import dev.langchain4j.data.message.UserMessage;
import dev.langchain4j.http.client.HttpClient;
import dev.langchain4j.http.client.HttpClientBuilder;
import dev.langchain4j.http.client.HttpRequest;
import dev.langchain4j.http.client.SuccessfulHttpResponse;
import dev.langchain4j.http.client.sse.ServerSentEvent;
import dev.langchain4j.http.client.sse.ServerSentEventListener;
import dev.langchain4j.http.client.sse.ServerSentEventParser;
import dev.langchain4j.model.anthropic.AnthropicStreamingChatModel;
import dev.langchain4j.model.chat.StreamingChatModel;
import dev.langchain4j.model.chat.response.ChatResponse;
import dev.langchain4j.model.chat.response.StreamingChatResponseHandler;
import dev.langchain4j.model.googleai.GoogleAiGeminiStreamingChatModel;
import dev.langchain4j.model.openai.OpenAiStreamingChatModel;
import dev.langchain4j.model.output.FinishReason;
import dev.langchain4j.model.output.TokenUsage;
import io.synap.extension.settings.AiSettings;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.AiCounters;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One streaming model call. LangChain4j encodes the request and decodes the events, and an {@link AiHttpExchange} is
 * the transport. Callbacks never throw, because the library would log the exception and continue. Confined to the
 * calling thread.
 */
final class ChatModelCall implements StreamingChatResponseHandler {
    /** The last event in OpenAI's protocol. */
    static final String DONE = "[DONE]";

    /** About twice the typical length of an answer at the token limit. */
    static final int TEXT_CHARS_MAX = 8 * AiSettings.ANSWER_TOKENS_MAX;

    private static final String REASONING_START = "<think>";
    private static final String REASONING_END = "</think>";

    private final StringBuilder text = new StringBuilder();
    private @Nullable ChatResponse response;

    /** The index at which the answer starts, after any reasoning block; -1 while unknown. */
    private int answerStart = -1;

    /** The index from which to resume searching for the closing reasoning tag. */
    private int reasoningSearchFrom;

    private boolean hasDecodeError;
    private boolean hasDoneEvent;

    /** A stub HTTP client that captures the library's request and event listener instead of sending. */
    private static final class CapturingHttpClient implements HttpClient, HttpClientBuilder {
        @Nullable
        HttpRequest request;

        @Nullable
        ServerSentEventListener listener;

        @Override
        public void execute(HttpRequest prepared, ServerSentEventParser parser, ServerSentEventListener events) {
            request = prepared;
            listener = events;
        }

        @Override
        public SuccessfulHttpResponse execute(HttpRequest prepared) {
            throw new UnsupportedOperationException("every answer is streamed");
        }

        @Override
        public Duration connectTimeout() {
            return Duration.ZERO;
        }

        @Override
        public HttpClientBuilder connectTimeout(Duration ignored) {
            return this;
        }

        @Override
        public Duration readTimeout() {
            return Duration.ZERO;
        }

        @Override
        public HttpClientBuilder readTimeout(Duration ignored) {
            return this;
        }

        @Override
        public HttpClient build() {
            return this;
        }
    }

    private ChatModelCall() {}

    /**
     * Streams the model's answer to the request's consumer, and returns it.
     *
     * @throws AiProviderFailure if the response is incomplete or has no text
     */
    static AiGateway.Answer generate(
            AiSettings.Provider provider,
            String model,
            AiRequest aiRequest,
            AiHttpExchange exchange,
            AiCounters.Calls counters,
            ModelParameters parameters)
            throws IOException, InterruptedException {
        ChatModelCall chat = new ChatModelCall();
        CapturingHttpClient capturingClient = new CapturingHttpClient();
        buildModel(provider, model, exchange.apiKey, parameters.tokensMax(), capturingClient)
                .chat(toChatMessages(aiRequest), chat);
        HttpRequest request = Objects.requireNonNull(capturingClient.request);
        ServerSentEventListener listener = Objects.requireNonNull(capturingClient.listener);
        Map<String, String> headers = new HashMap<>();
        request.headers().forEach((name, values) -> headers.put(name, String.join(", ", values)));
        // Without this header a server or a proxy may compress the events.
        headers.put("Accept-Encoding", "identity");
        ObjectNode body = SnakeCaseJson.read(request.body().getBytes(StandardCharsets.UTF_8), ObjectNode.class);
        parameters.applyTo(body, provider.type());
        exchange.postAndStreamEvents(
                URI.create(request.url()), headers, SnakeCaseJson.write(body), (name, data, json) -> {
                    int previousLength = chat.text.length();
                    chat.hasDoneEvent |= data.equals(DONE);
                    Optional<String> delta = plainDelta(json);
                    if (delta.isPresent()) {
                        chat.runDecodeStep(() -> chat.text.append(delta.get()));
                        exchange.releaseEvent(data);
                    } else {
                        chat.runDecodeStep(() -> listener.onEvent(
                                new ServerSentEvent(name.isEmpty() ? null : name, normalizeEvent(data, json))));
                    }
                    String chunk = chat.answerDeltaSince(previousLength);
                    if (!chunk.isEmpty()) {
                        aiRequest.deliver(chunk);
                    }
                    return chat.hasDoneEvent || chat.response != null;
                });
        // The library reports an incomplete stream as an error, after which there is no response.
        chat.recordErrorOf(listener::onClose);
        return chat.recordUsageAndBuildAnswer(provider, model, parameters.tokensMax(), counters);
    }

    /**
     * Returns the text of an event that has nothing but a piece of text or reasoning. Such events bypass LangChain4j,
     * which retains each event, because a model can send one for every token.
     */
    private static Optional<String> plainDelta(JsonNode event) {
        JsonNode choice = event.at("/choices/0");
        JsonNode content = choice.at("/delta/content");
        if (choice.path("delta").isObject()
                && !content.isContainerNode()
                && choice.path("finish_reason").asText("").isEmpty()
                && !event.hasNonNull("usage")) {
            return Optional.of(content.asText(""));
        }
        return switch (event.at("/delta/type").asText()) {
            case "text_delta", "thinking_delta" ->
                Optional.of(event.at("/delta/text").asText(""));
            default -> Optional.empty();
        };
    }

    /**
     * Normalizes events that LangChain4j cannot read: Mistral's content arrays, and an empty {@code finish_reason} in
     * mid-stream.
     */
    private static String normalizeEvent(String event, JsonNode json) {
        if (!(json.at("/choices/0") instanceof ObjectNode choice)) {
            return event;
        }
        if ("".equals(choice.path("finish_reason").textValue())) {
            choice.remove("finish_reason");
        }
        if (choice.at("/delta/content") instanceof ArrayNode parts) {
            choice.withObjectProperty("delta")
                    .put(
                            "content",
                            parts.valueStream()
                                    .map(part -> part.path("text").asText(""))
                                    .collect(Collectors.joining()));
        }
        return json.toString();
    }

    /**
     * Returns the answer text added since this length, skipping the leading reasoning block that many open models emit.
     */
    private String answerDeltaSince(int previousLength) {
        if (answerStart >= 0) {
            return text.substring(previousLength);
        }
        int first = skipWhitespace(0);
        String head = text.substring(first, Math.min(text.length(), first + REASONING_START.length()));
        if (!REASONING_START.startsWith(head)) {
            answerStart = 0;
        } else {
            int end = text.indexOf(REASONING_END, reasoningSearchFrom);
            reasoningSearchFrom = end < 0 ? Math.max(0, text.length() - REASONING_END.length()) : end;
            int next = end < 0 ? text.length() : skipWhitespace(end + REASONING_END.length());
            answerStart = next < text.length() ? next : -1;
        }
        return answerStart < 0 ? "" : text.substring(answerStart);
    }

    private int skipWhitespace(int from) {
        int at = from;
        while (at < text.length() && Character.isWhitespace(text.charAt(at))) {
            at++;
        }
        return at;
    }

    private static StreamingChatModel buildModel(
            AiSettings.Provider provider, String model, String key, int tokensMax, HttpClientBuilder client) {
        String url = provider.url().toString();
        return switch (provider.type()) {
            case ANTHROPIC ->
                AnthropicStreamingChatModel.builder()
                        .httpClientBuilder(client)
                        .baseUrl(url)
                        .apiKey(key)
                        .modelName(model)
                        .maxTokens(tokensMax)
                        .build();
            case GEMINI ->
                GoogleAiGeminiStreamingChatModel.builder()
                        .httpClientBuilder(client)
                        .baseUrl(url)
                        .apiKey(key)
                        .modelName(model)
                        .maxOutputTokens(tokensMax)
                        .returnThinking(false)
                        .build();
            case OPENAI, OPENROUTER, COMPATIBLE -> {
                var chat = OpenAiStreamingChatModel.builder()
                        .httpClientBuilder(client)
                        .baseUrl(url)
                        .apiKey(key.isEmpty() ? null : key)
                        .modelName(model);
                // OpenAI's reasoning models reject max_tokens, while Ollama supports nothing else.
                boolean isOpenAi = provider.type() == AiSettings.Type.OPENAI;
                yield (isOpenAi ? chat.maxCompletionTokens(tokensMax) : chat.maxTokens(tokensMax)).build();
            }
        };
    }

    private static List<ChatMessage> toChatMessages(AiRequest aiRequest) {
        List<ChatMessage> chatMessages = new ArrayList<>();
        if (!aiRequest.system.isBlank()) {
            chatMessages.add(SystemMessage.from(aiRequest.system));
        }
        for (AiGateway.Message message : aiRequest.messages) {
            chatMessages.add(message.fromUser() ? UserMessage.from(message.text()) : AiMessage.from(message.text()));
        }
        return chatMessages;
    }

    /**
     * Runs a decoding step of the library and checks the text limit. The library's exceptions quote the provider's
     * bytes, so they are replaced with a generic failure.
     */
    private void runDecodeStep(Runnable step) {
        recordErrorOf(step);
        if (hasDecodeError) {
            throw new AiProviderFailure(
                    AiProviderFailure.Kind.FAILED, "the provider has sent an event of an unknown form; check its type");
        }
        if (text.length() > TEXT_CHARS_MAX) {
            throw new AiProviderFailure(
                    AiProviderFailure.Kind.MISCONFIGURED,
                    "the provider has sent more than " + TEXT_CHARS_MAX + " characters; choose another model");
        }
    }

    private void recordErrorOf(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException e) {
            onError(e);
        }
    }

    private AiGateway.Answer recordUsageAndBuildAnswer(
            AiSettings.Provider provider, String model, int tokensMax, AiCounters.Calls counters) {
        // For some providers, the library treats a closed connection as a complete response, so check for an end
        // marker.
        if (response == null || (response.finishReason() == null && !hasDoneEvent)) {
            throw new AiProviderFailure(
                    AiProviderFailure.Kind.FAILED, "the stream has ended before the answer; try again");
        }
        TokenUsage usage = Objects.requireNonNullElseGet(response.tokenUsage(), TokenUsage::new);
        long inputTokens = tokenCountOrZero(usage.inputTokenCount());
        // Gemini bills its reasoning as output, but counts it only in the total.
        long outputTokens = Math.max(
                tokenCountOrZero(usage.outputTokenCount()), tokenCountOrZero(usage.totalTokenCount()) - inputTokens);
        Double cost = provider.cost(model, inputTokens, outputTokens);
        counters.recordUsage(inputTokens, outputTokens, cost == null ? 0 : cost);
        FinishReason finishReason = response.finishReason();
        if (answerStart < 0) {
            throw new AiProviderFailure(
                    AiProviderFailure.Kind.REFUSED,
                    finishReason == FinishReason.LENGTH
                            ? "the model has used all tokens (" + tokensMax
                                    + ") before its answer; raise answer_tokens," + " or lower logs.ai.reasoning_effort"
                            : "the model has answered without text; ask in another way, or choose another model");
        }
        boolean truncated = finishReason != null && finishReason != FinishReason.STOP;
        return new AiGateway.Answer(
                text.substring(answerStart),
                provider.name(),
                model,
                inputTokens,
                outputTokens,
                cost,
                /* cached= */ false,
                truncated);
    }

    private static long tokenCountOrZero(@Nullable Integer tokens) {
        return tokens == null ? 0 : Math.max(0, tokens);
    }

    @Override
    public void onPartialResponse(String chunk) {
        text.append(chunk);
    }

    @Override
    public void onCompleteResponse(ChatResponse completeResponse) {
        response = completeResponse;
    }

    @Override
    public void onError(Throwable error) {
        hasDecodeError = true;
    }
}
