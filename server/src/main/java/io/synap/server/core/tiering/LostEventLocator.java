package io.synap.server.core.tiering;

import io.synap.engine.EngineOptions;
import io.synap.engine.Shard;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.LruLfuMode;
import io.synap.engine.stream.SealedRange;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.text.Plural;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileRange;
import io.synap.protocol.tiering.HistoryFileStore;
import io.synap.replication.doctor.DataDirectoryDoctor;
import io.synap.replication.doctor.IntegrityReport;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.files.FeatureLevelFile;
import io.synap.replication.files.FileStore;
import io.synap.replication.tiering.HistoryFolder;
import io.synap.server.core.node.FeatureLevel;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;

/**
 * Finds the rooms and offsets of missing or damaged history files. A file does not name its room, which can be renamed
 * or copied, so the data is loaded as at a start. Stateless; it blocks, and changes no file.
 */
public final class LostEventLocator {
    private LostEventLocator() {}

    /** Returns a line for each lost file and each room that has events in it. */
    public static List<String> describe(DataDirectoryDoctor doctor, Path directory, IntegrityReport report)
            throws IOException {
        FileStore files = new DiskFileStore();
        FeatureLevelFile.ensureAtMost(FeatureLevel.MAX, files, directory);
        Map<HistoryFileId, Set<HistoryFileId>> origins = new HashMap<>();
        report.lostFiles().forEach(fileId -> origins.put(fileId, new LinkedHashSet<>(List.of(fileId))));
        Set<HistoryFileId> unused = new LinkedHashSet<>(report.lostFiles());
        List<String> lines = new ArrayList<>();
        EngineOptions options =
                new EngineOptions(new SecureRandom().nextLong(), LruLfuMode.NONE, EngineOptions.VALUE_BYTES_LIMIT);
        try (StorageEngine engine = new StorageEngine(options)) {
            engine.useHistoryFileStore(
                    new ResealTracker(origins, Set.copyOf(new HistoryFolder(files, directory).list())));
            doctor.load(directory, report.plan(), engine);
            forEachRange(engine, (room, range) -> {
                for (HistoryFileId origin : origins.getOrDefault(range.fileId(), Set.of())) {
                    unused.remove(origin);
                    lines.add(origin + ": " + describe(room, range));
                }
            });
        }
        unused.forEach(fileId -> lines.add(fileId + ": no room has events in it any more"));
        return lines;
    }

    private static String describe(StreamRoom room, SealedRange range) {
        return "room %s%s, offsets %d to %d, %s"
                .formatted(
                        new String(room.name(), StandardCharsets.UTF_8).replaceAll("\\p{Cc}", "?"),
                        room.database() == 0 ? "" : " in database " + room.database(),
                        range.firstOffset(),
                        range.lastOffset(),
                        Plural.of(range.count(), range.isDeadLetters() ? "dead letter" : "event"));
    }

    private static void forEachRange(StorageEngine engine, BiConsumer<StreamRoom, SealedRange> action) {
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            Shard shard = engine.shard(index);
            shard.lock();
            try {
                for (StreamRoom room : shard.streams().roomIndex().all()) {
                    SealedRange.of(room).forEach(range -> action.accept(room, range));
                }
            } finally {
                shard.unlock();
            }
        }
    }

    /**
     * A store without content, which a replay never reads. It follows the reseals whose copies were not written.
     *
     * @param origins maps each unreadable file to the lost files that have its content
     */
    private record ResealTracker(Map<HistoryFileId, Set<HistoryFileId>> origins, Set<HistoryFileId> present)
            implements HistoryFileStore {
        @Override
        public void addCopyWithErasedRanges(
                HistoryFileId fileId, HistoryFileId source, int length, List<HistoryFileRange> erased) {
            follow(fileId, source);
        }

        @Override
        public void addMerged(HistoryFileId fileId, List<HistoryFileRange> ranges) {
            ranges.forEach(range -> follow(fileId, range.fileId()));
        }

        private void follow(HistoryFileId fileId, HistoryFileId source) {
            if (origins.containsKey(source) && !present.contains(fileId)) {
                origins.computeIfAbsent(fileId, _ -> new LinkedHashSet<>()).addAll(origins.get(source));
            }
        }

        @Override
        public void add(HistoryFileId fileId, int length, LongConsumer content) {}

        @Override
        public void retain(HistoryFileId fileId, int length) {}

        @Override
        public void release(HistoryFileId fileId) {}

        @Override
        public boolean readIfInMemory(HistoryFileId fileId, int position, int length, long target) {
            return false;
        }

        @Override
        public CompletionStage<Pin> loadAndPin(List<HistoryFileRange> ranges) {
            return CompletableFuture.failedStage(new IOException("doctor does not load sealed events"));
        }
    }
}
