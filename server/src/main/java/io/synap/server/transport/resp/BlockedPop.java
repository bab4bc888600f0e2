package io.synap.server.transport.resp;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.ValueType;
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

    /** See {@link RespCommandContext#blockOnKeys}. */
    static void await(RespCommandContext call, ValueType type, int firstKey, int lastKey, long timeoutMillis) {
        List<byte[]> keys = IntStream.rangeClosed(firstKey, lastKey)
                .mapToObj(call.arguments()::bytes)
                .toList();
        BlockedPop pop = new BlockedPop(call);
        pop.waiter = BlockingCommand.awaitKeys(call, type == ValueType.SORTED_SET, keys, timeoutMillis, pop);
    }

    /**
     * Delays a command while blocked clients are being served from one of its keys, and returns whether it did. Redis
     * serves them before it executes the next command. A command is delayed at most once.
     */
    static boolean yieldToWaiters(RespConnection connection, RespCommandEntry command, RespArguments arguments) {
        ShardAccessor access = connection.loop().access();
        RespBlockReasons blockReasons = connection.blockReasons();
        if (blockReasons.takeYieldedToWaiters() || !access.waiters().isServingKeyWaiters()) {
            return false;
        }
        for (int key : RespKeyArguments.keys(command.spec().keys(), arguments, 0)) {
            // This temporary copy does not count towards the command's memory. Truncating is safe, because no client
            // can block on an oversized key.
            byte[] name = RawMemory.toArray(
                    arguments.address(key), Math.min(arguments.length(key), EncodedOperation.KEY_BYTES_MAX));
            if (access.waiters()
                    .tryDeferUntilWaitersServed(access.database(), name, blockReasons::resumeAfterWaiters)) {
                blockReasons.add(RespBlockReasons.AWAITING_WAITERS);
                return true;
            }
        }
        return false;
    }

    @Override
    public boolean tryReply(RespReplyEncoder reply, boolean timedOut) {
        if (timedOut) {
            reply.nullArray();
            return true;
        }
        RespEventLoop loop = connection.loop();
        loop.shared().accessControl().recheckPermissions(command.spec(), connection.client());
        loop.access().requireCanLogWrite();
        long before = reply.bytes();
        loop.commandContext().begin(connection, arguments, command);
        loop.commandContext().setWaiter(waiter);
        loop.commandContext().handle(command);
        // The handler writes no reply while the keys are still empty.
        return reply.bytes() > before;
    }
}
