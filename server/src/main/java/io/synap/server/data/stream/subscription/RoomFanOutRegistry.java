package io.synap.server.data.stream.subscription;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.node.BlockedClientRegistry;
import io.synap.server.data.stream.StreamService;
import io.synap.server.data.stream.event.RoomIdentity;
import java.util.HashMap;
import java.util.Map;

/** The fan-outs of the subscribed rooms on one event loop. Confined to that loop. */
final class RoomFanOutRegistry {
    private final RoomSliceReader reader;
    private final BlockedClientRegistry waiters;
    private final Map<Bytes, RoomFanOut> fanOuts = new HashMap<>();

    RoomFanOutRegistry(StreamService streamService) {
        this.reader = new RoomSliceReader(streamService);
        this.waiters = streamService.access().waiters();
    }

    /** Returns the fan-out of a room. If the room was deleted and recreated, the old fan-out is ended and replaced. */
    RoomFanOut getOrCreate(Bytes name, RoomIdentity identity, EventExecutor loop) {
        RoomFanOut fanOut = fanOuts.get(name);
        if (fanOut != null && fanOut.identity().epoch() != identity.epoch()) {
            fanOut.onRoomDeleted();
            fanOut = null;
        }
        if (fanOut == null) {
            fanOut = new RoomFanOut(this, reader, waiters, name, identity, loop);
            fanOuts.put(name, fanOut);
        }
        return fanOut;
    }

    void remove(RoomFanOut fanOut) {
        fanOuts.remove(fanOut.key(), fanOut);
    }
}
