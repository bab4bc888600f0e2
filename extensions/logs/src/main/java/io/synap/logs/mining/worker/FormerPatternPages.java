package io.synap.logs.mining.worker;

import io.synap.client.room.RoomEvent;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.mining.pattern.FormerPattern;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Stores the patterns from before re-mining with the checkpoints, so that a restarted consumer still recognizes first
 * occurrences. Confined to the thread of its {@link ProjectLogConsumer}.
 */
final class FormerPatternPages {
    static final String EVENT_TYPE = "former-patterns";

    private static final int PAGE_BYTES = 256 << 10;

    private final Set<String> keys = new HashSet<>();

    /** Returns the patterns of a stored page. */
    List<FormerPattern> restore(RoomEvent<byte[]> page) {
        keys.add(page.key().orElseThrow());
        return List.of(SnakeCaseJson.read(page.value(), FormerPattern[].class));
    }

    /** Replaces all pages. Each page needs its own commit, and the last one is only staged. */
    void store(List<FormerPattern> patterns, MiningCheckpointStore store, Runnable commit) {
        removeAll(store);
        int to = 0;
        do {
            int from = to;
            if (from > 0) {
                commit.run();
            }
            for (int bytes = 0; to < patterns.size() && bytes < PAGE_BYTES; to++) {
                bytes += SnakeCaseJson.write(patterns.get(to)).length;
            }
            String key = EVENT_TYPE + "/" + keys.size();
            keys.add(key);
            store.put(EVENT_TYPE, key, SnakeCaseJson.write(patterns.subList(from, to)));
        } while (to < patterns.size());
    }

    void removeAll(MiningCheckpointStore store) {
        keys.forEach(store::remove);
        keys.clear();
    }

    int count() {
        return keys.size();
    }
}
