package io.synap.server.resp;

import io.synap.protocol.Slots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.command.KeySpec;
import io.synap.server.node.Access;
import io.synap.server.node.Groups;
import io.synap.server.node.Node;
import io.synap.server.node.ShardAwayException;

/** Checks that this group of the cluster serves the keys of a command, before any of them is used. Confined to one event loop. */
final class ShardRedirects {

    private final Groups groups;
    private final Access access;

    // The keys of the present command.
    private long shards;
    private int firstSlot;
    private int count;

    ShardRedirects(Node node, Access access) {
        this.groups = node.groups();
        this.access = access;
    }

    /**
     * Whether the command has to wait, because one of its shards is about to be served by another group.
     *
     * @throws SynapException MOVED, CROSS_SLOT, or why it is not known where the command has to go
     */
    boolean mustWait(KeySpec keys, RespArguments arguments) {
        if (groups.servesAll()) {
            return false;
        }
        read(keys, arguments);
        try {
            access.ensureServed(shards, firstSlot);
            return false;
        } catch (ShardAwayException away) {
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
    void ensureWaits(KeySpec keys, RespArguments arguments, boolean hasBegun, ShardAwayException away) {
        read(keys, arguments);
        if (hasBegun || count > 1) {
            // It can have changed some of its keys.
            throw new SynapException(ErrorCode.SHARD_MOVING);
        }
        SynapException refusal = access.refusalToRepeat(away.shard());
        if (refusal != null) {
            throw refusal;
        }
        // The catalogue does not know the keys of some subcommands.
        if (shards != 1L << away.shard() && !groups.isAwaited(away.shard())) {
            throw away;
        }
    }

    private void read(KeySpec keys, RespArguments arguments) {
        shards = 0;
        count = 0;
        firstSlot = -1;
        for (int each : CommandCommands.keys(keys, arguments, 0)) {
            int slot = Slots.slotOf(arguments.address(each), arguments.length(each));
            firstSlot = count++ == 0 ? slot : firstSlot;
            shards |= 1L << Slots.shardOfSlot(slot);
        }
    }
}
