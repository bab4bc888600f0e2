package io.synap.server.lifecycle;

import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.replication.DataDirectory;
import io.synap.replication.NodePersistence;
import io.synap.replication.PersistenceOptions;
import io.synap.replication.RecoveryReport;
import io.synap.replication.backup.ClusterBackup;
import io.synap.replication.clock.PersistedClock;
import io.synap.replication.files.FeatureLevelFile;
import io.synap.replication.files.FileStore;
import io.synap.replication.fullsync.FullSyncReceiver;
import io.synap.replication.fullsync.HashSeed;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.OperationLog;
import io.synap.replication.log.ReplicatedLog;
import io.synap.replication.log.WalEndState;
import io.synap.replication.log.WalOptions;
import io.synap.replication.raft.AppliedIndex;
import io.synap.replication.replica.ReplicaRegistry;
import io.synap.replication.replica.ReplicationClocks;
import io.synap.replication.replica.ReplicationStorage;
import io.synap.replication.snapshot.ManifestFile;
import io.synap.replication.snapshot.SnapshotOptions;
import io.synap.replication.tiering.HistoryFileStoreOptions;
import io.synap.replication.undo.UndoOptions;
import io.synap.server.cluster.promotion.PromotionApplier;
import io.synap.server.cluster.replica.ReplicationPersistence;
import io.synap.server.cluster.sharding.ShardGroupScope;
import io.synap.server.config.DirectMemory;
import io.synap.server.config.HistoryConfig;
import io.synap.server.config.PersistenceConfig;
import io.synap.server.config.ReadLocation;
import io.synap.server.config.ReadProof;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.limit.TransactionSizeLimit;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.tiering.SealingThread;
import io.synap.server.core.time.ClockSources;
import io.synap.server.core.time.NodeClock;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.data.collection.OffHeapMemberBuffer;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens and owns a node's data: the {@link StorageEngine}, its persistence if enabled, and the {@link DataNode} that
 * joins them.
 *
 * <p>{@link #open} has these steps:
 *
 * <ol>
 *   <li>Check that the data folder fits the configuration and this release's feature level.
 *   <li>Recover the engine from the snapshot and the operation log.
 *   <li>On a cluster member, put a {@link ReplicatedLog} in front of the local operation log.
 *   <li>Set the initial role. A member starts as REPLICA until it is elected. A replica without a consistent copy
 *       starts as LOADING. A standalone server is PRIMARY, and raises older data to the highest feature level.
 * </ol>
 *
 * <p>A failure of the operation log faults the node. {@link #close} frees native memory, so all threads that read data
 * must have stopped; if that is not certain, use {@link #closeFiles}.
 *
 * <p>One thread creates and closes the storage. Otherwise it is thread-safe.
 */
final class NodeStorage implements ReplicationPersistence, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeStorage.class);

    /** The byte limit for log records that are too large to be stored inline in the log's ring buffer. */
    private static final long EXTERNAL_RECORD_BYTES_MAX = 64L << 20;

    private static final long SYNC_INTERVAL_MILLIS = 1000;
    private static final int SNAPSHOT_IMAGE_ATTEMPTS = 5;

    private final StorageEngine engine;

    /** Null if persistence is disabled, like {@link #storage}, {@link #replicas} and {@link #sealing}. */
    private final @Nullable NodePersistence persistence;

    private final DataNode node;

    /** The access to the log and snapshots that replication needs. */
    private final @Nullable ReplicationStorage storage;

    /**
     * The primary that this node copies, as set by Redis REPLICAOF. Its {@code isPrimary()} means that the node copies
     * no server, which also holds for a Raft follower.
     */
    private volatile ReplicaOfState replicaOf;

    /** The replicated log; null outside a cluster. */
    private final @Nullable ReplicatedLog replicatedLog;

    private final @Nullable ReplicaRegistry replicas;
    private final @Nullable SealingThread sealing;

    private NodeStorage(
            StorageEngine engine,
            @Nullable NodePersistence persistence,
            DataNode node,
            @Nullable ReplicationStorage storage,
            ReplicaOfState replicaOf,
            @Nullable ReplicatedLog replicatedLog,
            @Nullable ReplicaRegistry replicas) {
        this.engine = engine;
        this.persistence = persistence;
        this.node = node;
        this.storage = storage;
        this.replicaOf = replicaOf;
        this.replicatedLog = replicatedLog;
        this.replicas = replicas;
        this.sealing = persistence == null ? null : new SealingThread(node, persistence.historyFiles());
    }

    /** Recovers the content of the data directory, if persistence is enabled. */
    static NodeStorage open(SynapConfig config, ServerPlatform platform) throws IOException {
        FileStore files = platform.files();
        PersistenceConfig persistenceConfig = config.persistence();
        if (persistenceConfig.enabled()) {
            checkStartupPreconditions(config, files);
        }
        SecureRandom random = new SecureRandom();
        String configuredPrimary = config.replication().follow().orElse("");
        ReplicaOfState replicaOf = persistenceConfig.enabled()
                ? PromotionApplier.loadReplicaOfState(files, persistenceConfig.dir(), configuredPrimary)
                : new ReplicaOfState(
                        "", configuredPrimary, /* replacesUnrelatedData= */ false, ShardSequenceVector.ZERO);
        long hashSeed = loadOrCreateHashSeed(config, files, random);
        StorageEngine engine = new StorageEngine(
                new EngineOptions(hashSeed, accessTrackingMode(config.memory().policy()), config.valueLimitBytes()));
        NodePersistence persistence = null;
        ReplicatedLog replicatedLog = null;
        try {
            persistence = persistenceConfig.enabled()
                    ? NodePersistence.open(
                            persistenceConfig.dir(),
                            persistenceOptions(config, replicaOf, files),
                            files,
                            engine,
                            platform.wallClock(),
                            random)
                    : null;
            if (persistence != null) {
                PromotionApplier.applyIfCommitted(persistence, engine, hashSeed);
            }
            if (persistence != null && replicaOf.isPrimary() && bootstrapsWithData(config, files)) {
                forkAfterDataLoss(persistence, ShardSequenceVector.of(engine::sequence));
            }
            replicatedLog = persistence == null ? null : createReplicatedLog(config, replicaOf, persistence, engine);
            DataNode node = createNode(config, engine, persistence, replicatedLog, platform, random);
            if (persistence != null) {
                promoteFormerReplicaAndPersistState(config, persistence, replicaOf, engine);
            }
            initMembership(config, node, replicaOf, random);
            ReplicationRole role = replicatedLog == null ? initialRole(replicaOf, engine) : ReplicationRole.REPLICA;
            setRoleAndFeatureLevel(node, role, persistence);
            if (persistence == null) {
                return new NodeStorage(engine, null, node, null, replicaOf, null, null);
            }
            HashSeed.write(files, persistenceConfig.dir(), hashSeed);
            persistence.log().retentionHolds().setBytesMax(config.replication().logBytesMax());
            ReplicationStorage storage = persistence.replicationStorage(hashSeed);
            ReplicaRegistry replicas = connectReplication(node, persistence, storage, replicatedLog);
            startUndoArchive(config, persistence, node);
            return new NodeStorage(engine, persistence, node, storage, replicaOf, replicatedLog, replicas);
        } catch (IOException | RuntimeException e) {
            closeAfterFailure(e, engine, persistence, replicatedLog);
            throw e;
        }
    }

    private static void startUndoArchive(SynapConfig config, NodePersistence persistence, DataNode node) {
        persistence.undo().setOptions(undoOptions(config, persistence.files()));
        NodeClock time = node.time();
        LongSupplier confirmedMillis =
                () -> node.role() == ReplicationRole.PRIMARY ? time.now() : time.offsetReceivedMillis();
        persistence.undo().start(confirmedMillis, time::clusterTime);
    }

    private static ReplicaRegistry connectReplication(
            DataNode node,
            NodePersistence persistence,
            ReplicationStorage storage,
            @Nullable ReplicatedLog replicatedLog) {
        if (replicatedLog != null) {
            // A snapshot may contain only writes that Raft has committed.
            persistence
                    .snapshots()
                    .setCommitCheck(snapshotSequences -> snapshotSequences.isWithin(replicatedLog.sequences()));
            persistence.historyFiles().pauseForDeletionsOnlyBetweenEntries();
        }
        ReplicaRegistry replicas =
                new ReplicaRegistry(storage, new ReplicationClocks(node.scheduler()::nanoTime, node.time()::now));
        if (replicatedLog == null) {
            // Standalone only: replicas acknowledge positions of the local log, which differ from those of the
            // replicated log.
            node.setReplicas(replicas);
        }
        return replicas;
    }

    /** Closes the persistence before the engine, because the snapshot thread reads the engine's native memory. */
    private static void closeAfterFailure(
            Exception failure,
            StorageEngine engine,
            @Nullable NodePersistence persistence,
            @Nullable ReplicatedLog replicatedLog) {
        try (engine;
                persistence) {
            if (replicatedLog != null) {
                replicatedLog.close();
            }
        } catch (IOException e) {
            failure.addSuppressed(e);
        }
    }

    private static void initMembership(SynapConfig config, DataNode node, ReplicaOfState replicaOf, SecureRandom random)
            throws IOException {
        if (config.cluster().enabled()) {
            ShardGroupScope.refuseDataOfAnotherGroup(node, config.cluster());
            LeaderTracker leadership = new LeaderTracker(config.cluster().node(), random, node.scheduler()::nanoTime);
            leadership.links().setServesReads(config.cluster().reads() == ReadLocation.MEMBER);
            node.setLeaderTracker(leadership);
        } else if (replicaOf.isPrimary()) {
            // A standalone server may run on a restored copy of one shard group's data.
            ShardGroupScope.markStandaloneCopy(node);
        }
    }

    /** Creates the replicated log. Returns null outside a cluster, and during a full sync. */
    private static @Nullable ReplicatedLog createReplicatedLog(
            SynapConfig config, ReplicaOfState replicaOf, NodePersistence persistence, StorageEngine engine) {
        if (!config.cluster().enabled() || !replicaOf.isPrimary()) {
            return null;
        }
        // The last argument is the leader lease for linearizable reads; 0 disables leases.
        return new ReplicatedLog(
                persistence.log(),
                walOptions(config, replicaOf),
                ShardSequenceVector.of(engine::sequence),
                config.cluster().confirm() == ReadProof.LEASE ? ReplicatedLog.LEASE_NANOS_MAX : 0);
    }

    /** Whether the node may bootstrap a cluster from the data of a standalone server or a backup. */
    private static boolean bootstrapsWithData(SynapConfig config, FileStore files) throws IOException {
        return config.cluster().enabled()
                && config.cluster().keepData()
                && !AppliedIndex.isMember(files, config.persistence().dir());
    }

    /**
     * Starts another replication history if the data may lack acknowledged writes, such as after an unclean shutdown or
     * a restore, so that the numbers of those writes are not reused.
     */
    private static void forkAfterDataLoss(NodePersistence persistence, ShardSequenceVector sequences)
            throws IOException {
        RecoveryReport recovery = persistence.recovery();
        Optional<ReplicationHistory.Cause> loss = recovery.history().unfinishedForkAt(sequences);
        boolean mayHaveLostWrites = loss.isPresent() || !(recovery.endState() instanceof WalEndState.Closed);
        if (loss.filter(ReplicationHistory.Cause::isRecovery).isPresent()
                || (mayHaveLostWrites && sequences.total() > 0)) {
            var _ = persistence.fork(loss.orElse(ReplicationHistory.Cause.UNCLEAN_START));
        }
    }

    /**
     * Throws if the data folder does not match the configured role, has a newer data format, or if the log buffers
     * exceed direct memory.
     */
    private static void checkStartupPreconditions(SynapConfig config, FileStore files) throws IOException {
        PersistenceConfig persistenceConfig = config.persistence();
        if (ClusterBackup.exists(files, persistenceConfig.dir())) {
            throw new IOException(persistenceConfig.dir() + " is a cluster backup; install it with './synap restore'");
        }
        Path firstGroup = persistenceConfig.dir().resolve("group-1");
        if (!ManifestFile.exists(files, persistenceConfig.dir()) && ManifestFile.exists(files, firstGroup)) {
            DataDirectory.refuseUnfinished(persistenceConfig.dir(), files);
            throw new IOException(persistenceConfig.dir()
                    + " has a data directory for each shard group; name one of them, as in --data " + firstGroup);
        }
        if (!config.cluster().enabled() && AppliedIndex.isMember(files, persistenceConfig.dir())) {
            throw new IOException(persistenceConfig.dir()
                    + " has the data of a cluster's member; start it with cluster.enabled, or copy the data with"
                    + " './synap backup' and './synap restore' for a standalone server");
        }
        if (!config.cluster().enabled() && config.replication().follow().isEmpty()) {
            ReplicaOfState.ensureNotLost(files, persistenceConfig.dir());
        }
        DirectMemory.of(config).ensureLogFits();
        FeatureLevelFile.ensureAtMost(FeatureLevel.MAX, files, persistenceConfig.dir());
    }

    /**
     * Sets the initial role and the {@link FeatureLevel}. From then on, each higher level is written to its file, and
     * faults the node if this release does not support it.
     */
    private static void setRoleAndFeatureLevel(
            DataNode node, ReplicationRole role, @Nullable NodePersistence persistence) throws IOException {
        int fileLevel =
                persistence == null ? 0 : FeatureLevelFile.readIfPresent(persistence.files(), persistence.directory());
        boolean isEmpty = ShardSequenceVector.of(node.engine()::sequence).total() == 0;
        int recordedLevel = node.featureLevel().recorded();
        int dataLevel = recordedLevel > 0 || isEmpty ? recordedLevel : fileLevel;
        if (persistence != null && role == ReplicationRole.PRIMARY && !isEmpty && dataLevel < FeatureLevel.MAX) {
            LOG.info("the data gets feature level {}; releases with a lower level cannot open it", FeatureLevel.MAX);
            node.becomePrimary(FeatureLevel.MAX);
            // Once the file has the level, no later start would log a lost record again.
            persistence.log().awaitSynced(persistence.log().appended());
        } else {
            node.changeRole(role);
        }
        // A replica also takes the highest level, because its primary may have no record.
        int initialLevel = node.leaderTracker() == null ? Math.max(dataLevel, FeatureLevel.MAX) : dataLevel;
        node.featureLevel().watch(initialLevel, level -> {
            try {
                if (persistence != null && level > fileLevel) {
                    FeatureLevelFile.write(level, persistence.files(), persistence.directory());
                }
                FeatureLevelFile.ensureAtMost(FeatureLevel.MAX, level);
            } catch (IOException e) {
                var _ = node.failStop(e);
            }
        });
        Throwable failure = node.failure();
        if (failure != null) {
            throw new IOException(failure.getMessage(), failure);
        }
    }

    /**
     * Returns the seed of the engine's key hashes: the stored one, or else a random one. The founding members of a
     * cluster derive the same seed.
     */
    private static long loadOrCreateHashSeed(SynapConfig config, FileStore files, RandomGenerator random)
            throws IOException {
        Path dataFolder = config.persistence().dir();
        if (!config.persistence().enabled()) {
            return random.nextLong();
        }
        return HashSeed.of(files, dataFolder, config.cluster().enabled() ? ClusterWiring.sharedRandom(config) : random);
    }

    private static DataNode createNode(
            SynapConfig config,
            StorageEngine engine,
            @Nullable NodePersistence persistence,
            @Nullable ReplicatedLog replicatedLog,
            ServerPlatform platform,
            RandomGenerator random) {
        OperationLog log = persistence == null ? null : persistence.log();
        DataMemoryBudget budget = new DataMemoryBudget(
                engine::usedBytes, config.memoryLimitBytes(), config.memory().policy());
        budget.setMessagingPercentMax(config.memory().messagesPercentMax());
        DataNode node = new DataNode(
                engine,
                replicatedLog == null ? log : replicatedLog,
                budget,
                createClock(
                        platform.clocks(), engine, persistence, config.cluster().enabled()),
                random,
                platform.schedulers().get());
        node.setTransactionLimit(TransactionSizeLimit.of(config.limits().transactionBytesMax(), budget.maxBytes()));
        OffHeapMemberBuffer.raiseLimit(config.limits().transactionBytesMax());
        if (persistence != null) {
            persistence.log().onFailure(node::failStop);
            persistence.historyFiles().setOptions(historyOptions(config, persistence));
            node.history().setReadTimeoutMillis(config.persistence().history().readTimeoutMillis());
            node.history().setDefaultMemoryBytes(config.persistence().history().roomMemoryBytes());
            node.history().setStore(persistence.historyFiles());
        }
        node.notifications().enable(config.pubsub().keyspaceEventFlags());
        return node;
    }

    /**
     * Persists which primary the data folder replicates. A former replica is promoted, and gets its own replication
     * history.
     */
    private static void promoteFormerReplicaAndPersistState(
            SynapConfig config, NodePersistence persistence, ReplicaOfState replicaOf, StorageEngine engine)
            throws IOException {
        FileStore files = persistence.files();
        Path folder = persistence.directory();
        // A replica's copy is consistent once it has applied the sequence numbers in completeAt().
        boolean hasConsistentCopy = replicaOf.completeAt().isWithin(ShardSequenceVector.of(engine::sequence));
        boolean wasReplica = ReplicaOfState.wasReplica(files, folder);
        if (replicaOf.isPrimary() && wasReplica) {
            if (!hasConsistentCopy) {
                throw new IOException(
                        folder + " has an incomplete copy of another server's data. Let it follow that server"
                                + " once more (replication.follow), or choose another folder with --data.");
            }
            LOG.info(
                    "this folder no longer follows a server, and continues in history {}",
                    persistence.promote().id());
        }
        if (wasReplica || !replicaOf.isPrimary()) {
            replicaOf.write(files, folder);
        }
        if (!config.cluster().enabled()) {
            replicaOf.updateMarker(files, folder);
        }
        if (hasConsistentCopy) {
            // The data that the last full sync replaced is no longer needed.
            FullSyncReceiver.deleteReplaced(files, folder);
        }
    }

    /**
     * Returns the role at startup. A replica serves reads only if its data is a consistent point-in-time state;
     * otherwise it waits for a sync.
     */
    private static ReplicationRole initialRole(ReplicaOfState replicaOf, StorageEngine engine) {
        if (replicaOf.isPrimary()) {
            return ReplicationRole.PRIMARY;
        }
        ShardSequenceVector applied = ShardSequenceVector.of(engine::sequence);
        return applied.total() > 0 && replicaOf.completeAt().isWithin(applied)
                ? ReplicationRole.REPLICA
                : ReplicationRole.LOADING;
    }

    /** Creates the node's clock, which continues from the time of the recovered data. */
    private static NodeClock createClock(
            ClockSources clocks, StorageEngine engine, @Nullable NodePersistence persistence, boolean isMember) {
        if (persistence == null) {
            return new NodeClock(clocks, PersistedClock.NONE, 0, isMember, persistedClock -> {});
        }
        FileStore files = persistence.files();
        Path directory = persistence.directory();
        return new NodeClock(clocks, PersistedClock.read(files, directory), engine.time(), isMember, persistedClock -> {
            try {
                persistedClock.write(files, directory);
            } catch (IOException e) {
                LOG.warn(
                        "a change of the wall clock could be mistaken for elapsed time at the next start: {}",
                        e.getMessage());
            }
        });
    }

    /**
     * Returns LFU if the eviction policy needs it, and otherwise LRU. LRU is tracked even without eviction, because
     * OBJECT IDLETIME needs it and it is cheap.
     */
    static LruLfuMode accessTrackingMode(EvictionPolicy policy) {
        return policy.countsFrequency() ? LruLfuMode.LFU : LruLfuMode.LRU;
    }

    /** The log of a member gets its operations from Raft, so it recovers like that of a replica. */
    private static PersistenceOptions persistenceOptions(SynapConfig config, ReplicaOfState replicaOf, FileStore files)
            throws IOException {
        // A backup that nobody has restored must start its own history before a cluster is bootstrapped from it.
        boolean isBackup = ManifestFile.isCopy(files, config.persistence().dir());
        return new PersistenceOptions(
                walOptions(config, replicaOf),
                snapshotOptions(config),
                Runtime.getRuntime().availableProcessors(),
                !replicaOf.isPrimary() || (config.cluster().enabled() && !isBackup),
                HistoryFileStoreOptions.defaults(),
                undoOptions(config, files));
    }

    /**
     * The archive leaves the space that history files and the search index require. The automatic reserve of the former
     * has its minimum until the data folder exists.
     */
    private static UndoOptions undoOptions(SynapConfig config, FileStore files) {
        PersistenceConfig settings = config.persistence();
        return new UndoOptions(
                TimeUnit.SECONDS.toMillis(config.undo().windowSeconds()),
                config.undo().bytesMax().orElse(0),
                Math.max(
                        settings.history().diskReserveBytes(files.totalBytes(settings.dir())),
                        config.logs().indexFreeBytesMin()));
    }

    private static WalOptions walOptions(SynapConfig config, ReplicaOfState replicaOf) {
        PersistenceConfig settings = config.persistence();
        DirectMemory direct = DirectMemory.of(config);
        // A Raft member has already synced each write to the Raft log, so its local log needs only a periodic fsync. A
        // spare, which follows a member without a Raft log, keeps the configured policy.
        boolean wouldSyncTwice =
                config.cluster().enabled() && replicaOf.isPrimary() && settings.fsync() == FsyncPolicy.ALWAYS;
        return new WalOptions(
                wouldSyncTwice ? FsyncPolicy.EVERYSEC : settings.fsync(),
                direct.ringBytes(),
                DirectMemory.INLINE_RECORD_BYTES_MAX,
                direct.appenders(),
                EXTERNAL_RECORD_BYTES_MAX,
                settings.segmentBytes(),
                SYNC_INTERVAL_MILLIS);
    }

    /**
     * Returns the options for the files of old stream events. The data folder must exist, because the size of its disk
     * is read.
     */
    private static HistoryFileStoreOptions historyOptions(SynapConfig config, NodePersistence persistence) {
        HistoryConfig history = config.persistence().history();
        return new HistoryFileStoreOptions(
                history.cacheBytes(config.memoryLimitBytes()),
                history.diskReserveBytes(persistence.files().totalBytes(persistence.directory())));
    }

    private static SnapshotOptions snapshotOptions(SynapConfig config) {
        return new SnapshotOptions(
                config.persistence().snapshot().logBytes(),
                TimeUnit.SECONDS.toMillis(config.persistence().snapshot().intervalSeconds()),
                config.persistence().snapshot().bytesPerSecondMax(),
                SNAPSHOT_IMAGE_ATTEMPTS);
    }

    /** Applies the settings that can change while the server runs. */
    void applySettings(SynapConfig config) {
        EvictionPolicy policy = config.memory().policy();
        if (accessTrackingMode(policy) != accessTrackingMode(node.budget().policy())) {
            engine.setAccessTracking(accessTrackingMode(policy));
        }
        node.notifications().enable(config.pubsub().keyspaceEventFlags());
        node.budget().change(config.memoryLimitBytes(), policy);
        if (persistence != null) {
            persistence.snapshots().setOptions(snapshotOptions(config));
            persistence.undo().setOptions(undoOptions(config, persistence.files()));
            node.history().setReadTimeoutMillis(config.persistence().history().readTimeoutMillis());
            node.history().setDefaultMemoryBytes(config.persistence().history().roomMemoryBytes());
            persistence.historyFiles().setOptions(historyOptions(config, persistence));
            persistence.log().retentionHolds().setBytesMax(config.replication().logBytesMax());
        }
    }

    /** The replicated log; null outside a cluster. */
    @Nullable
    ReplicatedLog replicatedLog() {
        return replicatedLog;
    }

    StorageEngine engine() {
        return engine;
    }

    DataNode node() {
        return node;
    }

    @Override
    public @Nullable NodePersistence persistence() {
        return persistence;
    }

    @Override
    public @Nullable ReplicationStorage storage() {
        return storage;
    }

    @Override
    public @Nullable ReplicaRegistry replicas() {
        return replicas;
    }

    @Override
    public ReplicaOfState replicaOfState() {
        return replicaOf;
    }

    @Override
    public void storeReplicaOfState(ReplicaOfState changed) throws IOException {
        if (persistence != null) {
            changed.write(persistence.files(), persistence.directory());
        }
        replicaOf = changed;
    }

    @Override
    public ShardSequenceVector applied() {
        return ShardSequenceVector.applied(engine);
    }

    /**
     * Writes the end of the log, so that the next start knows that it is complete. The node must not be used
     * afterwards.
     */
    @Override
    public void close() throws IOException {
        try (engine) {
            closeFiles();
        } finally {
            // Freed explicitly: libraries may keep references to this server for some seconds, while the next server in
            // this process needs the memory.
            if (persistence != null) {
                persistence.log().freeMemory();
            }
            if (replicatedLog != null) {
                replicatedLog.freeMemory();
            }
        }
    }

    /** Stops the thread that seals old stream events (moves them to disk), which also writes to the log. */
    void stopSealing() {
        if (sealing != null) {
            sealing.close();
        }
    }

    /**
     * Like {@link #close}, but does not free native memory. A thread that read freed memory would crash the process.
     */
    void closeFiles() throws IOException {
        node.scheduler().close();
        stopSealing();
        node.records().close();
        if (persistence != null) {
            persistence.close();
        }
    }
}
