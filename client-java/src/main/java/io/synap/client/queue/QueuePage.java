package io.synap.client.queue;

import java.util.List;
import java.util.Optional;

/**
 * A page of queue names, ordered by name. Immutable.
 *
 * @param cursor where the next page starts; empty for the last page
 */
public record QueuePage(List<String> names, Optional<String> cursor) {
    public QueuePage {
        names = List.copyOf(names);
    }

    /** Returns the names of the server's internal queues on this page. */
    public List<String> internal() {
        return names.stream()
                .filter(name -> name.startsWith("{logs}:") || JobQueueNames.isTagged(name))
                .toList();
    }
}
