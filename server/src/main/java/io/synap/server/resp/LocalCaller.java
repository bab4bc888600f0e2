package io.synap.server.resp;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.call.LogFull;
import io.synap.server.call.RedisCommands;
import io.synap.server.collection.Elements;
import io.synap.server.node.Access;
import io.synap.server.node.RequestMemory;
import io.synap.server.node.ShardAwayException;
import io.synap.server.node.ShardBusyException;
import io.synap.server.security.Rights;
import io.synap.server.socket.TimeSlices;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One command for a client of another transport, from its first slice to its reply. Confined to its event loop. */
final class LocalCaller implements Caller {
    private final LocalCommands commands;
    private final RespLoop loop;
    private final Access access;
    private final ClientState client;
    private final List<byte[]> arguments;
    private final Consumer<byte[]> check;
    private final CompletableFuture<byte[]> result = new CompletableFuture<>();
    private @Nullable Progress progress;
    private @Nullable Suspension suspension;
    private boolean hasChanged;
    private boolean awaitsLog;
    private boolean hasBegun;
    /** The memory of requests that it has taken for a reply that is being collected. */
    private long taken;

    LocalCaller(
            LocalCommands commands, RespLoop loop, ClientState client, List<byte[]> arguments, Consumer<byte[]> check) {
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
        Command command = commands.find(parsed);
        Call call = loop.call();
        long changes = access.changes();
        Reply reply = beginReply();
        awaitsLog = command.writes() && !access.hasLogSpace(CommandDispatcher.logBytes(parsed));
        try {
            call.begin(this, parsed, command);
            if (!awaitsLog) {
                command.handler().execute(call);
            }
            if (!awaitsLog && !call.isPostponed() && suspension == null) {
                complete(reply);
            }
        } finally {
            hasChanged |= access.changes() != changes;
            leave();
            progress = call.takeProgress();
            reply.discard();
        }
        if (result.isDone()) {
            end();
        } else if (suspension == null) {
            postpone();
        }
    }

    /** The named commands share the accessor. They use database 0, and no room is a key for them. */
    private void leave() {
        access.select(0);
        access.rooms().actFor(Rights.NONE);
    }

    /** Writes a long reply at once, and gives up as soon as no result could have it. */
    static void writeLimited(Elements elements, Reply reply) {
        try (elements) {
            for (int count = 0; elements.writeNext(reply); count++) {
                if (count > RedisCommands.VALUES_MAX) {
                    throw RedisCommands.tooManyValues();
                }
            }
        }
    }

    private Reply beginReply() {
        Reply reply = loop.call().reply();
        reply.begin(true, commands.replyBytesMax());
        reply.mark();
        reply.beginCommand();
        return reply;
    }

    private void postpone() {
        Progress started = progress;
        if (awaitsLog && started == null && !hasBegun) {
            throw new LogFull();
        }
        if (started != null) {
            started.endSlice();
            gathered(started.gatheredBytes());
        }
        if (awaitsLog) {
            access.whenLogSpace(() -> loop.eventLoop().execute(() -> later(this::slice)));
        } else {
            TimeSlices.next(loop.eventLoop(), () -> later(this::slice));
        }
    }

    /** Runs a step in a turn of its own. */
    private void later(Runnable step) {
        access.tick();
        access.beginCommand();
        try {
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
            leave();
            access.endBatch();
        }
    }

    /** See {@link Call#reserveReply}. */
    void reserve(Reply reply) {
        if (reply.bytes() > RedisCommands.UNCOUNTED_BYTES) {
            check.accept(toArray(reply));
        }
    }

    private void complete(Reply reply) {
        result.complete(toArray(reply));
    }

    private byte[] toArray(Reply reply) {
        if (reply.bytes() > Math.min(commands.replyBytesMax(), RequestMemory.OF_PROCESS.bytesMax() / 4)) {
            throw new SynapException(ErrorCode.REPLY_TOO_LARGE);
        }
        return reply.toArray();
    }

    private void end() {
        Progress ended = progress;
        Suspension waiting = suspension;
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
        if (cause instanceof ShardAwayException && hasBegun) {
            // The earlier slices may have changed something.
            return new SynapException(ErrorCode.SHARD_MOVING);
        }
        return (hasChanged || client.lastWrite() != 0)
                        && cause instanceof SynapException error
                        && error.code() == ErrorCode.REPLY_TOO_LARGE
                ? RedisCommands.resultLost(error)
                : cause;
    }

    @Override
    public ClientState client() {
        return client;
    }

    @Override
    public RespLoop loop() {
        return loop;
    }

    @Override
    public @Nullable Progress progress() {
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
    public Suspension suspend() {
        Suspension started = new Suspension(this, loop.eventLoop());
        suspension = started;
        return started;
    }

    /** The attempt must answer. It runs in a turn of its own, because another command may be using the reply. */
    @Override
    public boolean answer(Suspension answered, long awaited, BlockingCommand.Attempt attempt) {
        loop.eventLoop()
                .execute(() -> later(() -> {
                    Reply reply = beginReply();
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
        RequestMemory memory = RequestMemory.OF_PROCESS;
        if (bytes > commands.replyBytesMax()) {
            throw new SynapException(ErrorCode.REPLY_TOO_LARGE);
        }
        if (bytes < taken) {
            memory.give(taken - bytes);
        } else if (bytes > taken && !memory.takeMore(bytes - taken)) {
            throw memory.exhausted();
        }
        taken = bytes;
    }

    @Override
    public void nextSlice(Runnable slice) {
        TimeSlices.next(loop.eventLoop(), slice);
    }

    @Override
    public void failed(Throwable cause) {
        end();
        result.completeExceptionally(cause instanceof RuntimeException known ? translated(known) : cause);
    }
}
