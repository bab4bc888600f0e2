package io.synap.server.data.stream.subscription;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.operation.Bytes;
import io.synap.server.core.node.BlockedClientRegistry;
import io.synap.server.data.stream.StreamService;
import io.synap.server.data.stream.event.RoomIdentity;
import java.util.HashMap;
import java.util.Map;

/** The fan-outs of the subscribed rooms on one event loop. Confined to that loop. */
final class RoomFanOutRegistry {
    private final RoomSliceReader reader;
    private final BlockedClientRegistry waiters;
    private final Map<Bytes, RoomFanOut> tails = new HashMap<>();

    RoomFanOutRegistry(StreamService commands) {
        this.reader = new RoomSliceReader(commands);
        this.waiters = commands.access().waiters();
    }

    /** Returns the tail of a room; a room that was deleted and created again gets a new one. */
    RoomFanOut of(Bytes name, RoomIdentity label, EventExecutor loop) {
        RoomFanOut tail = tails.get(name);
        if (tail != null && tail.label().epoch() != label.epoch()) {
            tail.gone();
            tail = null;
        }
        if (tail == null) {
            tail = new RoomFanOut(this, reader, waiters, name, label, loop);
            tails.put(name, tail);
        }
        return tail;
    }

    void ended(RoomFanOut tail) {
        tails.remove(tail.key(), tail);
    }
}
