package io.synap.logs.assistant.ai;

import io.synap.extension.command.ExtensionRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** A caller's prompt, and the sink for the response. Confined to the calling thread. */
final class AiRequest {
    /** The poll interval for caller cancellation. */
    private static final long POLL_NANOS = Duration.ofMillis(100).toNanos();

    final String system;
    final List<AiGateway.Message> messages;
    final AiGateway.Options options;
    private final AiGateway.@Nullable ChunkSink pieces;
    private boolean hasDelivered;

    AiRequest(
            String system,
            List<AiGateway.Message> messages,
            AiGateway.Options options,
            AiGateway.@Nullable ChunkSink pieces) {
        if (options.answerTokensMax() < 1 || options.answerTokensMax() > AiGateway.ANSWER_TOKENS_MAX) {
            throw ExtensionRequest.invalid("an answer can have from 1 to " + AiGateway.ANSWER_TOKENS_MAX + " tokens");
        }
        if (messages.isEmpty()
                || !messages.getLast().fromUser()
                || messages.stream().anyMatch(each -> each.text().isBlank())) {
            throw ExtensionRequest.invalid("no message may be blank, and the last one must be the user's");
        }
        this.system = system;
        this.messages = messages;
        this.options = options;
        this.pieces = pieces;
    }

    void deliver(String text) throws IOException {
        if (pieces != null) {
            hasDelivered = true;
            pieces.accept(text);
        }
    }

    boolean hasDelivered() {
        return hasDelivered;
    }

    /**
     * Waits until the result is done in any way; false if the deadline comes first.
     *
     * @throws IOException if the caller is gone
     */
    boolean await(CompletableFuture<?> result, long deadlineNanos) throws IOException, InterruptedException {
        while (!options.isGone().getAsBoolean()) {
            long left = deadlineNanos - System.nanoTime();
            if (result.isDone() || left <= 0) {
                return result.isDone();
            }
            try {
                result.get(Math.min(left, POLL_NANOS), TimeUnit.NANOSECONDS);
            } catch (TimeoutException | ExecutionException _) {
                // The next round sees it.
            }
        }
        throw new IOException("the client has left");
    }
}
