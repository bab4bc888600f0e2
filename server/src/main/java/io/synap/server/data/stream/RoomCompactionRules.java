package io.synap.server.data.stream;

import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.StreamOperation.Settings;
import org.jspecify.annotations.Nullable;

/** The rules for enabling compaction in an existing room or partition, whose shard the caller has locked. Stateless. */
public final class RoomCompactionRules {
    private RoomCompactionRules() {}

    /**
     * Validates a change of settings, and returns whether it must compact the room's existing events. That is the case
     * if it enables compaction and there are any.
     *
     * @throws SynapException INVALID_ARGUMENT if the room has sealed events
     */
    public static boolean mustCompactExisting(@Nullable StreamRoom room, Settings changes) {
        if (room == null || room.config().compacted() || !Boolean.TRUE.equals(changes.compacted())) {
            return false;
        }
        if (room.sealedLength() > 0) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT,
                    "a room with sealed events cannot be compacted; trim them, or copy them to a compacted room");
        }
        return room.length() > 0;
    }
}
