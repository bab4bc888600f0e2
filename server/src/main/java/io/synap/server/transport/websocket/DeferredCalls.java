package io.synap.server.transport.websocket;

import io.synap.server.control.account.ConnectionCommandDescriptors;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The calls of one WebSocket that have started and are answered later. Confined to its event loop. */
final class DeferredCalls {
    /** This many calls that wait for data do not count in {@code websocket.commands_max}. Clients rely on the number. */
    static final int UNCOUNTED_WAITS_MAX = 1024;

    /** The heap of a usual long poll or acknowledgement is below this. */
    private static final int UNCOUNTED_HEAP_BYTES_MAX = 2048;

    private final Set<WebSocketCall> all = new LinkedHashSet<>();
    private final Set<WebSocketCall> awaitingData = new HashSet<>();

    void add(WebSocketCall call) {
        all.add(call);
    }

    void awaitsData(WebSocketCall call) {
        all.add(call);
        awaitingData.add(call);
    }

    /** Returns true if none is left. */
    boolean remove(WebSocketCall call) {
        all.remove(call);
        awaitingData.remove(call);
        return all.isEmpty();
    }

    int uncountedWaits() {
        return Math.min(awaitingData.size(), UNCOUNTED_WAITS_MAX);
    }

    /**
     * The memory that counts for a small message behind these calls, where many can accumulate. A usual one behind long polls
     * does not count, so that a consumer can acknowledge while the memory for requests is used up.
     */
    long countedBytes(long heapBytes) {
        return all.size() == awaitingData.size() && heapBytes <= UNCOUNTED_HEAP_BYTES_MAX ? 0 : heapBytes;
    }

    /** Whether a call waits for data on this node. The node that executes a forwarded call checks its permissions. */
    boolean hasLocalWait() {
        return awaitingData.stream().anyMatch(WebSocketCall::waitsLocally);
    }

    boolean hasOtherThanLogin() {
        return all.stream().anyMatch(each -> !ConnectionCommandDescriptors.isLogin(each.commandName()));
    }

    boolean hasOnlyChangesOfAccounts() {
        return !all.isEmpty() && all.stream().allMatch(WebSocketCall::changesAccounts);
    }

    /** A request with this ID that can wait, and precedes the request with that number; null if there is none. */
    @Nullable
    WebSocketCommandCall findWaiting(String id, long before) {
        for (WebSocketCall each : all) {
            if (each instanceof WebSocketCommandCall call && call.number() < before && call.waits() && call.hasId(id)) {
                return call;
            }
        }
        return null;
    }

    void clientDisconnected() {
        List.copyOf(all).forEach(WebSocketCall::clientDisconnected);
    }
}
