package io.synap.server.data.feed;

import java.util.List;

/** A page of changes and the cursor of the next page. Immutable. */
public record ChangePage(List<ChangeFeedEntry> changes, String cursor) {
    public ChangePage {
        changes = List.copyOf(changes);
    }
}
