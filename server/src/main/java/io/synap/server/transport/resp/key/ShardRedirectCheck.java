package io.synap.server.transport.resp.key;

import io.synap.protocol.HashSlots;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.topology.ShardNotServedException;
import java.util.stream.IntStream;

/**
 * Checks that this shard group serves the keys of a command, before any of them is used. Confined to one event loop.
 */
public final class ShardRedirectCheck {

    private final ShardGroupTopology groups;
    private final ShardAccessor access;

    public ShardRedirectCheck(DataNode node, ShardAccessor access) {
        this.groups = node.groups();
        this.access = access;
    }

    /**
     * Whether the command has to wait, because one of its shards is about to be served by another group.
     *
     * @throws SynapException MOVED, CROSS_SLOT, or why it is not known where the command has to go
     */
    public boolean mustWait(KeySpec keys, RespArguments arguments) {
        if (groups.servesAll()) {
            return false;
        }
        try {
            access.ensureServed(shardsOf(keys, arguments), firstSlot(keys, arguments));
            return false;
        } catch (ShardNotServedException away) {
            if (groups.isAwaited(away.shard())) {
                return true;
            }
            throw away;
        }
    }

    /**
     * Checks that a command can wait and be executed again, whose shard was found missing after {@link #mustWait}.
     *
     * @param hasBegun whether it is executed in slices
     * @throws SynapException what its client is told otherwise
     */
    public void ensureWaits(KeySpec keys, RespArguments arguments, boolean hasBegun, ShardNotServedException away) {
        if (hasBegun || RespKeyArguments.keys(keys, arguments, 0).size() > 1) {
            // It can have changed some of its keys.
            throw new SynapException(ErrorCode.SHARD_MOVING);
        }
        SynapException refusal = access.refusalToRepeat(away.shard());
        if (refusal != null) {
            throw refusal;
        }
        // The catalogue does not know the keys of some subcommands.
        if (shardsOf(keys, arguments) != 1L << away.shard() && !groups.isAwaited(away.shard())) {
            throw away.withSlotOf(IntStream.range(2, arguments.count()).mapToObj(arguments::bytes));
        }
    }

    /** The shards of the keys of a command; bit i is shard i. */
    public static long shardsOf(KeySpec keys, RespArguments arguments) {
        if (keys.isAtMostOne()) {
            int only = keys.first();
            return only == 0 || only >= arguments.count()
                    ? 0
                    : 1L << HashSlots.shardOf(arguments.address(only), arguments.length(only));
        }
        return RespKeyArguments.foldKeys(
                keys,
                arguments,
                0,
                0,
                (all, words, key) -> all | 1L << HashSlots.shardOf(words.address(key), words.length(key)));
    }

    /** The slot of the first key of a command; -1 if it has none. */
    public static int firstSlot(KeySpec keys, RespArguments arguments) {
        return (int) RespKeyArguments.foldKeys(
                keys,
                arguments,
                0,
                -1,
                (first, words, key) -> first >= 0 ? first : HashSlots.slotOf(words.address(key), words.length(key)));
    }
}
