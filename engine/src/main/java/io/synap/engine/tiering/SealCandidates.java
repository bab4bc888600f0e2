package io.synap.engine.tiering;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The rooms of a shard that may need a <em>seal</em> (moving old events to a history file) or a <em>reseal</em>
 * (rewriting such a file to erase removed events). Confined to its shard's lock, except the flags. It is not part of
 * the replicated state. Rooms are added when they change; those that no longer qualify are dropped when the candidates
 * are listed.
 */
public final class SealCandidates<R> {
    private final Predicate<R> isSealable;
    private final Predicate<R> isAboveLimit;
    private final Set<R> sealable = new LinkedHashSet<>();
    private final Set<R> resealable = new LinkedHashSet<>();

    private Runnable onDue = () -> {};
    private Runnable onSealableChange = () -> {};
    private volatile boolean isDue;
    private volatile boolean hasSealable;
    private volatile boolean hasResealable;

    public SealCandidates(Predicate<R> isSealable, Predicate<R> isAboveLimit) {
        this.isSealable = isSealable;
        this.isAboveLimit = isAboveLimit;
    }

    /** Sets the listener that is called when {@link #isDue} becomes true. */
    public void onDue(Runnable listener) {
        onDue = listener;
    }

    /** Sets the listener that is called at once, and when {@link #hasSealable} has changed. */
    public void onSealableChange(Runnable listener) {
        onSealableChange = listener;
        listener.run();
    }

    private void updateSealable() {
        if (hasSealable == sealable.isEmpty()) {
            hasSealable = !sealable.isEmpty();
            onSealableChange.run();
        }
    }

    /** Whether a sealable room may be above its limit. */
    public boolean isDue() {
        return isDue;
    }

    public boolean hasSealable() {
        return hasSealable;
    }

    public boolean hasResealable() {
        return hasResealable;
    }

    /** Re-evaluates a room after an append or a change of its settings. */
    public void onRoomChanged(R room) {
        if (!isSealable.test(room)) {
            return;
        }
        if (sealable.add(room)) {
            updateSealable();
        }
        if (!isDue && isAboveLimit.test(room)) {
            isDue = true;
            onDue.run();
        }
    }

    /** Records that a history file of the room or of its dead letters contains removed events. */
    public void markResealable(R room) {
        resealable.add(room);
        hasResealable = true;
    }

    public List<R> sealable() {
        sealable.removeIf(isSealable.negate());
        updateSealable();
        isDue = sealable.stream().anyMatch(isAboveLimit);
        return List.copyOf(sealable);
    }

    public List<R> resealable(Predicate<R> test) {
        resealable.removeIf(test.negate());
        hasResealable = !resealable.isEmpty();
        return List.copyOf(resealable);
    }

    public void remove(R room) {
        sealable.remove(room);
        resealable.remove(room);
    }

    public void clear() {
        sealable.clear();
        resealable.clear();
        isDue = false;
        updateSealable();
        hasResealable = false;
    }
}
