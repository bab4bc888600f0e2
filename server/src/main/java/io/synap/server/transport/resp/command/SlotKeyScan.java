package io.synap.server.transport.resp.command;

import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.node.CrossShardKeyScanner;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.transport.resp.RespClientState;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.ResumableCommand;
import io.synap.server.transport.resp.codec.RespReplyEncoder;

/**
 * Counts or lists the keys of one hash slot that the client could see with SCAN. No index by slot exists, because every
 * write would have to update it, so the slot's shard is scanned in steps. Confined to one event loop.
 */
final class SlotKeyScan implements ResumableCommand {
    private static final CommandSpec SCAN = CommandCatalogue.get("kv.scan");

    private final int slot;
    private final int shard;
    private final long countMax;
    private final boolean listsKeys;
    private final NativeByteString roomName = new NativeByteString();
    private long cursor;
    private long count;

    private SlotKeyScan(int slot, long countMax, boolean listsKeys) {
        this.slot = slot;
        this.shard = HashSlots.shardOfSlot(slot);
        this.countMax = countMax;
        this.listsKeys = listsKeys;
        this.cursor = CrossShardKeyScanner.firstCursor(shard);
    }

    static SlotKeyScan counting(int slot) {
        return new SlotKeyScan(slot, Long.MAX_VALUE, /* listsKeys= */ false);
    }

    static SlotKeyScan listing(int slot, long countMax) {
        return new SlotKeyScan(slot, countMax, /* listsKeys= */ true);
    }

    @Override
    public boolean step(RespCommandContext call) {
        ResourceAccessFilter allowed = requireReadable(call);
        // With a partial reply, even an empty one, the scan ends when its client disconnects.
        RespReplyEncoder keys = call.getOrCreateProgress().partialReply(call);
        cursor = call.access()
                .keys()
                .scanDistinct(
                        cursor,
                        ITEMS_PER_STEP,
                        entry -> visit(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry), allowed, keys),
                        room -> visit(roomName.set(room.name()).address(), room.name().length, allowed, keys));
        if (count < countMax && CrossShardKeyScanner.continuesIn(shard, cursor)) {
            return false;
        }
        if (listsKeys) {
            call.reply().array(Math.toIntExact(count));
            call.reply().append(keys);
        } else {
            call.reply().integer(count);
        }
        return true;
    }

    /**
     * Applies the checks of a stale read, which CLUSTER itself does not need, and returns the filter of the keys that
     * the client may see.
     */
    private static ResourceAccessFilter requireReadable(RespCommandContext call) {
        RespClientState client = call.caller().client();
        call.loop().shared().accessControl().recheckPermissions(SCAN, client);
        DataNode node = call.loop().node();
        if (node.role() == ReplicationRole.LOADING) {
            throw node.writeRefusal();
        }
        if (node.isNonLeaderMember()
                && !RespClusterCommands.requireCluster(node).hasLeaderContact()) {
            throw new SynapException(ErrorCode.NO_LEADER);
        }
        return ResourceAccessFilter.of(SCAN, client.identity().permissions());
    }

    private void visit(long key, int length, ResourceAccessFilter allowed, RespReplyEncoder keys) {
        if (count < countMax && HashSlots.slotOf(key, length) == slot && allowed.contains(key, length)) {
            count++;
            if (listsKeys) {
                keys.bulk(key, length);
            }
        }
    }

    @Override
    public boolean isRetryable() {
        return true;
    }

    @Override
    public void close() {}
}
