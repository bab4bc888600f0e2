package io.synap.server.transport.mcp;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.core.security.ClientIdentity;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The long-polling tool calls of all event loops, so that they can be cancelled. The node's limit on waiting clients
 * bounds their number. Thread-safe.
 *
 * <p>There are no sessions, so two clients of one account can use the same request id. A cancelled call therefore gets
 * the same response as after a timeout, which is correct for both clients.
 */
public final class McpLongPollRegistry {
    private record Caller(String account, String user, JsonNode id) {
        Caller(ClientIdentity identity, JsonNode id) {
            this(identity.account(), identity.user(), id);
        }
    }

    private record Wait(Caller caller, CompletableFuture<Void> end) {}

    private final AtomicLong sequence = new AtomicLong();
    private final Map<Long, Wait> waiting = new ConcurrentHashMap<>();

    /**
     * Registers a long poll. The returned future completes on cancellation; completing it from either side removes the
     * entry.
     */
    CompletableFuture<Void> add(ClientIdentity identity, JsonNode id) {
        CompletableFuture<Void> end = new CompletableFuture<>();
        long number = sequence.incrementAndGet();
        waiting.put(number, new Wait(new Caller(identity, id), end));
        var _ = end.thenRun(() -> waiting.remove(number));
        return end;
    }

    void cancel(ClientIdentity identity, JsonNode id) {
        Caller caller = new Caller(identity, id);
        for (Wait wait : waiting.values()) {
            if (wait.caller().equals(caller)) {
                wait.end().complete(null);
            }
        }
    }
}
