package io.synap.replication.files;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A file system in memory that can simulate a power cut. Thread-safe, with a single lock.
 *
 * <p>It distinguishes durable data from other data: the sectors of a file, which have 512 bytes, are durable after the
 * file was synced, and names after their directory was synced. After a power cut, any part of the data that was not
 * durable remains.
 */
public final class SimulatedFileStore implements FileStore {
    boolean failsWritesAsFull;
    private volatile Runnable beforeSync = () -> {};

    /** A change of a name in a directory: it now refers to a file, or it was removed. The changes of one rename have the same operation number. */
    private record NameChange(Path name, SimulatedFile.Content content, boolean present, long operation) {}

    private Map<Path, SimulatedFile.Content> names = new TreeMap<>();
    private Map<Path, SimulatedFile.Content> durableNames = new TreeMap<>();
    private List<NameChange> unsyncedNames = new ArrayList<>();
    private Set<Path> locks = new HashSet<>();
    private long operationCount;
    private int epoch;
    private boolean powered = true;

    // Faults.
    private long freeBytes = Long.MAX_VALUE;
    private long totalBytes;
    private Predicate<Path> failingSyncs = path -> false;
    private Predicate<Path> fullFiles = path -> false;
    private Predicate<Path> lastingFiles = path -> false;
    private long writesUntilCut = Long.MAX_VALUE;
    private boolean syncsSeparately;
    private boolean journalsNames;
    private volatile long syncLatencyNanos;

    @Override
    public synchronized FileHandle create(Path file) throws IOException {
        check();
        if (names.containsKey(file)) {
            throw new FileAlreadyExistsException(file.toString());
        }
        SimulatedFile.Content content = new SimulatedFile.Content();
        rename(file, content, true);
        return new SimulatedFile(this, file, content, epoch, true);
    }

    private void rename(Path name, SimulatedFile.Content content, boolean present) {
        if (present) {
            names.put(name, content);
        } else {
            names.remove(name);
        }
        unsyncedNames.add(new NameChange(name, content, present, operationCount));
    }

    @Override
    public synchronized FileHandle open(Path file) throws IOException {
        return new SimulatedFile(this, file, find(file), epoch, true);
    }

    @Override
    public synchronized FileHandle openForReading(Path file) throws IOException {
        return new SimulatedFile(this, file, find(file), epoch, false);
    }

    private SimulatedFile.Content find(Path file) throws IOException {
        check();
        SimulatedFile.Content content = names.get(file);
        if (content == null) {
            throw new NoSuchFileException(file.toString());
        }
        return content;
    }

    @Override
    public synchronized boolean exists(Path file) throws IOException {
        check();
        return names.containsKey(file) || names.keySet().stream().anyMatch(name -> name.startsWith(file));
    }

    @Override
    public synchronized List<String> list(Path directory) throws IOException {
        check();
        return names.keySet().stream()
                .filter(name -> directory.equals(name.getParent()))
                .map(name -> name.getFileName().toString())
                .sorted()
                .toList();
    }

    @Override
    public void createDirectories(Path directory) {}

    @Override
    public synchronized void rename(Path from, Path to) throws IOException {
        countWrite();
        // A directory is renamed with all files in it.
        List<Path> moved =
                names.keySet().stream().filter(name -> name.startsWith(from)).toList();
        if (moved.isEmpty()) {
            throw new NoSuchFileException(from.toString());
        }
        for (Path name : moved) {
            SimulatedFile.Content content = find(name);
            rename(to.resolve(from.relativize(name)), content, true);
            rename(name, content, false);
        }
    }

    @Override
    public synchronized boolean link(Path existing, Path name) throws IOException {
        countWrite();
        rename(name, find(existing), true);
        return true;
    }

    @Override
    public synchronized void delete(Path file) throws IOException {
        countWrite();
        SimulatedFile.Content content = find(file);
        if (lastingFiles.test(file)) {
            throw new AccessDeniedException(file.toString());
        }
        rename(file, content, false);
        if (freeBytes < Long.MAX_VALUE / 2) {
            freeBytes += content.size();
        }
    }

