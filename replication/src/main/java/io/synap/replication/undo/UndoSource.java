package io.synap.replication.undo;

import io.synap.replication.files.FileStore;
import io.synap.replication.log.WalSegmentTimes;
import io.synap.replication.snapshot.StorageManifest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The moments that a data directory or a backup can restore, and the files for them. Thread-safe. It takes no lock and
 * changes nothing, so a server may run in the directory. If the server deletes a file, reading it throws {@link
 * java.nio.file.NoSuchFileException}; a source that is opened again then has other bases.
 *
 * <p>The log and the snapshots carry the state's time. The wall time is that of the clock that clients see.
 */
public final class UndoSource {
    private final FileStore view;
    private final Path directory;
    private final UndoChain chain;
    private final ClockOffsets offsets;

    private UndoSource(FileStore view, Path directory, UndoChain chain, ClockOffsets offsets) {
        this.view = view;
        this.directory = directory;
        this.chain = chain;
        this.offsets = offsets;
    }

    /** Reads the manifest, and the headers of the snapshots and segments. */
    public static UndoSource open(FileStore files, Path directory) throws IOException {
        return new UndoSource(
                new MergedFileView(files, directory),
                directory,
                UndoChain.read(files, directory),
                ClockOffsets.read(files, directory));
    }

    public StorageManifest manifest() {
        return chain.manifest();
    }

    /** A store in which archived snapshots, segments and history files can be read under their live paths. */
    public FileStore files() {
        return view;
    }

    /** The states from which a restore can start, oldest first. Only a damaged directory has none. */
    public List<UndoBase> bases() {
        return chain.bases();
    }

    /** Returns the newest base that has no operation after this time; empty if the time is before the window. */
    public Optional<UndoBase> baseAt(long stateMillis) {
        return bases().reversed().stream()
                .filter(base -> base.stateMillis() <= stateMillis)
                .findFirst();
    }

    /** The segments to replay on a base, ascending. The last one may be unused, or still being written. */
    public List<Long> segmentsFrom(UndoBase base) {
        return chain.segments().stream()
                .filter(number -> number >= base.firstSegment())
                .toList();
    }

    /** The earliest restorable time; empty if there is no base. */
    public OptionalLong earliestWallMillis() {
        return chain.earliestStateMillis().stream().map(offsets::wallMillisAt).findFirst();
    }

    /** Reads the time of the last record in the log. The state of an idle server is also valid for later times. */
    public long lastRecordWallMillis() throws IOException {
        for (long number : chain.segments().reversed()) {
            OptionalLong latest = WalSegmentTimes.readLatestWallMillis(view, directory, number, offsets::wallMillisAt);
            if (latest.isPresent()) {
                return latest.getAsLong();
            }
        }
        throw new IOException("the log in " + directory + " has no record");
    }

    /**
     * Converts a wall time. If a step of the clock has repeated it, the result is its first restorable occurrence. If a
     * step has skipped it, the result is the moment before that step.
     */
    public long stateMillisAt(long wallMillis) {
        return offsets.stateMillisAt(wallMillis, chain.earliestStateMillis().orElse(0));
    }

    public long wallMillisAt(long stateMillis) {
        return offsets.wallMillisAt(stateMillis);
    }
}
