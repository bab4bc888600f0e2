package io.synap.server.core.topology;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.stream.Stream;

/**
 * A command needs a shard that another shard group serves, or that is migrating there. Its text is for the Redis
 * protocol.
 */
public final class ShardNotServedException extends SynapException {

    private final int shard;

    ShardNotServedException(int shard, ErrorCode code, String message) {
        super(code, message);
        this.shard = shard;
    }

    public int shard() {
        return shard;
    }

    /**
     * Rewrites a MOVED error to name the slot of the first of these names that is in its shard. Cluster clients update
     * only the slot that a MOVED names.
     */
    public ShardNotServedException withSlotOf(Stream<byte[]> names) {
        String text = String.valueOf(getMessage());
        return names.map(HashSlots::slotOf)
                .filter(slot -> code() == ErrorCode.MOVED && HashSlots.shardOfSlot(slot) == shard)
                .findFirst()
                .map(slot -> new ShardNotServedException(shard, code(), slot + text.substring(text.indexOf(' '))))
                .orElse(this);
    }

    /** Creates the error for a shard that is migrating, or that has migrated away while it was in use. */
    public static ShardNotServedException moving(int shard) {
        return new ShardNotServedException(shard, ErrorCode.SHARD_MOVING, ErrorCode.SHARD_MOVING.message());
    }

    /** Creates the error for a write whose shard has left between two of its steps. */
    public static SynapException movedDuringRequest() {
        return new SynapException(ErrorCode.SHARD_MOVING, "the shard has moved during the request");
    }
}
