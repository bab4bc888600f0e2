package io.synap.server.transport.resp;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * A command that stops its connection until it is answered. Confined to the connection's event loop, except where
 * noted. Only the first answer counts, and none after the connection has closed.
 */
public final class SuspendedCommand {
    private final RespCaller connection;
    private final EventExecutor eventLoop;
    private @Nullable Future<?> timer;
    private @Nullable Runnable whenOver;
    /** The reply if the command ends without a result. It is only set for commands that CLIENT UNBLOCK can end. */
    private volatile @Nullable Consumer<RespReplyEncoder> nothing;

    private boolean answersItself;

    /** The request, if it has changed nothing yet and only a leader can answer it. */
    byte @Nullable [] request;

    /** When the timeout of {@link #request} has started. */
    long sinceNanos;

    /** The awaited resources; any thread can read it. */
    public volatile List<Awaited> awaited = List.of();

    /** A key or room of a database, or a queue. */
    public record Awaited(int database, Bytes name) {}

    SuspendedCommand(RespCaller connection, EventExecutor eventLoop) {
        this.connection = connection;
        this.eventLoop = eventLoop;
    }

    /**
     * Answers the command; the reply is sent once this log position is synced, 0 means at once. If a batch is being
     * executed, the answer is written after it.
     */
    public void complete(long awaited, Consumer<RespReplyEncoder> answer) {
        if (connection.loop().isExecuting()) {
            eventLoop.execute(() -> answer(awaited, answer));
        } else {
            answer(awaited, answer);
        }
    }

    private void answer(long awaited, Consumer<RespReplyEncoder> answer) {
        var _ = connection.answer(this, awaited, (reply, last) -> {
            answer.accept(reply);
            return true;
        });
    }

    /** Sets an action for when the command is answered or its connection closes. */
    public void whenOver(Runnable action) {
        whenOver = action;
    }

    /** Whether the answer depends on other clients. */
    boolean awaitsOthers() {
        return nothing != null && !answersItself;
    }

    /** Marks a command that the server answers without other clients, although CLIENT UNBLOCK can end it earlier. */
    public void answersItself() {
        answersItself = true;
    }

    /** Lets CLIENT UNBLOCK end the command, with this reply or an error. */
    public void mayBeUnblocked(Consumer<RespReplyEncoder> answerOfNothing) {
        nothing = answerOfNothing;
    }

    /** Ends the command without a result after a timeout; 0 means no timeout. */
    public void timeOutIn(long millis) {
        if (millis > 0) {
            Consumer<RespReplyEncoder> answer = Objects.requireNonNull(nothing);
            timer = eventLoop.schedule(() -> complete(0, answer), millis, TimeUnit.MILLISECONDS);
        }
    }

    /** Ends the command if CLIENT UNBLOCK can; returns whether it could. Thread-safe. */
    boolean unblock(boolean withError) {
        Consumer<RespReplyEncoder> answer = nothing;
        if (answer == null) {
            return false;
        }
        completeFromAnywhere(
                withError ? reply -> reply.error("UNBLOCKED client unblocked via CLIENT UNBLOCK") : answer);
        return true;
    }

    /** As {@link #complete}, from any thread. */
    public void completeFromAnywhere(Consumer<RespReplyEncoder> answer) {
        eventLoop.execute(() -> complete(0, answer));
    }

    /** Answers with the result or the error of work on another thread. */
    public <T> void completeAfter(CompletionStage<T> work, BiConsumer<RespReplyEncoder, T> answer) {
        var _ = work.whenComplete((result, failure) -> {
            Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
            if (cause != null && !(cause instanceof SynapException)) {
                LoggerFactory.getLogger(SuspendedCommand.class).error("a suspended command has failed", cause);
            }
            SynapException error =
                    cause instanceof SynapException known ? known : new SynapException(ErrorCode.INTERNAL);
            completeFromAnywhere(cause == null ? reply -> answer.accept(reply, result) : reply -> reply.error(error));
        });
    }

    /** Ends the timer and runs the action for the end. */
    void end() {
        Future<?> running = timer;
        if (running != null) {
            running.cancel(false);
        }
        Runnable action = whenOver;
        if (action != null) {
            whenOver = null;
            action.run();
        }
    }
}