    @Override
    public synchronized void syncDirectory(Path directory) throws IOException {
        countWrite();
        if (failingSyncs.test(directory)) {
            throw new IOException("simulated fsync failure of " + directory);
        }
        Predicate<NameChange> synced =
                change -> !syncsSeparately || directory.equals(change.name().getParent());
        unsyncedNames.stream().filter(synced).forEach(change -> apply(change, durableNames));
        unsyncedNames.removeIf(synced);
    }

    private static void apply(NameChange change, Map<Path, SimulatedFile.Content> target) {
        if (change.present()) {
            target.put(change.name(), change.content());
        } else {
            target.remove(change.name());
        }
    }

    @Override
    public synchronized long freeBytes(Path directory) {
        return freeBytes;
    }

    @Override
    public Object identity(Path directory) {
        return directory;
    }

    @Override
    public synchronized Closeable lock(Path file) throws IOException {
        check();
        if (!locks.add(file)) {
            throw new FileLockedException(file + " is locked");
        }
        int lockEpoch = epoch;
        return () -> {
            synchronized (this) {
                if (lockEpoch == epoch) {
                    locks.remove(file);
                }
            }
        };
    }

    // --- Faults ---

    /** From now on, the sync of a directory makes only its own names durable. */
    public synchronized SimulatedFileStore syncingDirectoriesSeparately() {
        syncsSeparately = true;
        return this;
    }

    /** From now on, a power cut keeps a prefix of the unsynced name changes and splits no rename, as ext4 does. */
    public synchronized SimulatedFileStore journalingNames() {
        journalsNames = true;
        return this;
    }

    @Override
    public synchronized long totalBytes(Path directory) {
        return totalBytes;
    }

    /** Sets the reported size of the disk, which does not limit writes. */
    public synchronized void setTotalBytes(long bytes) {
        totalBytes = bytes;
    }

    /** After this many more bytes, the disk is full. */
    public synchronized void fillUpAfter(long bytes) {
        freeBytes = bytes;
    }

    /** For these files the disk is full. */
    public synchronized void fillUpFor(Predicate<Path> files) {
        fullFiles = files;
    }

    /** Lets every write find the disk full, even in allocated space, as on a copy-on-write file system. */
    public synchronized void failWritesAsFull(boolean fails) {
        failsWritesAsFull = fails;
    }

    /** Runs the action before each sync of a file. Writes continue while it blocks. */
    public void beforeEachSync(Runnable action) {
        beforeSync = action;
    }

    public synchronized void failDeletions(Predicate<Path> files) {
        lastingFiles = files;
    }

    public synchronized void failSyncs(Predicate<Path> files) {
        failingSyncs = files;
    }

    /** From now on, the sync of a file takes this long in real time, and its data is durable only at the end. */
    public void delaySyncs(Duration latency) {
        syncLatencyNanos = latency.toNanos();
    }

    /** Cuts the power at the n-th write, sync, rename or deletion from now on. */
    public synchronized void cutPowerAfter(long operations) {
        writesUntilCut = operations;
    }

    public synchronized boolean hasPower() {
        return powered;
    }

    /** After this, all operations fail until the power returns. */
    public synchronized void cutPower() {
        powered = false;
    }

