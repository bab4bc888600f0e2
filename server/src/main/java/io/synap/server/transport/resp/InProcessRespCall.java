package io.synap.server.transport.resp;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.commandstats.Stopwatch;
import io.synap.server.core.dispatch.RedisCommandBridge;
import io.synap.server.core.dispatch.UnexecutedCommandException;
import io.synap.server.core.dispatch.WalFullException;
import io.synap.server.core.limit.HeapReservation;
import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.codec.StreamedReplyElements;
import io.synap.server.transport.resp.stats.SlowLog;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Executes one Redis command for a client of another transport, such as HTTP. A long command runs in several time
 * slices; the future completes with the encoded reply. Confined to its event loop.
 */
final class InProcessRespCall implements RespCaller {
    private final InProcessRespExecutor executor;
    private final RespEventLoop loop;
    private final ShardAccessor access;
    private final RespClientState client;
    private final List<byte[]> arguments;

    /** Reserves the calling transport's memory for an encoded reply, and throws if that reply cannot be delivered. */
    private final Consumer<byte[]> replyReservation;

    private final CompletableFuture<byte[]> result = new CompletableFuture<>();

    /** The command's saved state between time slices; null if there is none. */
    private @Nullable SlicedCommandProgress progress;

    /** Set while the command waits for an asynchronous result, which arrives through {@link #tryReply}. */
    private @Nullable SuspendedCommand suspension;

    /** Whether any slice so far has changed data, so that the command must not be retried from its start. */
    private boolean hasChangedData;
    /**
     * Whether the command is a script that has written or published, or a long-running script that may have done so.
     */
    private boolean hasScriptEffects;

    /** Whether the command waits for free space in the write-ahead log. */
    private boolean awaitsLogSpace;

    /** Sums the command's time slices, including those of its suspension. */
    private final Stopwatch stopwatch = new Stopwatch();

    /** The truncated arguments of a command that has yielded, until it is logged; otherwise null. */
    private @Nullable List<byte[]> slowLogArguments;

    private boolean firstSliceDone;
    /** The bytes reserved in the {@link RequestHeapBudget} for a reply that is still being built. */
    private final HeapReservation partialReplyReservation = new HeapReservation();

    InProcessRespCall(
            InProcessRespExecutor executor,
            RespEventLoop loop,
            RespClientState client,
            List<byte[]> arguments,
            Consumer<byte[]> replyReservation) {
        this.replyReservation = replyReservation;
        this.executor = executor;
        this.loop = loop;
        this.access = loop.access();
        this.client = client;
        this.arguments = arguments;
    }

    /**
     * Executes the first slice. Errors of this slice are thrown, so that the caller can retry or forward the request.
     */
    CompletableFuture<byte[]> start() {
        stopwatch.start();
        try {
            executeSlice();
        } catch (RuntimeException e) {
            failed(e);
            throw translateError(e);
        } finally {
            stopwatch.stop();
        }
        firstSliceDone = true;
        return result;
    }

    private void executeSlice() {
        RespArguments parsed = executor.parse(arguments);
        RespCommandEntry command = executor.find(parsed);
        RespCommandContext call = loop.commandContext();
        long changesBefore = access.effectCount();
        RespReplyEncoder reply = beginReply();
        awaitsLogSpace = command.writes() && !access.hasLogSpace(RespCommandEntry.logBytes(parsed));
        try (var _ = loop.scope().enter(client)) {
            call.begin(this, parsed, command);
            if (!awaitsLogSpace) {
                call.handle(command);
            }
            hasScriptEffects = command.spec().isScriptThatMayWrite()
                    && (suspension != null || access.effectCount() != changesBefore);
            if (!awaitsLogSpace && !call.isPostponed() && suspension == null) {
                complete(reply);
            }
        } finally {
            hasChangedData |= access.effectCount() != changesBefore;
            progress = call.takeProgress();
            reply.discard();
        }
        if (result.isDone()) {
            releaseResources();
            return;
        }
        if (suspension == null) {
            scheduleNextSlice();
        }
        if (!firstSliceDone && !command.spec().hasSecrets()) {
            slowLogArguments = SlowLog.truncateArguments(parsed);
        }
    }

