package io.synap.server.transport.resp;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.ValueType;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.node.BlockedClientRegistry;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.key.RespKeyArguments;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A command that waits for keys, with a copy of its arguments. Each attempt calls its handler again. Confined to one event loop. */
final class BlockedPop implements BlockingCommand.Attempt {
    private final RespConnection connection;
    private final RespCommandEntry command;
    private final RespArguments arguments;
    private BlockedClientRegistry.@Nullable Waiter waiter;

    private BlockedPop(RespCommandContext call) {
        connection = call.connection();
        arguments = call.arguments().copy();
        command = Objects.requireNonNull(call.loop().commands().find(arguments));
    }

    /** See {@link RespCommandContext#block}. */
    static void await(RespCommandContext call, ValueType type, int firstKey, int lastKey, long timeoutMillis) {
        List<byte[]> keys = IntStream.rangeClosed(firstKey, lastKey)
                .mapToObj(call.arguments()::bytes)
                .toList();
        BlockedPop pop = new BlockedPop(call);
        pop.waiter = BlockingCommand.awaitKeys(call, type == ValueType.SORTED_SET, keys, timeoutMillis, pop);
    }

    /**
     * Whether a command has to wait, because blocked clients are taking the new elements of one of its keys. In Redis they get them
     * before the next command is executed. A command waits once at most.
     */
    static boolean holds(RespConnection connection, RespCommandEntry command, RespArguments arguments) {
        ShardAccessor access = connection.loop().access();
        RespBlockReasons stops = connection.stops();
        if (stops.takeYielded() || !access.waiters().isServing()) {
            return false;
        }
        for (int key : RespKeyArguments.keys(command.spec().keys(), arguments, 0)) {
            // The copy is not kept, so it does not count for the command. Nobody waits for a key that is too long.
            byte[] name = RawMemory.toArray(
                    arguments.address(key), Math.min(arguments.length(key), EncodedOperation.KEY_BYTES_MAX));
            if (access.waiters().afterServing(access.database(), name, stops::resumeAfterWaiters)) {
                stops.add(RespBlockReasons.AWAITING_WAITERS);
                return true;
            }
        }
        return false;
    }

    @Override
    public boolean answer(RespReplyEncoder reply, boolean last) {
        if (last) {
            reply.nullArray();
            return true;
        }
        RespEventLoop loop = connection.loop();
        loop.shared().control().checkAgain(command.spec(), connection.client());
        loop.access().ensureServing();
        long before = reply.bytes();
        loop.call().begin(connection, arguments, command);
        loop.call().waiter(waiter);
        loop.call().handle(command);
        return reply.bytes() > before;
    }
}
