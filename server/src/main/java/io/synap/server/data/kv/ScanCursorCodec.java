package io.synap.server.data.kv;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.node.CrossShardKeyScanner;
import io.synap.server.core.node.ShardAccessor;
import org.jspecify.annotations.Nullable;

/**
 * The cursor of a scan as text. Stateless.
 *
 * <p>Each shard group has the keys of a shard in another order. So a cursor within a shard that has moved says how
 * often, and the shard begins again if it has moved since.
 */
final class ScanCursorCodec {
    private ScanCursorCodec() {}

    static int shardOf(long position) {
        return (int) (position & HashSlots.SHARDS - 1);
    }

    /**
     * The position for {@link CrossShardKeyScanner#scan}; only its shard is valid if another group serves that.
     *
     * @throws SynapException INVALID_CURSOR
     */
    static long parse(ShardAccessor access, @Nullable String cursor) {
        if (cursor == null || cursor.isEmpty()) {
            return 0;
        }
        try {
            int dash = cursor.indexOf('-');
            long position = Long.parseUnsignedLong(dash < 0 ? cursor : cursor.substring(0, dash));
            long moves = dash < 0 ? 0 : Long.parseUnsignedLong(cursor.substring(dash + 1));
            return moves == moves(access, position) ? position : shardOf(position);
        } catch (NumberFormatException wrong) {
            throw new SynapException(ErrorCode.INVALID_CURSOR);
        }
    }

    static String print(ShardAccessor access, long position) {
        long moves = position == shardOf(position) ? 0 : moves(access, position);
        return Long.toUnsignedString(position) + (moves == 0 ? "" : "-" + moves);
    }

    private static long moves(ShardAccessor access, long position) {
        return access.shard(shardOf(position)).placement().moves();
    }
}