    /**
     * Writes all elements of a streamed reply at once, and fails as soon as there are more than a result may contain.
     */
    static void writeAllWithinLimit(StreamedReplyElements elements, RespReplyEncoder reply) {
        try (elements) {
            for (int count = 0; elements.writeNext(reply); count++) {
                if (count > RedisCommandBridge.VALUES_MAX) {
                    throw RedisCommandBridge.tooManyValues();
                }
            }
        }
    }

    private RespReplyEncoder beginReply() {
        RespReplyEncoder reply = loop.commandContext().reply();
        reply.beginBatch(client.isResp3(), executor.replyBytesMax());
        reply.mark();
        reply.beginCommand();
        return reply;
    }

    /**
     * Schedules the next slice. If the write-ahead log is full before the command has started, it throws instead, so
     * that the caller retries the whole request.
     */
    private void scheduleNextSlice() {
        SlicedCommandProgress currentProgress = progress;
        if (awaitsLogSpace && currentProgress == null && !firstSliceDone) {
            throw new WalFullException();
        }
        if (currentProgress != null) {
            currentProgress.endSlice();
            setPartialReplyBytes(currentProgress.partialReplyBytes());
        }
        if (awaitsLogSpace) {
            access.whenLogSpace(() -> loop.eventLoop().execute(() -> runStepRetryingIfBusy(this::executeSlice)));
        } else {
            EventLoopTimeSlices.scheduleNext(loop.eventLoop(), () -> runStepRetryingIfBusy(this::executeSlice));
        }
    }

    /** Runs a step from its own event loop task, in the scope of the client. Retries the step if a shard is busy. */
    private void runStepRetryingIfBusy(Runnable step) {
        // Refresh the cached time that commands see.
        access.refreshClockAndBudget();
        access.beginCommand();
        stopwatch.start();
        try (var _ = loop.scope().enter(client)) {
            step.run();
        } catch (ShardBusyException e) {
            // Fail if the shard has been busy for too long, unless a partial change must be completed.
            if (e.isOverdue() && !hasChangedData) {
                failed(e);
            } else {
                e.retry(loop.eventLoop(), hasChangedData, () -> runStepRetryingIfBusy(step));
            }
        } catch (RuntimeException e) {
            failed(e);
        } finally {
            stopwatch.stop();
            access.endBatch();
        }
    }

    /**
     * Checks that a large reply can be delivered, before the command deletes the returned data; see
     * {@link RespCommandContext#reserveReply}.
     */
    void reserveReplyMemory(RespReplyEncoder reply) {
        if (reply.bytes() > RedisCommandBridge.UNCOUNTED_BYTES) {
            replyReservation.accept(copyReplyWithinLimit(reply));
        }
    }

    @Override
    public void checkScriptReply(long address, int length) {
        try {
            requireWithinLimit(length);
            // Even a short reply can be nested too deeply.
            replyReservation.accept(RawMemory.toArray(address, length));
        } catch (SynapException e) {
            // The rollback also undoes the earlier slices of a long script.
            hasChangedData = false;
            throw e;
        }
    }

    private void complete(RespReplyEncoder reply) {
        byte[] encoded = copyReplyWithinLimit(reply);
        logIfSlow();
        // A RESP reply that starts with '-' is an error.
        result.complete(hasScriptEffects && encoded[0] == '-' ? toNonRetryableError(encoded) : encoded);
    }

    /** Offers a command that has yielded to the slow log. Its transport records the metrics. */
    private void logIfSlow() {
        List<byte[]> logged = slowLogArguments;
        if (logged != null) {
            slowLogArguments = null;
            loop.shared().logIfSlow(stopwatch.elapsedNanos(), logged, client.address(), client.name());
        }
    }

    /**
     * Converts a retryable error into a plain script error, because a retryable code promises that nothing has changed.
     */
    private static byte[] toNonRetryableError(byte[] error) {
        String line = new String(error, 1, error.length - 1, StandardCharsets.ISO_8859_1);
        return RedisCommandBridge.errorOf(line).code().retryIsSafe()
                ? ("-ERR the script may have written before it failed: " + line).getBytes(StandardCharsets.ISO_8859_1)
                : error;
    }

