package io.synap.alerting.rule;

import io.synap.logs.mining.pattern.StoredPatternReader;
import io.synap.logs.store.LogProjectRooms;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Resolves whether two ids refer to the same log pattern. A pattern's id can change, for example by a merge, and the
 * former id then redirects to the current one. Caches only the requested ids. Confined to one thread at a time, which
 * may block.
 */
final class PatternIdResolver {
    private static final int IDS_MAX = 5000;

    /** The cache expires so that manual pattern merges become visible. */
    private static final long CACHE_TTL_MILLIS = 60_000;

    private final LogProjectRooms rooms;
    private final Map<String, String> currentIds = new HashMap<>();
    private @Nullable UnaryOperator<String> redirects;
    private long clearedMillis;

    PatternIdResolver(LogProjectRooms rooms) {
        this.rooms = rooms;
    }

    boolean areSame(String id, String otherId) {
        if (id.isEmpty() || id.equals(otherId)) {
            return !id.isEmpty();
        }
        resolve(id);
        resolve(otherId);
        return Objects.equals(currentIds.get(id), currentIds.get(otherId));
    }

    private void resolve(String id) {
        if (!currentIds.containsKey(id)) {
            UnaryOperator<String> toCurrentId =
                    redirects == null ? new StoredPatternReader(rooms).currentIdResolver() : redirects;
            if (redirects == null) {
                // The redirects were just reloaded. Refresh the cached ids, so that all are compared in the same
                // version.
                currentIds.replaceAll((formerId, staleId) -> toCurrentId.apply(formerId));
            }
            redirects = toCurrentId;
            currentIds.put(id, toCurrentId.apply(id));
        }
    }

    /** Releases the redirect table and clears a full or expired cache. Called after each record scan. */
    void release(long now) {
        redirects = null;
        if (currentIds.size() > IDS_MAX || now - clearedMillis > CACHE_TTL_MILLIS) {
            currentIds.clear();
            clearedMillis = now;
        }
    }
}
