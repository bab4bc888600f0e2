package io.synap.replication.undo;

/**
 * The limits of the undo archive.
 *
 * @param windowMillis how far back a restore must reach; 0 turns the archive off
 * @param bytesMax the limit of its size; 0 derives it from the sizes of the data and of the disk
 * @param diskReserveBytes the disk space that it leaves free, in addition to the space for a snapshot
 */
public record UndoOptions(long windowMillis, long bytesMax, long diskReserveBytes) {
    public static final UndoOptions OFF = new UndoOptions(0, 0, 0);

    public UndoOptions {
        if (windowMillis < 0 || bytesMax < 0 || diskReserveBytes < 0) {
            throw new IllegalArgumentException("limits must not be negative");
        }
    }

    boolean isOff() {
        return windowMillis == 0;
    }
}
