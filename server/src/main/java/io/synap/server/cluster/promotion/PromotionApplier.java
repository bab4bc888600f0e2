package io.synap.server.cluster.promotion;

import io.synap.engine.EngineOptions;
import io.synap.engine.Shard;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.LruLfuMode;
import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.oplog.ShardMigrationFrames;
import io.synap.protocol.oplog.SystemRecordOperation;
import io.synap.protocol.state.ShardImage;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.replication.NodePersistence;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.FileStore;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.OperationLog;
import io.synap.replication.raft.ClusterMember;
import io.synap.server.cluster.rebalance.RebalanceStore;
import io.synap.server.cluster.replica.DetachedMarker;
import io.synap.server.cluster.sharding.ClusterIdentityRecords;
import io.synap.server.cluster.sharding.ClusterTopology;
import io.synap.server.cluster.sharding.TakeOverEpochs;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the data of a replica into that of a promoted group, at the start after the commit and before anything else
 * uses the data. Confined to one thread; used once.
 *
 * <p>It branches the replication history as any promotion does, and then logs ordinary operations that set the
 * placements and the cluster's identity. Each step is idempotent, so the start after a crash repeats them all.
 */
public final class PromotionApplier {
    private static final Logger LOG = LoggerFactory.getLogger(PromotionApplier.class);
    private static final int CHUNK_BYTES_MAX = 512 << 10;

    /** The role of a promoted server, which replicates no other. */
    private static final ReplicaOfState NO_PRIMARY =
            new ReplicaOfState("", "", /* replacesUnrelatedData= */ false, ShardSequenceVector.ZERO);

    private final NodePersistence persistence;
    private final OperationLog log;
    private final StorageEngine engine;
    private final LoggedShardCopies loggedCopies;
    private final PromotionPlan plan;
    private final int group;
    private final long hashSeed;

    private PromotionApplier(
            NodePersistence persistence, StorageEngine engine, CommittedPromotion promotion, long hashSeed) {
        this.persistence = persistence;
        this.log = persistence.log();
        this.engine = engine;
        this.loggedCopies = new LoggedShardCopies(persistence);
        this.plan = promotion.plan();
        this.group = promotion.group();
        this.hashSeed = hashSeed;
    }

    /** Like {@link ReplicaOfState#load}, but a committed promotion ends the replication before it is applied. */
    public static ReplicaOfState loadReplicaOfState(FileStore files, Path directory, String configuredPrimary)
            throws IOException {
        CommittedPromotion promotion = CommittedPromotion.read(files, directory);
        return promotion == null || promotion.applied()
                ? ReplicaOfState.load(files, directory, configuredPrimary)
                : NO_PRIMARY;
    }

    /** Applies the promotion that the recovered directory has committed to, unless that was done before. */
    public static void applyIfCommitted(NodePersistence persistence, StorageEngine engine, long hashSeed)
            throws IOException {
        FileStore files = persistence.files();
        Path directory = persistence.directory();
        CommittedPromotion promotion = CommittedPromotion.read(files, directory);
        if (promotion == null || promotion.applied()) {
            return;
        }
        PromotionApplier applier = new PromotionApplier(persistence, engine, promotion, hashSeed);
        var _ = applier.loggedCopies.withoutSnapshots(() -> {
            applier.changeData();
            return true;
        });
        NO_PRIMARY.write(files, directory);
        NO_PRIMARY.updateMarker(files, directory);
        DetachedMarker.delete(files, directory);
        new CommittedPromotion(promotion.group(), /* applied= */ true, promotion.plan()).write(files, directory);
        LOG.info(
                "this server is promoted to group {} of the cluster {}, in history {}",
                promotion.group(),
                promotion.plan().clusterId(),
                persistence.history().id());
        promotion.plan().notes().forEach(note -> LOG.warn("{}", note));
    }

    private void changeData() throws IOException {
        // Branch first, because the former cluster has other operations under the sequences that follow.
        var _ = persistence.promote();
        for (ShardCopy copy : plan.shards()) {
            if (copy.group() == group) {
                serve(copy);
            } else {
                release(copy);
            }
        }
        replaceIdentity();
        log.awaitSynced(log.appended());
        if (plan.shardsOf(group).stream()
                .anyMatch(copy -> copy.needsRebuild() || copy.kind() == ShardCopy.Kind.EMPTY)) {
            // The counters of these shards were replaced after the first branch, so they must skip ahead again.
            var _ = persistence.promote();
        }
    }

    private void serve(ShardCopy copy) throws IOException {
        int shard = copy.shard();
        ShardPlacement served = new ShardPlacement(State.SERVED, 0, plan.epoch());
        if (engine.shard(shard).placement().equals(served)) {
            return;
        }
        if (copy.needsRebuild() || copy.kind() == ShardCopy.Kind.EMPTY) {
            // This drops the chunks of an unfinished migration, and those of an interrupted rebuild.
            place(shard, new ShardPlacement(State.ARRIVING, group, copy.epoch()));
        }
        if (copy.needsRebuild()) {
            if (loggedCopies.canLoad(copy)) {
                rebuild(copy);
            } else {
                // Failing here would keep all shards of the cluster from being served.
                LOG.error("shard {} starts empty, because snapshots have replaced its data since the plan", shard);
            }
        }
        place(shard, served);
    }

