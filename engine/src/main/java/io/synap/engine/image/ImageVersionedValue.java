package io.synap.engine.image;

import java.util.ArrayList;
import java.util.List;

/**
 * A multi-version value: each open shard snapshot (an image) sees the value as it was when the image was opened.
 * Confined to its shard's lock.
 *
 * <p>It is used for a value that is written with many copy-on-write units, such as the name of a stream with each of
 * its chunks. Renaming the stream then does not have to copy all chunks. Images are identified by marks, which are
 * increasing serial numbers.
 */
public final class ImageVersionedValue<T> {
    /** A replaced value, with the mark of the last image that was opened before the replacement. */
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

    /**
     * Replaces the value. An old version is retained only if an image that was opened during its lifetime is still
     * open.
     */
    public void set(T newValue, CopyOnWriteUnitRegistry units) {
        List<OldVersion<T>> candidates = new ArrayList<>(oldVersions);
        candidates.add(new OldVersion<>(value, units.lastImage()));
        List<OldVersion<T>> neededVersions = new ArrayList<>();
        long previousMark = 0;
        for (OldVersion<T> version : candidates) {
            if (units.hasOpenImage(previousMark, version.lastImage())) {
                neededVersions.add(version);
            }
            previousMark = version.lastImage();
        }
        oldVersions = List.copyOf(neededVersions);
        value = newValue;
    }

    /** Returns the version that belongs to the image that is currently being written. */
    public T inImage(CopyOnWriteUnitRegistry units) {
        for (OldVersion<T> version : oldVersions) {
            if (units.writingMark() <= version.lastImage()) {
                return version.value();
            }
        }
        return value;
    }
}
