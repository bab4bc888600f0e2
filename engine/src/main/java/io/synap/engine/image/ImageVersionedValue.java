package io.synap.engine.image;

import java.util.ArrayList;
import java.util.List;

/**
 * A value that many units write to their items, such as the name of a room. It can change without saving these units, because
 * each open image sees the value that it had when the image was opened. Confined to its shard's lock.
 */
public final class ImageVersionedValue<T> {
    private record OldVersion<T>(T value, long lastImage) {}

    private T value;
    /** The earlier values that open images may still need, oldest first. */
    private List<OldVersion<T>> oldVersions = List.of();

    public ImageVersionedValue(T value) {
        this.value = value;
    }

    public T get() {
        return value;
    }

    public void set(T newValue, CopyOnWriteUnitRegistry units) {
        List<OldVersion<T>> candidates = new ArrayList<>(oldVersions);
        candidates.add(new OldVersion<>(value, units.lastImage()));
        List<OldVersion<T>> kept = new ArrayList<>();
        long previousMark = 0;
        for (OldVersion<T> version : candidates) {
            if (units.hasOpenImage(previousMark, version.lastImage())) {
                kept.add(version);
            }
            previousMark = version.lastImage();
        }
        oldVersions = List.copyOf(kept);
        value = newValue;
    }

    /** The value for the image to which a unit is being written. */
    public T inImage(CopyOnWriteUnitRegistry units) {
        for (OldVersion<T> version : oldVersions) {
            if (units.writingMark() <= version.lastImage()) {
                return version.value();
            }
        }
        return value;
    }
}