    /** The power returns. All durable data exists, and any part of the rest. */
    public synchronized void restorePower(Random random) {
        powered = true;
        writesUntilCut = Long.MAX_VALUE;
        epoch++;
        locks = new HashSet<>();
        int journaled = journalsNames ? random.nextInt(unsyncedNames.size() + 1) : 0;
        long lastJournaled =
                journaled == 0 ? -1 : unsyncedNames.get(journaled - 1).operation();
        for (NameChange change : unsyncedNames) {
            // Without a journal, the two parts of a rename may be separated, which is a stricter test.
            if (journalsNames ? change.operation() <= lastJournaled : random.nextInt(2) == 0) {
                apply(change, durableNames);
            }
        }
        unsyncedNames = new ArrayList<>();
        Map<SimulatedFile.Content, SimulatedFile.Content> survivors = new HashMap<>();
        Map<Path, SimulatedFile.Content> after = new TreeMap<>();
        durableNames.forEach(
                (name, content) -> after.put(name, survivors.computeIfAbsent(content, c -> c.afterCut(random))));
        durableNames = after;
        names = new TreeMap<>(after);
    }

    /** The process ends but the system continues to run, so written data is not lost. */
    public synchronized void killProcess() {
        epoch++;
        locks = new HashSet<>();
    }

    // --- Used by the files ---

    void check() throws IOException {
        if (!powered) {
            throw new IOException("the power is off");
        }
    }

    void checkAlive(int fileEpoch) throws IOException {
        check();
        if (fileEpoch != epoch) {
            throw new IOException("the process that opened this file is gone");
        }
    }

    void countWrite() throws IOException {
        check();
        operationCount++;
        if (--writesUntilCut < 0) {
            powered = false;
            check();
        }
    }

    /** How many of the bytes can be written. */
    long spend(Path file, long bytes) {
        if (fullFiles.test(file)) {
            return bytes / 2;
        }
        long spent = Math.min(bytes, freeBytes);
        freeBytes -= spent;
        return spent;
    }

    void spendSyncLatency() {
        beforeSync.run();
        // The log's writer is unparked by appends, which must not shorten the wait.
        long end = System.nanoTime() + syncLatencyNanos;
        for (long left = syncLatencyNanos; left > 0; left = end - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }

    boolean failsSync(Path file) {
        return failingSyncs.test(file);
    }

    /** Changes one bit of a file, durably. */
    public synchronized void flip(Path file, long bit) {
        Objects.requireNonNull(names.get(file)).flip(bit);
    }

    /**
     * Changes a random bit of a segment or a snapshot.
     *
     * @param sizes up to where some of these files may be changed
     * @return what changes it back; null if nothing was changed
     */
    public synchronized @Nullable Runnable flipAny(Path directory, Map<Path, Long> sizes, Random random)
            throws IOException {
        List<Path> stored = list(directory).stream()
                .filter(file -> file.endsWith(".segment") || file.endsWith(".snapshot"))
                .map(directory::resolve)
                .filter(file -> sizes.getOrDefault(file, 1L) > 0)
                .toList();
        if (stored.isEmpty()) {
            return null;
        }
        Path file = stored.get(random.nextInt(stored.size()));
        long bit = random.nextLong(8 * sizes.getOrDefault(file, (long) content(file).length));
        var changed = Objects.requireNonNull(names.get(file));
        changed.flip(bit);
        return () -> changed.flip(bit);
    }

    public synchronized byte[] content(Path file) {
        return Objects.requireNonNull(names.get(file)).toArray();
    }

    /** Copies only the durable data to another file system, which is the worst result of a power cut. */
    public synchronized SimulatedFileStore copySynced() {
        SimulatedFileStore copy = new SimulatedFileStore();
        durableNames.forEach((name, content) -> copy.names.put(name, content.copySynced()));
        copy.durableNames = new TreeMap<>(copy.names);
        return copy;
    }

    /** Shortens the zeros at the end of each file of a {@link #copySynced copy}, so that a reader need not check all reserved space. */
    public synchronized void trimZeros(long keptBytes) {
        names.values().forEach(content -> content.trimZeros(keptBytes));
    }

    /** Copies the current state to another file system. */
    public synchronized SimulatedFileStore copy() {
        SimulatedFileStore copy = new SimulatedFileStore();
        names.forEach((name, content) -> copy.names.put(name, content.copy()));
        copy.durableNames = new TreeMap<>(copy.names);
        return copy;
    }
}