    private byte[] copyReplyWithinLimit(RespReplyEncoder reply) {
        requireWithinLimit(reply.bytes());
        return reply.toArray();
    }

    private void requireWithinLimit(long replyBytes) {
        // One reply may use at most a quarter of the process-wide heap budget for requests.
        if (replyBytes > Math.min(executor.replyBytesMax(), RequestHeapBudget.GLOBAL.bytesMax() / 4)) {
            throw new SynapException(ErrorCode.REPLY_TOO_LARGE);
        }
    }

    private void releaseResources() {
        SlicedCommandProgress ended = progress;
        SuspendedCommand waiting = suspension;
        progress = null;
        suspension = null;
        if (ended != null) {
            ended.end();
        }
        if (waiting != null) {
            waiting.end();
        }
        setPartialReplyBytes(0);
    }

    /** Replaces an error that would wrongly imply that the command has changed nothing. */
    private RuntimeException translateError(RuntimeException cause) {
        if (cause instanceof ShardNotServedException && firstSliceDone) {
            // The command cannot be forwarded to the shard's next owner, because its earlier slices may have changed
            // data.
            return new SynapException(ErrorCode.SHARD_MOVING);
        }
        return (hasChangedData || client.lastWritePosition() != 0)
                        && cause instanceof SynapException error
                        && error.code() == ErrorCode.REPLY_TOO_LARGE
                ? RedisCommandBridge.resultLost(error)
                : cause;
    }

    @Override
    public RespClientState client() {
        return client;
    }

    @Override
    public RespEventLoop loop() {
        return loop;
    }

    @Override
    public @Nullable SlicedCommandProgress progress() {
        return progress;
    }

    @Override
    public void postponeUntilLogSpace() {
        awaitsLogSpace = true;
    }

    /** Makes {@link #scheduleNextSlice} schedule the next slice without waiting for log space. */
    @Override
    public void postponeToNextSlice() {
        awaitsLogSpace = false;
    }

    @Override
    public SuspendedCommand suspend() {
        SuspendedCommand started = new SuspendedCommand(this, loop.eventLoop(), stopwatch);
        suspension = started;
        return started;
    }

    @Override
    public @Nullable SuspendedCommand suspension() {
        return suspension;
    }

    /**
     * Schedules the final reply of a suspended command, and always returns true. The attempt is told that it has timed
     * out, so that it must reply. It runs as a separate task, because another command may be using the reply encoder.
     */
    @Override
    public boolean tryReply(SuspendedCommand command, long awaitedPosition, BlockingCommand.Attempt attempt) {
        loop.eventLoop()
                .execute(() -> runStepRetryingIfBusy(() -> {
                    RespReplyEncoder reply = beginReply();
                    try {
                        var _ = attempt.tryReply(reply, /* timedOut= */ true);
                        complete(reply);
                    } finally {
                        reply.discard();
                    }
                    releaseResources();
                }));
        return true;
    }

    @Override
    public boolean isClosing() {
        return result.isDone();
    }

    @Override
    public void setPartialReplyBytes(long bytes) {
        if (bytes > executor.replyBytesMax()) {
            throw new SynapException(ErrorCode.REPLY_TOO_LARGE);
        }
        partialReplyReservation.resize(bytes);
    }

    @Override
    public void nextSlice(Runnable slice) {
        EventLoopTimeSlices.scheduleNext(loop.eventLoop(), slice);
    }

    /** Fails the result. A refused command that has changed nothing and can be retried is reported as unexecuted. */
    @Override
    public void failed(Throwable cause) {
        boolean isRepeatable = progress != null && progress.isRetryable() && !hasChangedData;
        logIfSlow();
        releaseResources();
        if (isRepeatable && cause instanceof SynapException refusal) {
            result.completeExceptionally(new UnexecutedCommandException(refusal));
        } else {
            result.completeExceptionally(
                    cause instanceof RuntimeException runtimeException ? translateError(runtimeException) : cause);
        }
    }
}
