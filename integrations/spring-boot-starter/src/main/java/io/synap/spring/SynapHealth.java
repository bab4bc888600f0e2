package io.synap.spring;

import io.synap.client.SynapClient;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** The result of a health check, independent of the health classes of Boot 3 and Boot 4. Immutable. */
record SynapHealth(String status, Map<String, ?> details) {
    private static final Duration DEADLINE = Duration.ofSeconds(2);

    /** Blocks for one round trip. The command needs no grant. */
    static SynapHealth check(SynapClient client, SynapListeners listeners) {
        try {
            Caller.await(client.within(DEADLINE).command("info", Arguments.none()));
        } catch (SynapClientException e) {
            return new SynapHealth("DOWN", Map.of("error", e.code() + ": " + e.detail()));
        }
        List<String> failed = listeners.failed();
        return failed.isEmpty()
                ? new SynapHealth("UP", Map.of())
                : new SynapHealth("DOWN", Map.of("failedListeners", failed));
    }
}