    /** Drops the local copy of another group's shard, unless a take-over has left it with writes of its own. */
    private void release(ShardCopy servedCopy) throws IOException {
        ShardPlacement local = engine.shard(servedCopy.shard()).placement();
        boolean isKept = local.isSuperseded() || (local.isOwned() && TakeOverEpochs.isAfter(servedCopy.epoch(), local));
        place(
                servedCopy.shard(),
                isKept
                        ? new ShardPlacement(State.SERVED, servedCopy.group(), local.epoch())
                        : new ShardPlacement(State.AWAY, servedCopy.group(), plan.epoch()));
    }

    /** Loads a copy into a scratch engine, and logs its image as a migration does. */
    private void rebuild(ShardCopy copy) throws IOException {
        int shard = copy.shard();
        try (StorageEngine scratch =
                new StorageEngine(new EngineOptions(hashSeed, LruLfuMode.NONE, EngineOptions.VALUE_BYTES_LIMIT))) {
            scratch.useHistoryFileStore(persistence.historyFiles());
            loggedCopies.load(copy, scratch);
            try (ShardImage image = scratch.openImage(shard)) {
                boolean hasMore = true;
                while (hasMore) {
                    hasMore = image.next((items, length) ->
                            logFrame(shard, ShardMigrationFrames.ITEMS, 0, items, Math.toIntExact(length)));
                }
                // An empty frame ends the image.
                logFrame(shard, image.sequence(), image.time(), 0, 0);
                append(shard, new ShardControlOperation.LoadMigrationChunks(image.sequence()));
            }
            // Release the scratch engine's references to history files.
            Shard loaded = scratch.shard(shard);
            loaded.lock();
            try {
                loaded.reset();
            } finally {
                loaded.unlock();
            }
        }
    }

    private void logFrame(int shard, long sequence, long time, long content, int length) throws IOException {
        try (FileIoBuffer header = new FileIoBuffer(ShardMigrationFrames.HEADER_BYTES)) {
            ShardMigrationFrames.putHeader(header.address(), length, sequence, time);
            logChunks(shard, header.address(), ShardMigrationFrames.HEADER_BYTES);
        }
        logChunks(shard, content, length);
    }

    private void logChunks(int shard, long address, int length) throws IOException {
        for (long offset = 0; offset < length; offset += CHUNK_BYTES_MAX) {
            byte[] chunk = RawMemory.toArray(address + offset, (int) Math.min(CHUNK_BYTES_MAX, length - offset));
            append(shard, new ShardControlOperation.MigrationChunk(Bytes.of(chunk)));
        }
    }

    /** Drops the former cluster's records and its rebalance, as a restore does, and stores the promoted topology. */
    private void replaceIdentity() throws IOException {
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            for (Bytes name : recordNames(engine.shard(shard))) {
                String text = new String(name.toArray(), StandardCharsets.UTF_8);
                if (ClusterIdentityRecords.contains(text) || text.equals(RebalanceStore.RECORD)) {
                    append(shard, new SystemRecordOperation.Remove(name, SystemRecordOperation.ANY_VERSION));
                }
            }
        }
        // A cluster that never had a second group stores no topology.
        if (plan.lastGroupNumber() == ShardGroupTopology.FIRST) {
            return;
        }
        NavigableMap<Integer, List<ClusterMember>> members = new TreeMap<>();
        plan.groups().forEach(each -> members.put(each.number(), List.of(each.clusterMember())));
        ClusterTopology topology = new ClusterTopology(plan.clusterId(), group, plan.lastGroupNumber(), members);
        for (Map.Entry<String, Bytes> record :
                ClusterIdentityRecords.of(topology).entrySet()) {
            Bytes name = Bytes.utf8(record.getKey());
            append(
                    HashSlots.shardOf(name.toArray()),
                    new SystemRecordOperation.Put(name, record.getValue(), SystemRecordOperation.ANY_VERSION));
        }
    }

    private static List<Bytes> recordNames(Shard shard) {
        shard.lock();
        try {
            return shard.records().all().stream().map(SystemRecordState::name).toList();
        } finally {
            shard.unlock();
        }
    }

    private void place(int shard, ShardPlacement placement) throws IOException {
        append(shard, new ShardControlOperation.SetPlacement(placement));
    }

    /** Applies and logs an operation at the shard's time. */
    private void append(int shard, Operation operation) throws IOException {
        try (FileIoBuffer buffer = new FileIoBuffer(OperationCodec.encodedLengthMax(operation))) {
            long encoded = buffer.address();
            int length = OperationCodec.encode(operation, encoded);
            long sequence = EncodedOperation.sequenceAfter(engine.sequence(shard), encoded);
            long time = engine.time(shard);
            log.awaitCapacity(length);
            engine.replay(shard, sequence, time, encoded);
            var _ = log.append(shard, sequence, time, encoded, length);
        }
    }
}
