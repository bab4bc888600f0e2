package io.synap.server.data.feed;

import java.util.List;

/** A page of changes and the cursor of the next page. Immutable. */
public record ChangeFeedPage(List<ChangeFeedEntry> changes, String cursor) {
    public ChangeFeedPage {
        changes = List.copyOf(changes);
    }
}
