package io.synap.engine.image;

import java.util.ArrayList;
import java.util.List;

/**
 * A value that many units write to their items, such as the name of a room. It can change without saving these units, because
 * each open image sees the value that it had when the image was opened. Confined to its shard's lock.
 */
public final class ImageVersionedValue<T> {
    private record Former<T>(T value, long lastImage) {}

    private T value;
    /** Oldest first. */
    private List<Former<T>> formers = List.of();

    public ImageVersionedValue(T value) {
        this.value = value;
    }

    public T get() {
        return value;
    }

    public void set(T next, CopyOnWriteUnitRegistry units) {
        List<Former<T>> needed = new ArrayList<>(formers);
        needed.add(new Former<>(value, units.lastImage()));
        List<Former<T>> kept = new ArrayList<>();
        long before = 0;
        for (Former<T> former : needed) {
            if (units.isRead(before, former.lastImage())) {
                kept.add(former);
            }
            before = former.lastImage();
        }
        formers = List.copyOf(kept);
        value = next;
    }

    /** The value for the image to which a unit is being written. */
    public T inImage(CopyOnWriteUnitRegistry units) {
        for (Former<T> former : formers) {
            if (units.writing() <= former.lastImage()) {
                return former.value();
            }
        }
        return value;
    }
}
