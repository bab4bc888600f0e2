package io.synap.client.kv;

import java.time.Duration;
import java.util.Optional;

/**
 * A value with its version. Immutable.
 *
 * @param version increases with each change of the key; see {@link SetOptions#ifVersion}
 * @param timeToLive the remaining TTL when the key was read; empty if the key does not expire
 */
public record Versioned<V>(V value, long version, Optional<Duration> timeToLive) {}
