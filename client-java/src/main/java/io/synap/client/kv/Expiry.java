package io.synap.client.kv;

import java.time.Duration;
import java.time.Instant;

/** The expiry state of a key. */
public sealed interface Expiry {
    /** The key does not exist. */
    record NoKey() implements Expiry {}

    /** The key has no TTL. */
    record Never() implements Expiry {}

    /**
     * The key expires at this time.
     *
     * @param left the time that was left when the server answered
     */
    record At(Instant deadline, Duration left) implements Expiry {}
}
