package io.synap.alerting.rule;

import io.synap.logs.mining.pattern.StoredPatternReader;
import io.synap.logs.store.LogProjectRooms;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Resolves which ids of a project refer to the same pattern. It keeps only the ids that were asked for. Confined to one
 * thread at a time, which may wait.
 */
final class PatternIdResolver {
    private static final int IDS_MAX = 5000;

    /** After this time it learns of the merges of users. */
    private static final long AGE_MILLIS_MAX = 60_000;

    private final LogProjectRooms rooms;
    private final Map<String, String> present = new HashMap<>();
    private @Nullable UnaryOperator<String> known;
    private long clearedMillis;

    PatternIdResolver(LogProjectRooms rooms) {
        this.rooms = rooms;
    }

    boolean areSame(String one, String other) {
        if (one.isEmpty() || one.equals(other)) {
            return !one.isEmpty();
        }
        learn(one);
        learn(other);
        return Objects.equals(present.get(one), present.get(other));
    }

    private void learn(String id) {
        if (!present.containsKey(id)) {
            UnaryOperator<String> all = known == null ? new StoredPatternReader(rooms).presentIds() : known;
            if (known == null) {
                present.replaceAll((former, before) -> all.apply(former));
            }
            known = all;
            present.put(id, all.apply(id));
        }
    }

    /** Called after each reading of records. */
    void release(long now) {
        known = null;
        if (present.size() > IDS_MAX || now - clearedMillis > AGE_MILLIS_MAX) {
            present.clear();
            clearedMillis = now;
        }
    }
}
