package io.synap.server.transport.websocket;

import io.synap.server.control.account.ConnectionCommandDescriptors;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The calls of one WebSocket that have started and get their reply later. Confined to its event loop. */
final class DeferredCalls {
    /** The number of long polls that are exempt from {@code websocket.commands_max}. Clients rely on this number. */
    static final int UNCOUNTED_WAITS_MAX = 1024;

    /** An upper bound for the heap size of a typical long poll or acknowledgement. */
    private static final int UNCOUNTED_HEAP_BYTES_MAX = 2048;

    private final Set<WebSocketCall> calls = new LinkedHashSet<>();
    private final Set<WebSocketCall> awaitingData = new HashSet<>();

    void add(WebSocketCall call) {
        calls.add(call);
    }

    void addAwaitingData(WebSocketCall call) {
        calls.add(call);
        awaitingData.add(call);
    }

    /** Removes a call, and returns true if no deferred call is left. */
    boolean remove(WebSocketCall call) {
        calls.remove(call);
        awaitingData.remove(call);
        return calls.isEmpty();
    }

    int uncountedWaits() {
        return Math.min(awaitingData.size(), UNCOUNTED_WAITS_MAX);
    }

    /**
     * Returns the heap bytes to charge for a small message that arrives while these calls are pending. Such messages
     * are charged because many can accumulate. If only long polls are pending, a typical message is free, so that a
     * consumer can acknowledge even if the request memory is exhausted.
     */
    long countedBytes(long heapBytes) {
        return calls.size() == awaitingData.size() && heapBytes <= UNCOUNTED_HEAP_BYTES_MAX ? 0 : heapBytes;
    }

    /** Whether a call waits for data on this node. The node that executes a forwarded call checks its permissions. */
    boolean hasLocalWait() {
        return awaitingData.stream().anyMatch(WebSocketCall::waitsLocally);
    }

    boolean hasOtherThanLogin() {
        return calls.stream().anyMatch(deferred -> !ConnectionCommandDescriptors.isLogin(deferred.commandName()));
    }

    boolean hasOnlyAccountChanges() {
        return !calls.isEmpty() && calls.stream().allMatch(WebSocketCall::changesAccounts);
    }

    /**
     * Finds a blocking request with this ID whose request number is below {@code beforeNumber}; null if there is none.
     */
    @Nullable
    WebSocketCommandCall findWaiting(String id, long beforeNumber) {
        for (WebSocketCall deferred : calls) {
            if (deferred instanceof WebSocketCommandCall call
                    && call.requestNumber() < beforeNumber
                    && call.mayWait()
                    && call.hasId(id)) {
                return call;
            }
        }
        return null;
    }

    void clientDisconnected() {
        List.copyOf(calls).forEach(WebSocketCall::clientDisconnected);
    }

    void reauthorize() {
        List.copyOf(calls).forEach(WebSocketCall::reauthorize);
    }
}
