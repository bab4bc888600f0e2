package io.synap.client.queue;

import java.util.List;
import java.util.Optional;

/**
 * A page of queue names, ordered by name. Immutable.
 *
 * @param cursor where the next page starts; empty for the last page
 * @param internal those of the names whose queues the server has created
 */
public record QueuePage(List<String> names, Optional<String> cursor, List<String> internal) {
    public QueuePage {
        names = List.copyOf(names);
        internal = List.copyOf(internal);
    }

    public QueuePage(List<String> names, Optional<String> cursor) {
        this(names, cursor, List.of());
    }
}
