package io.synap.server.call.stream;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.operation.Bytes;
import io.synap.server.node.Waiters;
import io.synap.server.stream.StreamCommands;
import java.util.HashMap;
import java.util.Map;

/** The fan-outs of the subscribed rooms on one event loop. Confined to that loop. */
final class RoomTails {
    private final RoomReader reader;
    private final Waiters waiters;
    private final Map<Bytes, RoomTail> tails = new HashMap<>();

    RoomTails(StreamCommands commands) {
        this.reader = new RoomReader(commands);
        this.waiters = commands.access().waiters();
    }

    /** Returns the tail of a room; a room that was deleted and created again gets a new one. */
    RoomTail of(Bytes name, RoomLabel label, EventExecutor loop) {
        RoomTail tail = tails.get(name);
        if (tail != null && tail.label().epoch() != label.epoch()) {
            tail.gone();
            tail = null;
        }
        if (tail == null) {
            tail = new RoomTail(this, reader, waiters, name, label, loop);
            tails.put(name, tail);
        }
        return tail;
    }

    void ended(RoomTail tail) {
        tails.remove(tail.key(), tail);
    }
}
