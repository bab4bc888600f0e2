package io.synap.server.lifecycle;

import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.replication.NodePersistence;
import io.synap.replication.PersistenceOptions;
import io.synap.replication.RecoveryReport;
import io.synap.replication.clock.PersistedClock;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.fullsync.FullSyncReceiver;
import io.synap.replication.fullsync.HashSeed;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.OperationLog;
import io.synap.replication.log.ReplicatedLog;
import io.synap.replication.log.WalEndState;
import io.synap.replication.log.WalOptions;
import io.synap.replication.raft.AppliedIndex;
import io.synap.replication.raft.FeatureLevelFile;
import io.synap.replication.replica.ReplicaRegistry;
import io.synap.replication.replica.ReplicationClocks;
import io.synap.replication.replica.ReplicationStorage;
import io.synap.replication.snapshot.SnapshotOptions;
import io.synap.replication.tiering.RunStoreOptions;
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
import java.time.Clock;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The data and its persistence: the engine and, if enabled, log and snapshots. Created and closed by one thread;
 * otherwise thread-safe.
 */
final class NodeStorage implements ReplicationPersistence, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeStorage.class);
    private static final long EXTERNAL_RECORD_BYTES_MAX = 64L << 20;
    private static final long SYNC_INTERVAL_MILLIS = 1000;
    private static final int IMAGE_ATTEMPTS = 5;

    private final StorageEngine engine;
    private final @Nullable NodePersistence persistence;
    private final DataNode node;
    private final @Nullable ReplicationStorage source;
    private volatile ReplicaOfState following;

    /** The replicated log; null outside a cluster. */
    private final @Nullable ReplicatedLog replicatedLog;

    private final @Nullable ReplicaRegistry replicas;
    private final @Nullable SealingThread sealing;

    private NodeStorage(
            StorageEngine engine,
            @Nullable NodePersistence persistence,
            DataNode node,
            @Nullable ReplicationStorage source,
            ReplicaOfState following,
            @Nullable ReplicatedLog replicatedLog,
            @Nullable ReplicaRegistry replicas) {
        this.engine = engine;
        this.persistence = persistence;
        this.node = node;
        this.source = source;
        this.following = following;
        this.replicatedLog = replicatedLog;
        this.replicas = replicas;
        this.sealing = persistence == null ? null : new SealingThread(node, persistence.runs());
    }

    /** Recovers the content of the data directory, if persistence is enabled. */
    static NodeStorage open(SynapConfig config, Clock clock) throws IOException {
        PersistenceConfig kept = config.persistence();
        if (kept.enabled()) {
            ensureUsable(config);
        }
        SecureRandom random = new SecureRandom();
        String primary = config.replication().follow().orElse("");
        ReplicaOfState following = kept.enabled()
                ? ReplicaOfState.at(new DiskFileStore(), kept.dir(), primary)
                : new ReplicaOfState("", primary, false, ShardSequenceVector.ZERO);
        long hashSeed = hashSeed(config, random);
        StorageEngine engine = new StorageEngine(
                new EngineOptions(hashSeed, tracking(config.memory().policy()), config.valueLimitBytes()));
        try {
            NodePersistence persistence = kept.enabled()
                    ? NodePersistence.open(
                            kept.dir(), options(config, following), new DiskFileStore(), engine, clock, random)
                    : null;
            if (persistence != null && following.isPrimary() && bootstrapsAfterDataLoss(config, persistence)) {
                var _ = persistence.promote();
            }
            ReplicatedLog replicatedLog =
                    persistence == null ? null : replicatedLog(config, following, persistence, engine);
            DataNode node = node(config, engine, persistence, replicatedLog, clock, random);
            if (persistence != null) {
                settle(config, persistence, following, engine);
            }
            if (config.cluster().enabled()) {
                LeaderTracker leadership = new LeaderTracker(config.cluster().node(), random);
                leadership.links().servesReads(config.cluster().reads() == ReadLocation.MEMBER);
                node.joinCluster(leadership);
            } else if (following.isPrimary()) {
                ShardGroupScope.markStandaloneCopy(node);
            }
            node.become(replicatedLog == null ? role(following, engine) : ReplicationRole.REPLICA);
            followLevel(node, persistence);
            if (persistence == null) {
                return new NodeStorage(engine, null, node, null, following, null, null);
            }
            HashSeed.write(new DiskFileStore(), kept.dir(), hashSeed);
            persistence.log().holds().limit(config.replication().logBytesMax());
            ReplicationStorage source = persistence.source(hashSeed);
            if (replicatedLog != null) {
                persistence.snapshots().setCommitCheck(shown -> shown.isWithin(replicatedLog.sequences()));
            }
            ReplicaRegistry replicas =
                    new ReplicaRegistry(source, new ReplicationClocks(System::nanoTime, node.time()::now));
            if (replicatedLog == null) {
                // The positions of a cluster's log are not those of the own one, which replicas confirm.
                node.setReplicas(replicas);
            }
            return new NodeStorage(engine, persistence, node, source, following, replicatedLog, replicas);
        } catch (IOException | RuntimeException failed) {
            engine.close();
            throw failed;
        }
    }

    /** Null outside a cluster, and during a full sync. */
    private static @Nullable ReplicatedLog replicatedLog(
            SynapConfig config, ReplicaOfState following, NodePersistence persistence, StorageEngine engine) {
        if (!config.cluster().enabled() || !following.isPrimary()) {
            return null;
        }
        return new ReplicatedLog(
                persistence.log(),
                options(config, following).log(),
                ShardSequenceVector.of(engine::sequence),
                config.cluster().confirm() == ReadProof.LEASE ? ReplicatedLog.LEASE_NANOS_MAX : 0);
    }

    /** A member skips no numbers at its start. One that bootstraps a cluster must, if its data can lack acknowledged writes. */
    private static boolean bootstrapsAfterDataLoss(SynapConfig config, NodePersistence persistence) {
        RecoveryReport found = persistence.recovery();
        return config.cluster().enabled()
                && config.cluster().keepData()
                && !AppliedIndex.isMember(persistence.directory())
                && found.sequences().total() > 0
                && (found.history().beginsAfterLossAt(found.sequences())
                        || !(found.ending() instanceof WalEndState.Closed));
    }

    private static void ensureUsable(SynapConfig config) throws IOException {
        PersistenceConfig kept = config.persistence();
        if (!config.cluster().enabled() && AppliedIndex.isMember(kept.dir())) {
            throw new IOException(kept.dir()
                    + " has the data of a cluster's member; start it with cluster.enabled, or copy the data with"
                    + " './synap backup' and './synap restore' for a server of its own");
        }
        if (!config.cluster().enabled() && config.replication().follow().isEmpty()) {
            ReplicaOfState.ensureNotLost(new DiskFileStore(), kept.dir());
        }
        DirectMemory.of(config).ensureLogFits();
        FeatureLevelFile.ensureAtMost(FeatureLevel.MAX, new DiskFileStore(), kept.dir());
    }

    private static void followLevel(DataNode node, @Nullable NodePersistence persistence) throws IOException {
        node.featureLevel().watch(level -> {
            try {
                if (persistence != null) {
                    FeatureLevelFile.write(level, new DiskFileStore(), persistence.directory());
                }
                FeatureLevelFile.ensureAtMost(FeatureLevel.MAX, level);
            } catch (IOException refused) {
                var _ = node.fault(refused);
            }
        });
        Throwable refused = node.failure();
        if (refused != null) {
            if (persistence != null) {
                persistence.close();
            }
            throw new IOException(refused.getMessage(), refused);
        }
        node.featureLevel().raiseAtFirstUse();
    }

    private static long hashSeed(SynapConfig config, RandomGenerator random) throws IOException {
        Path data = config.persistence().dir();
        if (!config.persistence().enabled()) {
            return random.nextLong();
        }
        return HashSeed.of(
                new DiskFileStore(), data, config.cluster().enabled() ? ClusterWiring.random(config) : random);
    }

    private static DataNode node(
            SynapConfig config,
            StorageEngine engine,
            @Nullable NodePersistence persistence,
            @Nullable ReplicatedLog replicatedLog,
            Clock clock,
            RandomGenerator random) {
        OperationLog log = persistence == null ? null : persistence.log();
        DataMemoryBudget budget = new DataMemoryBudget(
                engine::usedBytes, config.memoryLimitBytes(), config.memory().policy());
        budget.boundFamilies(config.memory().messagesPercentMax());
        boolean gated = replicatedLog != null || config.persistence().fsync() == FsyncPolicy.ALWAYS;
        DataNode node = new DataNode(
                engine,
                replicatedLog == null ? log : replicatedLog,
                gated,
                budget,
                time(
                        ClockSources.ofMachine(clock),
                        engine,
                        persistence,
                        config.cluster().enabled()),
                random);
        node.limit(TransactionSizeLimit.of(config.limits().transactionBytesMax(), budget.maxBytes()));
        OffHeapMemberBuffer.allow(config.limits().transactionBytesMax());
        if (persistence != null) {
            persistence.log().onFailure(node::fault);
            persistence.runs().change(historyOptions(config));
            node.history().readTimeout(config.persistence().history().readTimeoutMillis());
            node.history().use(persistence.runs());
        }
        node.notifications().enable(config.pubsub().notices());
        return node;
    }

    /** Stores whom the folder follows. One that no longer follows a server gets a history of its own. */
    private static void settle(
            SynapConfig config, NodePersistence persistence, ReplicaOfState following, StorageEngine engine)
            throws IOException {
        DiskFileStore files = new DiskFileStore();
        Path folder = persistence.directory();
        boolean complete = following.completeAt().isWithin(ShardSequenceVector.of(engine::sequence));
        boolean followed = ReplicaOfState.hasFollowed(files, folder);
        if (following.isPrimary() && followed) {
            if (!complete) {
                persistence.close();
                throw new IOException(
                        folder + " has an incomplete copy of another server's data. Let it follow that server"
                                + " once more (replication.follow), or choose another folder with --data.");
            }
            LOG.info(
                    "this folder no longer follows a server, and continues in history {}",
                    persistence.promote().id());
        }
        if (followed || !following.isPrimary()) {
            following.write(files, folder);
        }
        if (!config.cluster().enabled()) {
            following.updateMarker(files, folder);
        }
        if (complete) {
            FullSyncReceiver.deleteReplaced(files, folder);
        }
    }

    /** A replica shows its data only if it is the state of a moment; without any, it waits for a copy. */
    private static ReplicationRole role(ReplicaOfState following, StorageEngine engine) {
        if (following.isPrimary()) {
            return ReplicationRole.PRIMARY;
        }
        ShardSequenceVector present = ShardSequenceVector.of(engine::sequence);
        return present.total() > 0 && following.completeAt().isWithin(present)
                ? ReplicationRole.REPLICA
                : ReplicationRole.LOADING;
    }

    /** The time continues where that of the recovered data ended. */
    private static NodeClock time(
            ClockSources clocks, StorageEngine engine, @Nullable NodePersistence persistence, boolean isMember) {
        if (persistence == null) {
            return new NodeClock(clocks, PersistedClock.NONE, 0, isMember, kept -> {});
        }
        DiskFileStore files = new DiskFileStore();
        Path directory = persistence.directory();
        return new NodeClock(clocks, PersistedClock.read(files, directory), engine.time(), isMember, kept -> {
            try {
                kept.write(files, directory);
            } catch (IOException failed) {
                LOG.warn(
                        "a change of the wall clock could be mistaken for elapsed time at the next start: {}",
                        failed.getMessage());
            }
        });
    }

    /** LRU unless the policy needs LFU, because OBJECT IDLETIME needs it too and it costs very little. */
    static LruLfuMode tracking(EvictionPolicy policy) {
        return policy.countsFrequency() ? LruLfuMode.LFU : LruLfuMode.LRU;
    }

    private static PersistenceOptions options(SynapConfig config, ReplicaOfState following) {
        PersistenceConfig settings = config.persistence();
        DirectMemory direct = DirectMemory.of(config);
        // A voter's writes are durable in the Raft log before they reach this one. A spare has no Raft log.
        boolean syncsTwice =
                config.cluster().enabled() && following.isPrimary() && settings.fsync() == FsyncPolicy.ALWAYS;
        WalOptions log = new WalOptions(
                syncsTwice ? FsyncPolicy.EVERYSEC : settings.fsync(),
                direct.ringBytes(),
                DirectMemory.INLINE_RECORD_BYTES_MAX,
                direct.appenders(),
                EXTERNAL_RECORD_BYTES_MAX,
                settings.segmentBytes(),
                SYNC_INTERVAL_MILLIS);
        return new PersistenceOptions(
                log,
                snapshotOptions(config),
                Runtime.getRuntime().availableProcessors(),
                !following.isPrimary() || config.cluster().enabled());
    }

    /** The data folder must exist. */
    private static RunStoreOptions historyOptions(SynapConfig config) {
        HistoryConfig history = config.persistence().history();
        return new RunStoreOptions(
                history.cacheBytes(config.memoryLimitBytes()),
                history.diskReserveBytes(config.persistence().dir().toFile().getTotalSpace()));
    }

    private static SnapshotOptions snapshotOptions(SynapConfig config) {
        return new SnapshotOptions(
                config.persistence().snapshot().logBytes(),
                TimeUnit.SECONDS.toMillis(config.persistence().snapshot().intervalSeconds()),
                config.persistence().snapshot().bytesPerSecondMax(),
                IMAGE_ATTEMPTS);
    }

    /** Applies the settings that can change while the server runs. */
    void change(SynapConfig config) {
        EvictionPolicy policy = config.memory().policy();
        if (tracking(policy) != tracking(node.budget().policy())) {
            engine.trackAccess(tracking(policy));
        }
        node.notifications().enable(config.pubsub().notices());
        node.budget().change(config.memoryLimitBytes(), policy);
        if (persistence != null) {
            persistence.snapshots().change(snapshotOptions(config));
            node.history().readTimeout(config.persistence().history().readTimeoutMillis());
            persistence.runs().change(historyOptions(config));
            persistence.log().holds().limit(config.replication().logBytesMax());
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
    public @Nullable ReplicationStorage source() {
        return source;
    }

    @Override
    public @Nullable ReplicaRegistry replicas() {
        return replicas;
    }

    @Override
    public ReplicaOfState following() {
        return following;
    }

    @Override
    public void change(ReplicaOfState changed) throws IOException {
        if (persistence != null) {
            changed.write(new DiskFileStore(), persistence.directory());
        }
        following = changed;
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
            // Libraries can refer to this server for some seconds, while the next one in this process needs the memory.
            if (persistence != null) {
                persistence.log().freeMemory();
            }
            if (replicatedLog != null) {
                replicatedLog.freeMemory();
            }
        }
    }

    /** Stops sealing, which writes to the log. */
    void stopSealing() {
        if (sealing != null) {
            sealing.close();
        }
    }

    /** As {@link #close}, but keeps the memory. A thread that still read it after it was freed would end the process. */
    void closeFiles() throws IOException {
        stopSealing();
        node.records().close();
        if (persistence != null) {
            persistence.close();
        }
    }
}
