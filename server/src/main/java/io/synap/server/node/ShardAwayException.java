package io.synap.server.node;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;

/** A command needs a shard that another group of the cluster serves, or that is on its way there. Its text is for the Redis protocol. */
public final class ShardAwayException extends SynapException {

    private final int shard;

    ShardAwayException(int shard, ErrorCode code, String message) {
        super(code, message);
        this.shard = shard;
    }

    public int shard() {
        return shard;
    }

    /** For a shard that is on its way, or that has left since something has started to use it. */
    public static ShardAwayException moving(int shard) {
        return new ShardAwayException(shard, ErrorCode.SHARD_MOVING, ErrorCode.SHARD_MOVING.message());
    }
}
