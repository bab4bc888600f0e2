package io.synap.server.transport.resp;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.dispatch.RedisCommandBridge;
import io.synap.server.core.dispatch.RedisCommandBridge.UnexecutedCommandException;
import io.synap.server.core.dispatch.WalFullException;
import io.synap.server.core.limit.HeapReservation;
import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.codec.StreamedReplyElements;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One command for a client of another transport, from its first slice to its reply. Confined to its event loop. */
final class InProcessRespCall implements RespCaller {
    private final InProcessRespExecutor commands;
    private final RespEventLoop loop;
    private final ShardAccessor access;
    private final RespClientState client;
    private final List<byte[]> arguments;
    private final Consumer<byte[]> check;
    private final CompletableFuture<byte[]> result = new CompletableFuture<>();
    private @Nullable SlicedCommandProgress progress;
    private @Nullable SuspendedCommand suspension;
    private boolean hasChanged;
    /** Whether it is a script that has written or published, or a long one that may have. */
    private boolean hasScriptEffects;

    private boolean awaitsLog;
    private boolean hasBegun;
    /** The memory of requests that it has taken for a reply that is being collected. */
    private final HeapReservation heap = new HeapReservation();

    InProcessRespCall(
            InProcessRespExecutor commands,
            RespEventLoop loop,
            RespClientState client,
            List<byte[]> arguments,
            Consumer<byte[]> check) {
        this.check = check;
        this.commands = commands;
        this.loop = loop;
        this.access = loop.access();
        this.client = client;
        this.arguments = arguments;
    }

    /** Executes the first slice. Its errors are thrown, so that the request can be repeated or forwarded. */
    CompletableFuture<byte[]> start() {
        try {
            slice();
        } catch (RuntimeException refused) {
            failed(refused);
            throw translated(refused);
        }
        hasBegun = true;
        return result;
    }

    private void slice() {
        RespArguments parsed = commands.parse(arguments);
        RespCommandEntry command = commands.find(parsed);
        RespCommandContext call = loop.call();
        long changes = access.changes();
        RespReplyEncoder reply = beginReply();
        awaitsLog = command.writes() && !access.hasLogSpace(RespCommandEntry.logBytes(parsed));
        try (var _ = loop.scope().enter(client)) {
            call.begin(this, parsed, command);
            if (!awaitsLog) {
                call.handle(command);
            }
            hasScriptEffects =
                    command.spec().isScriptThatMayWrite() && (suspension != null || access.changes() != changes);
            if (!awaitsLog && !call.isPostponed() && suspension == null) {
                complete(reply);
            }
        } finally {
            hasChanged |= access.changes() != changes;
            progress = call.takeProgress();
            reply.discard();
        }
        if (result.isDone()) {
            end();
        } else if (suspension == null) {
            postpone();
        }
    }

    /** Writes a long reply at once, and gives up as soon as no result could have it. */
    static void writeLimited(StreamedReplyElements elements, RespReplyEncoder reply) {
        try (elements) {
            for (int count = 0; elements.writeNext(reply); count++) {
                if (count > RedisCommandBridge.VALUES_MAX) {
                    throw RedisCommandBridge.tooManyValues();
                }
            }
        }
    }

    private RespReplyEncoder beginReply() {
        RespReplyEncoder reply = loop.call().reply();
        reply.begin(client.isResp3(), commands.replyBytesMax());
        reply.mark();
        reply.beginCommand();
        return reply;
    }

    private void postpone() {
        SlicedCommandProgress started = progress;
        if (awaitsLog && started == null && !hasBegun) {
            throw new WalFullException();
        }
        if (started != null) {
            started.endSlice();
            gathered(started.gatheredBytes());
        }
        if (awaitsLog) {
            access.whenLogSpace(() -> loop.eventLoop().execute(() -> later(this::slice)));
        } else {
            EventLoopTimeSlices.next(loop.eventLoop(), () -> later(this::slice));
        }
    }

    /** Runs a step in a turn of its own. */
    private void later(Runnable step) {
        access.tick();
        access.beginCommand();
        try (var _ = loop.scope().enter(client)) {
            step.run();
        } catch (ShardBusyException busy) {
            if (busy.isOverdue() && !hasChanged) {
                failed(busy);
            } else {
                busy.retry(loop.eventLoop(), hasChanged, () -> later(step));
            }
        } catch (RuntimeException wrong) {
            failed(wrong);
        } finally {
            access.endBatch();
        }
    }

    /** See {@link RespCommandContext#reserveReply}. */
    void reserve(RespReplyEncoder reply) {
        if (reply.bytes() > RedisCommandBridge.UNCOUNTED_BYTES) {
            check.accept(toArray(reply));
        }
    }

    private void complete(RespReplyEncoder reply) {
        byte[] encoded = toArray(reply);
        result.complete(hasScriptEffects && encoded[0] == '-' ? withoutRetry(encoded) : encoded);
    }

    /** A code that invites a retry says that nothing has changed, so such an error becomes a plain error of the script. */
    private static byte[] withoutRetry(byte[] error) {
        String line = new String(error, 1, error.length - 1, StandardCharsets.ISO_8859_1);
        return RedisCommandBridge.errorOf(line).code().retryIsSafe()
                ? ("-ERR the script may have written before it failed: " + line).getBytes(StandardCharsets.ISO_8859_1)
                : error;
    }

    private byte[] toArray(RespReplyEncoder reply) {
        if (reply.bytes() > Math.min(commands.replyBytesMax(), RequestHeapBudget.OF_PROCESS.bytesMax() / 4)) {
            throw new SynapException(ErrorCode.REPLY_TOO_LARGE);
        }
        return reply.toArray();
    }

    private void end() {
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
        gathered(0);
    }

    private RuntimeException translated(RuntimeException cause) {
        if (cause instanceof ShardNotServedException && hasBegun) {
            // The earlier slices may have changed something.
            return new SynapException(ErrorCode.SHARD_MOVING);
        }
        return (hasChanged || client.lastWrite() != 0)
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
    public void awaitLog() {
        awaitsLog = true;
    }

    @Override
    public void awaitTurn() {
        awaitsLog = false;
    }

    @Override
    public SuspendedCommand suspend() {
        SuspendedCommand started = new SuspendedCommand(this, loop.eventLoop());
        suspension = started;
        return started;
    }

    /** The attempt must answer. It runs in a turn of its own, because another command may be using the reply. */
    @Override
    public boolean answer(SuspendedCommand answered, long awaited, BlockingCommand.Attempt attempt) {
        loop.eventLoop()
                .execute(() -> later(() -> {
                    RespReplyEncoder reply = beginReply();
                    try {
                        var _ = attempt.answer(reply, true);
                        complete(reply);
                    } finally {
                        reply.discard();
                    }
                    end();
                }));
        return true;
    }

    @Override
    public boolean isClosing() {
        return result.isDone();
    }

    @Override
    public void gathered(long bytes) {
        if (bytes > commands.replyBytesMax()) {
            throw new SynapException(ErrorCode.REPLY_TOO_LARGE);
        }
        heap.resize(bytes);
    }

    @Override
    public void nextSlice(Runnable slice) {
        EventLoopTimeSlices.next(loop.eventLoop(), slice);
    }

    @Override
    public void failed(Throwable cause) {
        boolean isRepeatable = progress != null && progress.isRepeatable() && !hasChanged;
        end();
        if (isRepeatable && cause instanceof SynapException refusal) {
            result.completeExceptionally(new UnexecutedCommandException(refusal));
        } else {
            result.completeExceptionally(cause instanceof RuntimeException known ? translated(known) : cause);
        }
    }
}
