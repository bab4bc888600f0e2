package io.synap.server.cluster.backup;

import io.synap.engine.EngineOptions;
import io.synap.engine.Shard;
import io.synap.engine.StorageEngine;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.LruLfuMode;
import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.oplog.SystemRecordOperation;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.protocol.text.Plural;
import io.synap.replication.backup.BackupMerger;
import io.synap.replication.backup.BackupMerger.Selection;
import io.synap.replication.backup.BackupReport;
import io.synap.replication.backup.ClusterBackup;
import io.synap.replication.backup.RestorePoint;
import io.synap.replication.files.FeatureLevelFile;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.FileStore;
import io.synap.replication.raft.ClusterMember;
import io.synap.server.cluster.rebalance.RebalanceStore;
import io.synap.server.cluster.sharding.ClusterIdentityRecords;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * Restores the shard groups of a {@link ClusterBackup} or of {@link PointInTimeSources} as one shard group of another
 * cluster, or as a standalone server. Confined to one thread.
 *
 * <p>The parts of the source are assigned to the restored groups round-robin. A group gets the shards of all its parts.
 * System records belong to a group, although they are stored in shards, so it gets only those of its first part. The
 * records that identify the original cluster are dropped.
 */
public final class ClusterRestorer {
    /**
     * The group to restore.
     *
     * @param groups the members of the groups 1, 2 and so on; empty if one directory gets all shards
     */
    public record Target(Path directory, int group, List<List<ClusterMember>> groups) {
        private int groupCount() {
            return Math.max(1, groups.size());
        }
    }

    /** Reads the data of a part. It is called only for the parts of the restored group. */
    @FunctionalInterface
    public interface PartReader {
        RestorePoint read() throws IOException;
    }

    /**
     * One shard group of the source.
     *
     * @param shards the shards that it supplies; bit i is shard i
     */
    public record Part(long shards, PartReader reader) {}

    /**
     * The data of a whole cluster.
     *
     * @param id is equal for the commands that restore the groups of one cluster
     * @param folder names the source in messages
     * @param parts in the order of the group numbers
     */
    public record Source(String id, Path folder, List<Part> parts) {
        public static Source of(FileStore files, ClusterBackup backup) {
            List<Part> parts = backup.parts().stream()
                    .map(part -> new Part(part.shards(), () -> RestorePoint.of(files, backup, part)))
                    .toList();
            return new Source(backup.id(), backup.folder(), parts);
        }
    }

    private final FileStore files;
    private final Source source;
    private final Target target;
    private final List<Part> parts = new ArrayList<>();

    /** The restored group that serves each shard. */
    private final int[] owners = new int[HashSlots.SHARDS];

    public ClusterRestorer(FileStore files, Source source, Target target) {
        this.files = files;
        this.source = source;
        this.target = target;
        for (int i = 0; i < source.parts().size(); i++) {
            Part part = source.parts().get(i);
            int group = i % target.groupCount() + 1;
            shardsOf(part).forEach(shard -> owners[shard] = group);
            if (group == target.group()) {
                parts.add(part);
            }
        }
    }

    private static IntStream shardsOf(Part part) {
        return IntStream.range(0, HashSlots.SHARDS).filter(shard -> (part.shards() & 1L << shard) != 0);
    }

    /** Fills the empty directory. It holds the group's data in memory meanwhile, as its server will. */
    public BackupReport restore(Clock clock, RandomGenerator random, boolean allowsIncomplete) throws IOException {
        if (target.groupCount() > source.parts().size()) {
            throw new IOException(
                    "the source has only " + Plural.of(source.parts().size(), "shard group")
                            + "; restore at most as many, and add further ones with './synap cluster add-group'");
        }
        List<Selection> selections = selectShards();
        int level = highestFeatureLevel(selections);
        FeatureLevelFile.ensureAtMost(FeatureLevel.MAX, level);
        Map<String, Bytes> records = selections.getFirst().point().metadata().records();
        try (StorageEngine engine = newEngine(random)) {
            return new BackupMerger(files, source.folder(), target.directory(), engine, clock, random)
                    .merge(selections, allowsIncomplete, () -> adjust(engine, records, level));
        }
    }

