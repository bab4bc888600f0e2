package io.synap.engine.tiering;

import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.protocol.tiering.RunId;
import io.synap.protocol.tiering.RunStore;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Counts the references of a shard's rooms and dead letters to runs. Confined to its shard's lock. The store has one reference for all
 * of them, until the last one has ended and the images that were open then are closed.
 */
public final class RunReferences {
    private static final int RELEASED_PER_SLICE = 64;

    private record Count(int contentLength, int references) {}

    private record Unused(RunId run, int contentLength, long lastImage) {}

    private final CopyOnWriteUnitRegistry units;
    private final Map<RunId, Count> counts = new HashMap<>();
    private final ArrayDeque<Unused> unused = new ArrayDeque<>();
    private @Nullable RunStore store;

    public RunReferences(CopyOnWriteUnitRegistry units) {
        this.units = units;
    }

    /** Another store takes over the references. */
    public void use(RunStore next) {
        if (!next.equals(store)) {
            store = next;
            runs().forEach(next::retain);
            unused.forEach(each -> next.retain(each.run(), each.contentLength()));
        }
    }

    public RunStore store() {
        if (store == null) {
            throw new IllegalStateException("sealed events need a data directory");
        }
        return store;
    }

    public void retain(RunId run, int contentLength) {
        Count before = counts.get(run);
        if (before == null) {
            store().retain(run, contentLength);
        }
        counts.put(run, new Count(contentLength, before == null ? 1 : before.references() + 1));
    }

    public void release(RunId run) {
        Count before = counts.remove(run);
        if (before == null) {
            throw new IllegalStateException("nothing refers to the run " + run);
        } else if (before.references() > 1) {
            counts.put(run, new Count(before.contentLength(), before.references() - 1));
        } else if (units.isRead(units.lastImage())) {
            unused.add(new Unused(run, before.contentLength(), units.lastImage()));
        } else {
            store().release(run);
        }
    }

    public boolean isEmpty() {
        return counts.isEmpty();
    }

    public boolean has(RunId run) {
        return counts.containsKey(run);
    }

    /** The runs that the state refers to, with the lengths of their content. */
    public Map<RunId, Integer> runs() {
        Map<RunId, Integer> runs = new HashMap<>();
        counts.forEach((run, count) -> runs.put(run, count.contentLength()));
        return runs;
    }

    /** Releases a few runs that only images referred to; returns true if there may be more. */
    public boolean releaseUnused() {
        for (int i = 0; i < RELEASED_PER_SLICE; i++) {
            Unused first = unused.peek();
            if (first == null || units.isRead(first.lastImage())) {
                return false;
            }
            store().release(unused.remove().run());
        }
        return true;
    }

    /** Releases everything, because the state is removed and open images fail. */
    public void clear() {
        counts.keySet().forEach(run -> store().release(run));
        unused.forEach(each -> store().release(each.run()));
        counts.clear();
        unused.clear();
    }
}
