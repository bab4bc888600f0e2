package io.synap.replication.undo;

import io.synap.protocol.HashSlots;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalFiles;
import io.synap.replication.log.WalSegmentTimes;
import io.synap.replication.segment.LiveWalSegment;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.replication.snapshot.ManifestFile;
import io.synap.replication.snapshot.SnapshotFiles;
import io.synap.replication.snapshot.SnapshotInfo;
import io.synap.replication.snapshot.SnapshotReader;
import io.synap.replication.snapshot.StorageManifest;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * The live and archived files of a data directory that lead up to its present state without a gap. Files that a repair,
 * a power cut or damage has cut off are not part of it. Immutable.
 *
 * @param segments ascending
 * @param bases oldest first
 */
record UndoChain(StorageManifest manifest, List<Long> segments, List<UndoBase> bases) {
    /** Reads the headers of the files. A server may move and delete them meanwhile. */
    static UndoChain read(FileStore files, Path directory) throws IOException {
        StorageManifest manifest = ManifestFile.read(files, directory);
        FileStore view = new MergedFileView(files, directory);
        List<Long> live = WalSegmentNames.list(files, directory);
        NavigableMap<Long, WalSegmentTimes.Start> starts = new TreeMap<>();
        for (long number : live) {
            WalSegmentTimes.readStart(view, directory, number).ifPresent(start -> starts.put(number, start));
        }
        List<Long> segments = new ArrayList<>(live);
        while (!segments.isEmpty() && !starts.isEmpty()) {
            long previous = segments.getFirst() - 1;
            ShardSequenceVector end = starts.firstEntry().getValue().sequences();
            Optional<WalSegmentTimes.Start> start = WalSegmentTimes.readStart(view, directory, previous)
                    .filter(found -> found.sequences().isWithin(end));
            if (start.isEmpty()) {
                break;
            }
            segments.addFirst(previous);
            starts.put(previous, start.get());
        }
        return new UndoChain(manifest, List.copyOf(segments), readBases(view, directory, manifest, starts));
    }

    private static List<UndoBase> readBases(
            FileStore view, Path directory, StorageManifest manifest, NavigableMap<Long, WalSegmentTimes.Start> starts)
            throws IOException {
        List<UndoBase> bases = new ArrayList<>();
        var first = starts.firstEntry();
        if (first != null && first.getValue().sequences().equals(ShardSequenceVector.ZERO)) {
            bases.add(new UndoBase(Optional.empty(), first.getValue().millis(), first.getKey()));
        }
        List<LiveWalSegment> segments = starts.entrySet().stream()
                .map(entry ->
                        new LiveWalSegment(entry.getKey(), entry.getValue().sequences()))
                .toList();
        for (String name : SnapshotFiles.list(view, directory).reversed()) {
            readBase(view, directory.resolve(name), manifest, segments).ifPresent(bases::add);
        }
        return List.copyOf(bases);
    }

    private static Optional<UndoBase> readBase(
            FileStore view, Path path, StorageManifest manifest, List<LiveWalSegment> segments) throws IOException {
        try (SnapshotReader reader = new SnapshotReader(view, path)) {
            SnapshotInfo info = reader.info();
            long firstSegment = WalFiles.firstNeeded(segments, info.sequences());
            if (firstSegment < 0 || !(manifest.snapshots().contains(info) || precedes(info, manifest))) {
                return Optional.empty();
            }
            // Shards without any operation have no time.
            long stateMillis = info.sequences().total() == 0
                    ? info.takenMillis()
                    : IntStream.range(0, HashSlots.SHARDS)
                            .mapToLong(reader::time)
                            .max()
                            .orElseThrow();
            return Optional.of(new UndoBase(Optional.of(info), stateMillis, firstSegment));
        } catch (CorruptDataException | NoSuchFileException _) {
            return Optional.empty();
        }
    }

    /** Whether a snapshot is older than those in the manifest. A newer one may never have been valid. */
    private static boolean precedes(SnapshotInfo info, StorageManifest manifest) {
        return info.number() < oldestLiveNumber(manifest)
                && info.sequences().isWithin(manifest.snapshots().getLast().sequences());
    }

    /** The number of the older snapshot in the manifest; 0 if there is none. */
    static long oldestLiveNumber(StorageManifest manifest) {
        return manifest.snapshots().isEmpty()
                ? 0
                : manifest.snapshots().getLast().number();
    }

    OptionalLong earliestStateMillis() {
        return bases.stream().mapToLong(UndoBase::stateMillis).min();
    }
}