    /** Returns an empty engine that accepts all stored data. */
    public static StorageEngine newEngine(RandomGenerator random) {
        return new StorageEngine(
                new EngineOptions(random.nextLong(), LruLfuMode.NONE, EngineOptions.VALUE_BYTES_LIMIT));
    }

    private List<Selection> selectShards() throws IOException {
        List<Selection> selections = new ArrayList<>();
        // The first part also supplies the shards of other restored groups, so that its records there keep their
        // versions.
        long remaining = -1L;
        for (Part part : parts.subList(1, parts.size())) {
            selections.add(new Selection(part.reader().read(), part.shards()));
            remaining &= ~part.shards();
        }
        selections.addFirst(new Selection(parts.getFirst().reader().read(), remaining));
        return selections;
    }

    private int highestFeatureLevel(List<Selection> selections) throws IOException {
        int level = 0;
        for (Selection selection : selections) {
            level = Math.max(
                    level,
                    FeatureLevelFile.readIfPresent(files, selection.point().folder()));
        }
        return level;
    }

    private void adjust(StorageEngine engine, Map<String, Bytes> records, int level) throws IOException {
        records.keySet().removeIf(name -> ClusterIdentityRecords.contains(name) || name.equals(RebalanceStore.RECORD));
        if (target.groupCount() > 1) {
            records.putAll(ClusterIdentityRecords.ofRestoredGroup(source.id(), target.groups(), target.group()));
        }
        if (level > 0) {
            records.put(FeatureLevel.RECORD_NAME, Bytes.utf8(Integer.toString(level)));
            FeatureLevelFile.write(level, files, target.directory());
        }
        replaceRecords(engine, records);
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            place(engine.shard(index));
        }
    }

    private static Map<String, Bytes> recordsOf(StorageEngine engine) {
        Map<String, Bytes> records = new HashMap<>();
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            withLock(engine.shard(index), shard -> {
                for (SystemRecordState record : shard.records().all()) {
                    records.put(new String(record.name().toArray(), StandardCharsets.UTF_8), record.value());
                }
            });
        }
        return records;
    }

    private static void replaceRecords(StorageEngine engine, Map<String, Bytes> wanted) {
        Map<String, Bytes> present = recordsOf(engine);
        Set<String> names = new TreeSet<>(present.keySet());
        names.addAll(wanted.keySet());
        for (String name : names) {
            Bytes key = Bytes.utf8(name);
            Bytes value = wanted.get(name);
            Shard shard = engine.shard(HashSlots.shardOf(key.toArray()));
            if (value == null) {
                apply(shard, new SystemRecordOperation.Remove(key, SystemRecordOperation.ANY_VERSION));
            } else if (!Objects.equals(value, present.get(name))) {
                apply(shard, new SystemRecordOperation.Put(key, value, SystemRecordOperation.ANY_VERSION));
            }
        }
    }

    /** Sets the placement as if group 1 had started with all shards, and had migrated those of the others once. */
    private void place(Shard shard) {
        int owner = owners[shard.index()];
        long epoch = owner == ShardGroupTopology.FIRST ? 0 : 1;
        // This also drops a partial copy, which an unfinished migration or a truncated log has left.
        if (owner != target.group() || !shard.placement().isOwned()) {
            apply(shard, new ShardControlOperation.SetPlacement(new ShardPlacement(State.AWAY, owner, epoch)));
        }
        ShardPlacement served = new ShardPlacement(State.SERVED, 0, epoch);
        if (owner == target.group() && !shard.placement().equals(served)) {
            apply(shard, new ShardControlOperation.SetPlacement(served));
        }
    }

    private static void apply(Shard shard, Operation operation) {
        try (FileIoBuffer buffer = new FileIoBuffer(OperationCodec.encodedLengthMax(operation))) {
            long encoded = buffer.address();
            var _ = OperationCodec.encode(operation, encoded);
            // Unlike apply(), replay() throws if the operation is rejected.
            withLock(
                    shard,
                    _ -> shard.replay(
                            shard.sequence() + 1,
                            shard.time(),
                            encoded,
                            new OperationOutcome(),
                            OperationResultSink.NONE));
        }
    }

    private static void withLock(Shard shard, Consumer<Shard> action) {
        shard.lock();
        try {
            action.accept(shard);
        } finally {
            shard.unlock();
        }
    }
}
