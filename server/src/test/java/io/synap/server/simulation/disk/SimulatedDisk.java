package io.synap.server.simulation.disk;

import io.synap.replication.files.FileStore;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.server.simulation.runtime.SimulatedProcess;
import java.io.Closeable;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * The disk of one host, which outlives the host's processes. Confined to the simulation.
 *
 * <p>A crash of a process keeps all written data. A power cut keeps the synced data, any subset of the other sectors, and
 * a prefix of the unsynced directory changes. Only an fsync takes time, because the page cache serves reads and writes.
 */
public final class SimulatedDisk {
    private static final Duration HEALTHY_SYNC_MIN = Duration.ofNanos(100_000);
    private static final Duration HEALTHY_SYNC_MAX = Duration.ofMillis(2);

    private final RandomGenerator random;
    private SimulatedFileStore files = new SimulatedFileStore().journalingNames();
    private Duration syncMin = HEALTHY_SYNC_MIN;
    private Duration syncMax = HEALTHY_SYNC_MAX;
    private final List<Consumer<Path>> renameListeners = new ArrayList<>();
    private boolean full;
    private boolean fullSinceOpen;

    public SimulatedDisk(RandomGenerator random) {
        this.random = random;
    }

    /** Returns the file system as this process sees it. Every operation on it fails once the process has crashed. */
    public FileStore open(SimulatedProcess process) {
        SimulatedFileStore mounted = files;
        fullSinceOpen = full;
        process.onCrash(() -> {
            if (process.lostPower()) {
                mounted.restorePower(new Random(random.nextLong()));
            } else {
                mounted.killProcess();
            }
        });
        return new ProcessFileStore(
                mounted,
                process,
                this::nextSyncNanos,
                file -> renameListeners.forEach(listener -> listener.accept(file)));
    }

    /** Passes the target of each rename to the listener as soon as it is durable, until the result is closed. */
    public Closeable onDurableRename(Consumer<Path> listener) {
        renameListeners.add(listener);
        return () -> renameListeners.remove(listener);
    }

    /** Draws the latency of one fsync. */
    public long nextSyncNanos() {
        return random.nextLong(syncMin.toNanos(), syncMax.toNanos() + 1);
    }

    /** Sets the latency range of the fsyncs that start from now on. */
    public void setLatency(Duration min, Duration max) {
        syncMin = min;
        syncMax = max;
    }

    public void resetLatency() {
        setLatency(HEALTHY_SYNC_MIN, HEALTHY_SYNC_MAX);
    }

    public boolean isFull() {
        return full;
    }

    /** Whether the disk has been full at any time since the last {@link #open}. */
    public boolean wasFullSinceOpen() {
        return fullSinceOpen;
    }

    /** A full disk accepts writes only into preallocated space, and into the space of files that are deleted later. */
    public void setFull(boolean full) {
        this.full = full;
        fullSinceOpen |= full;
        files.fillUpAfter(full ? 0 : Long.MAX_VALUE);
    }

    /** Takes the files of another disk, which becomes empty. Neither host may have a running process. */
    public void moveFrom(SimulatedDisk other) {
        files = other.files;
        other.wipe();
    }

    /** Replaces the disk with an empty one. The host must have no running process. */
    public void wipe() {
        files = new SimulatedFileStore().journalingNames();
        full = false;
    }
}
