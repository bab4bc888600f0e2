package io.synap.engine.stream;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The rooms of a shard that may have something to seal or reseal. Confined to its shard's lock, except the flags. It is not a part of the
 * state. Rooms are added when they change, and removed when they are listed.
 */
final class SealCandidates {
    private final Set<StreamRoom> sealable = new LinkedHashSet<>();
    private final Set<StreamRoom> resealable = new LinkedHashSet<>();

    Runnable onDue = () -> {};
    volatile boolean isDue;
    volatile boolean hasSealable;
    volatile boolean hasResealable;

    /** A room has more events or other settings. */
    void changed(StreamRoom room) {
        if (!RoomSealExecutor.isSealable(room)) {
            return;
        }
        if (sealable.add(room)) {
            hasSealable = true;
        }
        if (!isDue && isDue(room)) {
            isDue = true;
            onDue.run();
        }
    }

    private static boolean isDue(StreamRoom room) {
        return room.unsealedBytes() > room.config.memoryBytes();
    }

    /** A run of a room or of its dead letters contains removed events. */
    void removedFrom(StreamRoom room) {
        resealable.add(room);
        hasResealable = true;
    }

    List<StreamRoom> sealable() {
        sealable.removeIf(room -> !RoomSealExecutor.isSealable(room));
        hasSealable = !sealable.isEmpty();
        isDue = sealable.stream().anyMatch(SealCandidates::isDue);
        return List.copyOf(sealable);
    }

    List<StreamRoom> resealable(Predicate<StreamRoom> test) {
        resealable.removeIf(test.negate());
        hasResealable = !resealable.isEmpty();
        return List.copyOf(resealable);
    }

    void remove(StreamRoom room) {
        sealable.remove(room);
        resealable.remove(room);
    }

    void clear() {
        sealable.clear();
        resealable.clear();
        isDue = false;
        hasSealable = false;
        hasResealable = false;
    }
}
