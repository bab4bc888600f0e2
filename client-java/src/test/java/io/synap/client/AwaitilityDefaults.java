package io.synap.client;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** Awaitility with a timeout that a slow machine does not reach, and without its delay of 100 ms. Stateless. */
public final class AwaitilityDefaults {
    private AwaitilityDefaults() {}

    public static ConditionFactory await() {
        return Awaitility.await().atMost(Duration.ofMinutes(1)).pollInterval(Duration.ofMillis(5));
    }
}
