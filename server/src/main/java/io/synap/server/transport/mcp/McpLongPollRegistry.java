package io.synap.server.transport.mcp;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.core.security.ClientIdentity;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The tool calls that long-poll for a message, on all event loops; at most as many as the node lets wait. Thread-safe.
 *
 * <p>There are no sessions, so two clients of one account can use the same id. A cancelled call therefore gets the
 * answer of one whose time is over, which is correct for both.
 */
public final class McpLongPollRegistry {
    private record Caller(String account, String user, JsonNode id) {
        Caller(ClientIdentity identity, JsonNode id) {
            this(identity.account(), identity.user(), id);
        }
    }

    private record Wait(Caller caller, CompletableFuture<Void> end) {}

    private final AtomicLong numbers = new AtomicLong();
    private final Map<Long, Wait> waiting = new ConcurrentHashMap<>();

    /** The end of a wait. The wait is forgotten when either side completes it. */
    CompletableFuture<Void> add(ClientIdentity identity, JsonNode id) {
        CompletableFuture<Void> end = new CompletableFuture<>();
        long number = numbers.incrementAndGet();
        waiting.put(number, new Wait(new Caller(identity, id), end));
        var _ = end.thenRun(() -> waiting.remove(number));
        return end;
    }

    void cancel(ClientIdentity identity, JsonNode id) {
        Caller caller = new Caller(identity, id);
        for (Wait each : waiting.values()) {
            if (each.caller().equals(caller)) {
                each.end().complete(null);
            }
        }
    }
}
