package io.synap.server.transport.resp;

import io.netty.buffer.ByteBufAllocator;
import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.RespArguments;
import io.synap.protocol.resp.RespParser;
import io.synap.protocol.resp.RespText;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.dispatch.RedisCommandBridge;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.transport.resp.codec.ReplyBuffer;
import io.synap.server.transport.resp.key.RespKeyArguments;
import io.synap.server.transport.resp.stats.RespCommandMetrics;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Executes the handlers of the Redis protocol on an event loop of another transport. Confined to that loop. */
final class InProcessRespExecutor implements RedisCommandBridge {
    private static final int RETAINED_BUFFER_BYTES_MAX = 64 * 1024;

    private final RespEventLoop loop;
    private final RespParser parser;
    private final NativeBuffer request = new NativeBuffer(1024);
    private final int replyBytesMax;

    InProcessRespExecutor(
            RespSharedState shared,
            RespCommandMetrics metrics,
            ShardAccessor access,
            EventExecutor executor,
            int replyBytesMax) {
        this.loop = new RespEventLoop(shared, executor, access, ByteBufAllocator.DEFAULT, metrics, null);
        this.parser = new RespParser(shared.settings().limits());
        this.replyBytesMax = replyBytesMax;
    }

    @Override
    public CompletableFuture<byte[]> execute(
            List<byte[]> arguments,
            AccessControl.Client client,
            ConnectionState connection,
            Consumer<byte[]> replyReservation) {
        RespClientState state = new RespClientState(
                client.clientId(), client.authState().host() + ":0", "", loop.batchTimeMillis(), client.identity());
        state.setResp3(connection.resp3());
        state.selectDatabase(connection.database());
        state.setEffects(loop.access().effects());
        return new InProcessRespCall(this, loop, state, arguments, replyReservation).start();
    }

    @Override
    public List<byte[]> keys(List<byte[]> arguments) {
        RespArguments parsed = parse(arguments);
        List<byte[]> keys = new ArrayList<>();
        for (int index : RespKeyArguments.keys(find(parsed).spec().keys(), parsed, 0)) {
            keys.add(arguments.get(index));
        }
        return keys;
    }

    @Override
    public int cachedScripts() {
        return loop.shared().handlers().cachedScripts();
    }

    int replyBytesMax() {
        return replyBytesMax;
    }

    /**
     * Looks up the command of a request.
     *
     * @throws io.synap.protocol.error.SynapException if the command is unknown or has the wrong number of arguments
     */
    RespCommandEntry find(RespArguments arguments) {
        RespCommandEntry command = loop.commands().find(arguments);
        if (command == null) {
            throw RespCommandTable.unknownCommandError(arguments);
        }
        if (!command.acceptsArgumentCount(arguments.count())) {
            throw RespCommandContext.arityError(command.lowerName());
        }
        return command;
    }

    /** Copies the arguments to native memory and applies the RESP limits. The result is valid until the next call. */
    RespArguments parse(List<byte[]> arguments) {
        long bytes = ReplyBuffer.HEADER_BYTES_MAX;
        for (byte[] argument : arguments) {
            bytes += ReplyBuffer.HEADER_BYTES_MAX + argument.length + 2;
        }
        request.releaseIfLargerThan(Math.max(RETAINED_BUFFER_BYTES_MAX, Math.toIntExact(bytes)));
        long start = request.ensureCapacity(bytes, 0);
        long at = putHeader(start, '*', arguments.size());
        for (byte[] argument : arguments) {
            at = putHeader(at, '$', argument.length);
            RawMemory.copy(argument, 0, at, argument.length);
            at = RespText.putCrLf(at + argument.length);
        }
        parser.reset();
        var _ = parser.parse(start, at);
        return parser.arguments();
    }

    private static long putHeader(long target, char type, int number) {
        RawMemory.putByte(target, (byte) type);
        return RespText.putCrLf(RespText.putLong(target + 1, number));
    }
}
