package io.synap.client.live;

import java.util.List;
import java.util.concurrent.CompletionStage;

/** A source that is polled for items. Thread-safe. */
@FunctionalInterface
public interface PullSource<T> {
    /** Returns at most this many items as soon as there are any, or none after a timeout. */
    CompletionStage<List<T>> pull(int maxItems);

    /** Cancels a pull whose result is no longer needed. Items that it still returns are passed to {@link #unwanted}. */
    default void abandon(CompletionStage<List<T>> pull) {}

    /** Called with items that arrived after the subscriber cancelled. */
    default void unwanted(List<T> items) {}
}
