package io.synap.logs.assistant.ai;

import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.http.HttpAndMailTransport;
import io.synap.logs.descriptor.AssistantDescriptors;
import io.synap.logs.store.LogProjectDefinition;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Calls a project's AI providers in fallback order. It sends texts as they are, so its caller redacts them, and it
 * offers no tools to a model. Its methods wait, and check no permission. Thread-safe.
 */
public final class AiGateway {
    public static final int ANSWER_TOKENS_MAX = (int) AssistantDescriptors.ANSWER_TOKENS.max();

    /** The errors which say that no model has answered. */
    public static final Set<ErrorCode> FAILURES =
            Set.of(ErrorCode.AI_NOT_CONFIGURED, ErrorCode.AI_REFUSED, ErrorCode.AI_FAILED);

    /** A turn of a conversation. The last one is the user's. */
    public record Message(boolean fromUser, String text) {
        public static Message user(String text) {
            return new Message(true, text);
        }
    }

    /**
     * @param answerTokensMax from 1 to {@link #ANSWER_TOKENS_MAX}; the reasoning of a model counts too
     * @param fresh whether to ask although the cache has an answer
     * @param isGone whether nobody waits for the answer any more, which cancels the call
     */
    public record Options(int answerTokensMax, boolean fresh, BooleanSupplier isGone) {}

    /** Gets the text of an answer in chunks, on the calling thread. An exception cancels the call. */
    public interface ChunkSink {
        void accept(String text) throws IOException;
    }

    /**
     * @param inputTokens as the provider has counted them; 0 if it has not said
     * @param cost by the prices in the settings; null if they have none for the model, and 0 if the answer is cached
     * @param truncated whether the limit of tokens or a filter of the provider has ended the text
     */
    public record Answer(
            String text,
            String provider,
            String model,
            long inputTokens,
            long outputTokens,
            @Nullable Double cost,
            boolean cached,
            boolean truncated) {
        Answer again() {
            return new Answer(text, provider, model, inputTokens, outputTokens, 0.0, true, truncated);
        }
    }

    private final LogProjectStore store;
    private final AiProviderRegistry providerRegistry;
    private @Nullable AiResponseCache cache;

    /** Starts nothing, and loads no library. */
    public AiGateway(LogProjectStore store, HttpAndMailTransport outboundTransport) {
        this.store = store;
        this.providerRegistry = new AiProviderRegistry(store, outboundTransport);
    }

    public void register(ExtensionHandler.Registry handlers) {
        new AiProviderCommands(this, providerRegistry).register(handlers);
    }

    /**
     * Whether the project, or the default of the server, has chosen a provider.
     *
     * @throws SynapException PROJECT_NOT_FOUND
     */
    public boolean isAvailable(String project) {
        return !providerRegistry.of(project).isEmpty();
    }

    /**
     * Returns the whole answer. After the first piece no other attempt is made, so no text comes twice.
     *
     * @param pieces null if nobody reads along; then a broken answer is asked for again
     * @throws SynapException PROJECT_NOT_FOUND; AI_NOT_CONFIGURED, AI_REFUSED or AI_FAILED, with a message for the user. AI_FAILED
     *     can follow pieces
     * @throws IOException of {@code pieces}, or if the caller is gone
     */
    public Answer generate(
            String project, String system, List<Message> messages, Options options, @Nullable ChunkSink pieces)
            throws IOException {
        LogProjectDefinition found = store.metadata().project(project);
        List<String> order = providerRegistry.of(found);
        if (order.isEmpty()) {
            throw providerRegistry.none(project);
        }
        AiRequest question = new AiRequest(system, messages, options, pieces);
        try {
            return cache().get(found, order, question, () -> firstAnswer(order, question));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        }
    }

    private Answer firstAnswer(List<String> order, AiRequest question) throws IOException, InterruptedException {
        List<String> reasons = new ArrayList<>();
        boolean mayPass = false;
        for (String choice : order) {
            try {
                return providerRegistry.provider(choice).generate(providerRegistry.model(choice), question);
            } catch (AiProviderFailure e) {
                reasons.add(choice + ": " + e.getMessage());
                mayPass |= e.kind.mayPass;
                if (question.hasDelivered()) {
                    throw new SynapException(ErrorCode.AI_FAILED, "the answer is incomplete. " + reasons.getLast());
                }
            }
        }
        throw new SynapException(mayPass ? ErrorCode.AI_FAILED : ErrorCode.AI_REFUSED, String.join(". ", reasons));
    }

    synchronized AiResponseCache cache() {
        if (cache == null) {
            cache = new AiResponseCache(store.settings().ai(), store.counters().ai, store.clock());
        }
        return cache;
    }
}
