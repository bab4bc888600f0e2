package io.synap.server.data.kv;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.node.CrossShardKeyScanner;
import io.synap.server.core.node.ShardAccessor;
import org.jspecify.annotations.Nullable;

/**
 * Converts a scan position to and from its cursor text. Stateless.
 *
 * <p>The order of a shard's keys differs between shard groups. A cursor within a migrated shard therefore includes the
 * shard's migration count, and the scan of the shard restarts if it has migrated since.
 */
final class ScanCursorCodec {
    private ScanCursorCodec() {}

    /**
     * Returns the shard number, which is in the low bits of a position. A position equal to it is the start of that
     * shard.
     */
    static int shardOf(long position) {
        return (int) (position & HashSlots.SHARDS - 1);
    }

    /**
     * Returns the position for {@link CrossShardKeyScanner#scan}. If another group serves its shard, only the shard
     * number is valid.
     *
     * @throws SynapException INVALID_CURSOR
     */
    static long parse(ShardAccessor accessor, @Nullable String cursor) {
        if (cursor == null || cursor.isEmpty()) {
            return 0;
        }
        try {
            int dash = cursor.indexOf('-');
            long position = Long.parseUnsignedLong(dash < 0 ? cursor : cursor.substring(0, dash));
            long migrationCount = dash < 0 ? 0 : Long.parseUnsignedLong(cursor.substring(dash + 1));
            return migrationCount == migrationCount(accessor, position) ? position : shardOf(position);
        } catch (NumberFormatException e) {
            throw new SynapException(ErrorCode.INVALID_CURSOR);
        }
    }

    static String format(ShardAccessor accessor, long position) {
        long migrationCount = position == shardOf(position) ? 0 : migrationCount(accessor, position);
        return Long.toUnsignedString(position) + (migrationCount == 0 ? "" : "-" + migrationCount);
    }

    private static long migrationCount(ShardAccessor accessor, long position) {
        return accessor.shard(shardOf(position)).placement().epoch();
    }
}
