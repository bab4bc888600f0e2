package io.synap.extension.command;

import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.error.SynapException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * A request that an extension answers later, and that holds no thread until then. Thread-safe. Only the first answer
 * counts.
 */
public interface AsyncCall {
    ExtensionRequest request();

    /**
     * Must precede the request's first write.
     *
     * @throws SynapException REQUEST_TIMEOUT if the member that forwarded the request has given up on it
     */
    void ensureNotAbandoned();

    /** Records that a write which several requests share has changed data for this one. */
    void markChanged();

    /** Runs calls whose writes belong to this request alone. */
    <T> T callOnBehalf(Supplier<T> calls);

    /**
     * Starts the wait of a command with {@link CommandTrait#WAITS_ON_REQUEST}. The result completes when the extension
     * must answer: after {@code wait_ms}, or when the client disconnects, cancels the wait or renews its token.
     */
    CompletionStage<?> beginWait();

    void complete(ExtensionReply reply);

    /** Reports the failure as if {@link ExtensionHandler#handle} had thrown it. */
    void fail(Throwable failure);
}
