package io.synap.client.transport;

import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.BadFrameException;
import io.synap.client.wire.WireValue;
import java.nio.charset.StandardCharsets;

/**
 * One call of a command, and the future of its result. Thread-safe as a future; only the transport reads its arguments.
 */
public final class Call<T> extends ResponseFuture<T> {
    /** Decodes a result from the answer, which is valid only until the decoder returns. */
    @FunctionalInterface
    public interface Decoder<T> {
        T decode(WireValue payload);
    }

    private static final byte[] NO_TRACE = {};

    private final Command command;
    private final Arguments arguments;
    private final Decoder<T> decoder;
    private final long deadlineNanos;
    private final boolean mayWait;
    /** Set before the call is sent. */
    private byte[] traceparent = NO_TRACE;
    /** Set before the call is sent. */
    private Durability durability = Durability.CONFIGURED;

    /**
     * @param arguments must not be modified any more
     * @param deadlineNanos when the call fails at the latest, by {@link System#nanoTime}
     */
    public Call(Command command, Arguments arguments, Decoder<T> decoder, long deadlineNanos) {
        this(command, arguments, decoder, deadlineNanos, false);
    }

    /**
     * @param arguments must not be modified any more
     * @param deadlineNanos when the call fails at the latest, by {@link System#nanoTime}
     * @param mayWait whether the server may delay the answer until something happens
     */
    public Call(Command command, Arguments arguments, Decoder<T> decoder, long deadlineNanos, boolean mayWait) {
        this.command = command;
        this.arguments = arguments;
        this.decoder = decoder;
        this.deadlineNanos = deadlineNanos;
        this.mayWait = mayWait;
    }

    public Command command() {
        return command;
    }

    public Arguments arguments() {
        return arguments;
    }

    public long deadlineNanos() {
        return deadlineNanos;
    }

    /**
     * Whether the server may delay the answer until something happens. A transport limits how many such calls are in
     * progress.
     */
    public boolean mayWait() {
        return mayWait;
    }

    /**
     * The trace that the call belongs to, as the ASCII value of a W3C {@code traceparent} header; empty for none. The
     * array must not be modified.
     */
    public byte[] traceparent() {
        return traceparent;
    }

    void setTraceparent(String trace) {
        traceparent = trace.getBytes(StandardCharsets.US_ASCII);
    }

    /** The durability required before the response, if the call writes. */
    public Durability durability() {
        return durability;
    }

    void setDurability(Durability wanted) {
        durability = wanted;
    }

    /** Completes the call with the server's answer. */
    public void answered(WireValue payload) {
        T result;
        try {
            result = decoder.decode(payload);
        } catch (SynapClientException known) {
            completeExceptionally(known);
            return;
        } catch (BadFrameException unexpected) {
            completeExceptionally(SynapClientException.of(
                    ClientFault.PROTOCOL_BROKEN,
                    command + " received the invalid answer: " + unexpected.getMessage(),
                    unexpected));
            return;
        } catch (Throwable failed) {
            // Every exception must complete the call, and the thread must continue.
            completeExceptionally(SynapClientException.of(ClientFault.CODEC_FAILED, failed.toString(), failed));
            return;
        }
        complete(result);
    }

    public void failed(SynapClientException reason) {
        completeExceptionally(reason);
    }
}
