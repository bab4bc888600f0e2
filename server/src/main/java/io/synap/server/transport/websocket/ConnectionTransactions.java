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
 * Tracks the MULTI and WATCH states that the leader keeps for one WebSocket. A connection can have several
 * transactions, which the {@code client_id} argument distinguishes. Confined to its event loop.
 *
 * <p>Each leader change starts an epoch. Requests of a transaction from an earlier epoch are refused: the next leader
 * has seen neither its WATCH nor its MULTI, and a MULTI that reaches it would begin without the watched keys.
 */
final class ConnectionTransactions {
    /** The epoch of a request outside a transaction. */
    static final long NONE = Long.MAX_VALUE;

    /**
     * The maximum number of tracked transactions. Above it, the connection counts as being in a transaction until it
     * closes.
     */
    private static final int OPEN_MAX = 64;

    // Both maps hold the epoch in which a WATCH or MULTI began, by the hash of its client_id.
    private final Map<UUID, Long> watching = new HashMap<>();
    private final Map<UUID, Long> queueing = new HashMap<>();

    private long epoch;

    /**
     * Tracks a request; call this once for each request, in the client's order. Returns the epoch of the transaction
     * that the request belongs to, or {@link #NONE}.
     */
    long track(CommandSpec command, JsonObjectReader payload) {
        boolean isTransactionCommand = command.name().startsWith("transaction.");
        JsonNode id =
                isTransactionCommand || (command.writes() && !queueing.isEmpty()) ? payload.find("client_id") : null;
        if (id == null) {
            return NONE;
        }
        UUID client = UUID.nameUUIDFromBytes(id.asText().getBytes(StandardCharsets.UTF_8));
        long startEpoch = queueing.getOrDefault(client, NONE);
        if (!isTransactionCommand || hasOverflowed()) {
            return startEpoch;
        }
        switch (command.name()) {
            case "transaction.watch" -> watching.putIfAbsent(client, epoch);
            case "transaction.unwatch" -> watching.remove(client);
            case "transaction.multi" -> {
                // MULTI inherits the epoch of its WATCH, so that a leader change between the two aborts the
                // transaction.
                long watchEpoch = Objects.requireNonNullElse(watching.remove(client), epoch);
                queueing.put(client, watchEpoch);
                return watchEpoch;
            }
            case "transaction.exec", "transaction.discard" -> {
                watching.remove(client);
                queueing.remove(client);
                return startEpoch;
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

    boolean isAborted(long startEpoch) {
        return startEpoch < epoch;
    }
}
