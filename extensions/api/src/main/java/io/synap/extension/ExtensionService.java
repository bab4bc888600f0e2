package io.synap.extension;

/** The lifecycle of an extension's background work in one server. Thread-safe. */
public interface ExtensionService {

    /** Starts the background work, when the node accepts writes. Idempotent. */
    void start();

    /** Stops the background work, when the node no longer accepts writes. Commands that read still work. Idempotent. */
    void stop();

    /** Warms caches on a follower, which can become the leader. */
    default void standBy() {}

    /** Called after the last {@link #stop}. */
    default void close() {}
}
