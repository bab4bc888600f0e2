package io.synap.cli.redis;

import io.synap.cli.redis.RedisNodeConnections.Node;
import io.synap.client.wire.Value;
import java.util.List;
import java.util.Optional;

/**
 * Reads and sets a room's {@code memory_bytes} over the Redis protocol. The export and the import carry this one
 * setting, because a room that is larger than the memory cannot be written without it. Stateless.
 */
final class RoomMemoryBytes {

    private RoomMemoryBytes() {}

    /** Requests the setting of a room in the selected database. */
    static void request(Node node, byte[] room) {
        node.connection.send(List.of("XINFO", "RETENTION", room));
    }

    /** Receives the setting. It is 0 if the room has none or is missing, and on a server that cannot report it. */
    static long receive(Node node) {
        List<Value> fields = RedisNodeConnections.unlessRefused(node.connection::receive)
                .map(Value::elements)
                .orElse(List.of());
        for (int i = 0; i < fields.size(); i += 2) {
            if (fields.get(i).text().equals("memorybytes")) {
                return fields.get(i + 1).integer();
            }
        }
        return 0;
    }

    /** Requests and receives the setting. No replies may be outstanding. */
    static long read(Node node, byte[] room) {
        request(node, room);
        return receive(node);
    }

    /**
     * Sets it, and creates the room if that is missing. Returns whether it was created, or empty if the server refuses
     * the setting, as it does without persistence. No replies may be outstanding.
     */
    static Optional<Boolean> write(Node node, byte[] room, long bytes) {
        return node.tryCall("SCONFIGURE", room, "MEMORYBYTES", bytes)
                .map(reply -> reply.text().equals("CREATED"));
    }
}
