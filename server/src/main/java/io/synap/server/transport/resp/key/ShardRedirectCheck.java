package io.synap.server.transport.resp.key;

import io.synap.protocol.HashSlots;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.command.CommandShards;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.topology.ShardNotServedException;
import java.util.stream.IntStream;

/**
 * Checks that this shard group serves the keys of a command, before any of them is used. Confined to one event loop.
 */
public final class ShardRedirectCheck {

    private final ShardGroupTopology topology;
    private final ShardAccessor access;

    public ShardRedirectCheck(DataNode node, ShardAccessor access) {
        this.topology = node.groups();
        this.access = access;
    }

    /**
     * Returns whether the command must wait because one of its shards is migrating.
     *
     * @throws SynapException MOVED, CROSS_SLOT, or the reason why the shard's owner is unknown
     */
    public boolean mustWait(KeySpec keys, RespArguments arguments) {
        if (topology.servesAll()) {
            return false;
        }
        try {
            access.requireShardsServed(CommandShards.maskOf(keys, arguments), firstSlot(keys, arguments));
            return false;
        } catch (ShardNotServedException e) {
            if (topology.shouldWaitFor(e.shard())) {
                return true;
            }
            throw e;
        }
    }

    /**
     * Checks that a command can wait and be retried, when its shard has stopped being served after {@link #mustWait}.
     *
     * @param isSliced whether the command is executed in slices
     * @throws SynapException the error for the client, if the command cannot be retried
     */
    public void ensureRetryable(
            CommandSpec command, RespArguments arguments, boolean isSliced, ShardNotServedException notServed) {
        KeySpec keys = command.keys();
        if (isSliced
                || (!command.isPlainRead()
                        && RespKeyArguments.keys(keys, arguments, 0).size() > 1)) {
            // The command may already have changed some of its keys. If so, the dispatcher reports an unknown outcome.
            throw new SynapException(ErrorCode.SHARD_MOVING);
        }
        SynapException refusal = access.forwardingRefusal(notServed.shard());
        if (refusal != null) {
            throw refusal;
        }
        // The key specification misses the keys of some subcommands, so mustWait would not redirect a retry. Unless the
        // shard is still migrating, the redirect is sent here, with the slot taken from the arguments.
        if ((CommandShards.maskOf(keys, arguments) & 1L << notServed.shard()) == 0
                && !topology.shouldWaitFor(notServed.shard())) {
            throw notServed.withSlotOf(IntStream.range(2, arguments.count()).mapToObj(arguments::bytes));
        }
    }

    /** The slot of the first key of a command; -1 if it has none. */
    public static int firstSlot(KeySpec keys, RespArguments arguments) {
        return (int) keys.fold(
                arguments,
                0,
                -1,
                (first, args, key) -> first >= 0 ? first : HashSlots.slotOf(args.address(key), args.length(key)));
    }
}
