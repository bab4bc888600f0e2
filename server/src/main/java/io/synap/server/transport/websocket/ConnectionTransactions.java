package io.synap.server.transport.websocket;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.command.CommandSpec;
import io.synap.server.core.value.JsonObjectReader;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/**
 * Tracks the MULTI and WATCH states that the leader keeps for one WebSocket. Confined to its event loop.
 *
 * <p>Each leader change starts an epoch. Requests of a transaction from an earlier epoch are refused, because the next leader would
 * execute its writes one by one.
 */
final class ConnectionTransactions {
    /** The epoch of a request outside a transaction. */
    static final long NONE = Long.MAX_VALUE;

    /** A connection with more open transactions counts as having one until it ends. */
    private static final int OPEN_MAX = 64;

    // The epochs in which they began, by the hash of the client_id.
    private final Map<UUID, Long> watching = new HashMap<>();
    private final Map<UUID, Long> queueing = new HashMap<>();

    private long epoch;

    /** Notes a request, once and in the client's order. Returns the epoch of the transaction that it depends on. */
    long note(CommandSpec command, JsonObjectReader payload) {
        boolean controls = command.name().startsWith("transaction.");
        JsonNode id = controls || (command.writes() && !queueing.isEmpty()) ? payload.find("client_id") : null;
        if (id == null) {
            return NONE;
        }
        UUID client = UUID.nameUUIDFromBytes(id.asText().getBytes(StandardCharsets.UTF_8));
        long begun = queueing.getOrDefault(client, NONE);
        if (!controls || hasOverflowed()) {
            return begun;
        }
        switch (command.name()) {
            case "transaction.watch" -> watching.putIfAbsent(client, epoch);
            case "transaction.unwatch" -> watching.remove(client);
            case "transaction.multi" -> {
                long watched = Objects.requireNonNullElse(watching.remove(client), epoch);
                queueing.put(client, watched);
                return watched;
            }
            case "transaction.exec", "transaction.discard" -> {
                watching.remove(client);
                queueing.remove(client);
                return begun;
            }
            default -> {}
        }
        return NONE;
    }

    boolean hasOverflowed() {
        return watching.size() + queueing.size() > OPEN_MAX;
    }

    boolean isAnyOpen() {
        return hasOverflowed() || watching.containsValue(epoch) || queueing.containsValue(epoch);
    }

    void abortAll() {
        epoch++;
    }

    boolean isAborted(long begun) {
        return begun < epoch;
    }
}
