package io.synap.server.lifecycle;

import io.synap.engine.Engine;
import io.synap.engine.EngineOptions;
import io.synap.engine.kv.AccessTracking;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.protocol.Slots;
import io.synap.replication.Persistence;
import io.synap.replication.PersistenceOptions;
import io.synap.replication.RecoveryReport;
import io.synap.replication.clock.KeptTime;
import io.synap.replication.consensus.NeededLevel;
import io.synap.replication.consensus.Place;
import io.synap.replication.copy.Following;
import io.synap.replication.copy.HashSeed;
import io.synap.replication.copy.IncomingCopy;
import io.synap.replication.files.DiskFiles;
import io.synap.replication.history.SequenceVector;
import io.synap.replication.log.AgreedLog;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.LogEnding;
import io.synap.replication.log.LogOptions;
import io.synap.replication.log.OperationLog;
import io.synap.replication.shipping.Replicas;
import io.synap.replication.shipping.Source;
import io.synap.replication.shipping.Timing;
import io.synap.replication.snapshot.SnapshotOptions;
import io.synap.server.collection.Members;
import io.synap.server.config.DirectMemory;
import io.synap.server.config.PersistenceConfig;
import io.synap.server.config.ReadProof;
import io.synap.server.config.SynapConfig;
import io.synap.server.limit.TransactionLimit;
import io.synap.server.node.FeatureLevel;
import io.synap.server.node.Leadership;
import io.synap.server.node.MemoryBudget;
import io.synap.server.node.Node;
import io.synap.server.node.Role;
import io.synap.server.replica.Stored;
import io.synap.server.time.Clocks;
import io.synap.server.time.NodeTime;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The data and its persistence: the engine and, if enabled, log and snapshots. Created and closed by one thread;
 * otherwise thread-safe.
 */
final class Storage implements Stored, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Storage.class);
    private static final long EXTERNAL_RECORD_BYTES_MAX = 64L << 20;
    private static final long SYNC_INTERVAL_MILLIS = 1000;
    private static final int IMAGE_ATTEMPTS = 5;

    private final Engine engine;
    private final @Nullable Persistence persistence;
    private final Node node;
    private final @Nullable Source source;
    private volatile Following following;

    /** The replicated log; null outside a cluster. */
    private final @Nullable AgreedLog agreed;

    private final @Nullable Replicas replicas;

    private Storage(
            Engine engine,
            @Nullable Persistence persistence,
            Node node,
            @Nullable Source source,
            Following following,
            @Nullable AgreedLog agreed,
            @Nullable Replicas replicas) {
        this.engine = engine;
        this.persistence = persistence;
        this.node = node;
        this.source = source;
        this.following = following;
        this.agreed = agreed;
        this.replicas = replicas;
    }

    /** Recovers the content of the data directory, if persistence is enabled. */
    static Storage open(SynapConfig config, Clock clock) throws IOException {
        PersistenceConfig kept = config.persistence();
        if (kept.enabled()) {
            ensureUsable(config);
        }
        SecureRandom random = new SecureRandom();
        String primary = config.replication().follow().orElse("");
        Following following = kept.enabled()
                ? Following.at(new DiskFiles(), kept.dir(), primary)
                : new Following("", primary, false, SequenceVector.ZERO);
        long hashSeed = hashSeed(config, random);
        Engine engine = new Engine(new EngineOptions(
                hashSeed,
                tracking(config.memory().policy()),
                Math.toIntExact(config.limits().valueBytesMax())));
        try {
            Persistence persistence = kept.enabled()
                    ? Persistence.open(kept.dir(), options(config, following), new DiskFiles(), engine, clock, random)
                    : null;
            if (persistence != null && following.isPrimary() && foundsClusterAfterLoss(config, persistence)) {
                var _ = persistence.promote();
            }
            AgreedLog agreed = persistence != null && config.cluster().enabled() && following.isPrimary()
                    ? new AgreedLog(
                            persistence.log(),
                            options(config, following).log(),
                            sequences(engine),
                            config.cluster().confirm() == ReadProof.LEASE ? AgreedLog.LEASE_NANOS_MAX : 0)
                    : null;
            Node node = node(config, engine, persistence, agreed, clock, random);
            if (persistence != null) {
                settle(persistence, following, engine);
            }
            if (config.cluster().enabled()) {
                node.joins(new Leadership(config.cluster().node(), random));
            }
            node.become(agreed == null ? role(following, engine) : Role.REPLICA);
            followLevel(node, persistence);
            if (persistence == null) {
                return new Storage(engine, null, node, null, following, null, null);
            }
            HashSeed.keep(new DiskFiles(), kept.dir(), hashSeed);
            persistence.log().holds().limit(config.replication().logBytesMax());
            Source source = persistence.source(hashSeed);
            if (agreed != null) {
                persistence.snapshots().showOnly(shown -> shown.isWithin(agreed.sequences()));
            }
            Replicas replicas = new Replicas(source, new Timing(System::nanoTime, node.time()::now));
            if (agreed == null) {
                // The positions of a cluster's log are not those of the own one, which replicas confirm.
                node.copiedTo(replicas);
            }
            return new Storage(engine, persistence, node, source, following, agreed, replicas);
        } catch (IOException | RuntimeException failed) {
            engine.close();
            throw failed;
        }
    }

    /** A member skips no numbers at its start. One that bootstraps a cluster must, if its data can lack acknowledged writes. */
    private static boolean foundsClusterAfterLoss(SynapConfig config, Persistence persistence) {
        RecoveryReport found = persistence.recovery();
        return config.cluster().enabled()
                && config.cluster().keepData()
                && !Place.isMember(persistence.directory())
                && found.sequences().total() > 0
                && (found.history().beginsAfterLossAt(found.sequences())
                        || !(found.ending() instanceof LogEnding.Closed));
    }

    private static void ensureUsable(SynapConfig config) throws IOException {
        PersistenceConfig kept = config.persistence();
        if (!config.cluster().enabled() && Place.isMember(kept.dir())) {
            throw new IOException(kept.dir()
                    + " has the data of a cluster's member; start it with cluster.enabled, or copy the data with"
                    + " './synap backup' and './synap restore' for a server of its own");
        }
        DirectMemory.of(config).ensureLogFits();
        NeededLevel.ensureAtMost(FeatureLevel.MAX, new DiskFiles(), kept.dir());
    }

    private static void followLevel(Node node, @Nullable Persistence persistence) throws IOException {
        node.featureLevel().watch(level -> {
            try {
                if (persistence != null) {
                    NeededLevel.keep(level, new DiskFiles(), persistence.directory());
                }
                NeededLevel.ensureAtMost(FeatureLevel.MAX, level);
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
        return HashSeed.of(new DiskFiles(), data, config.cluster().enabled() ? ClusterWiring.random(config) : random);
    }

    private static Node node(
            SynapConfig config,
            Engine engine,
            @Nullable Persistence persistence,
            @Nullable AgreedLog agreed,
            Clock clock,
            RandomGenerator random) {
        OperationLog log = persistence == null ? null : persistence.log();
        MemoryBudget budget = new MemoryBudget(
                engine::usedBytes, config.memoryLimitBytes(), config.memory().policy());
        budget.boundFamilies(config.memory().messagesPercentMax());
        boolean gated = agreed != null || config.persistence().fsync() == FsyncPolicy.ALWAYS;
        Node node = new Node(
                engine,
                agreed == null ? log : agreed,
                gated,
                budget,
                time(
                        Clocks.ofMachine(clock),
                        engine,
                        persistence,
                        config.cluster().enabled()),
                random);
        node.limit(TransactionLimit.of(config.limits().transactionBytesMax(), budget.maxBytes()));
        Members.allow(config.limits().transactionBytesMax());
        if (log != null) {
            log.onFailure(node::fault);
        }
        node.notices().enable(config.pubsub().notices());
        return node;
    }

    /** Stores whom the folder follows. One that no longer follows a server gets a history of its own. */
    private static void settle(Persistence persistence, Following following, Engine engine) throws IOException {
        DiskFiles files = new DiskFiles();
        Path folder = persistence.directory();
        boolean complete = following.completeAt().isWithin(sequences(engine));
        boolean followed = Following.hasFollowed(files, folder);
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
            following.keep(files, folder);
        }
        if (complete) {
            IncomingCopy.forgetReplaced(files, folder);
        }
    }

    private static SequenceVector sequences(Engine engine) {
        long[] sequences = new long[Slots.SHARDS];
        Arrays.setAll(sequences, engine::sequence);
        return SequenceVector.of(sequences);
    }

    /** A replica shows its data only if it is the state of a moment; without any, it waits for a copy. */
    private static Role role(Following following, Engine engine) {
        if (following.isPrimary()) {
            return Role.PRIMARY;
        }
        SequenceVector present = sequences(engine);
        return present.total() > 0 && following.completeAt().isWithin(present) ? Role.REPLICA : Role.LOADING;
    }

    /** The time continues where that of the recovered data ended. */
    private static NodeTime time(Clocks clocks, Engine engine, @Nullable Persistence persistence, boolean isMember) {
        if (persistence == null) {
            return new NodeTime(clocks, KeptTime.NONE, 0, isMember, kept -> {});
        }
        DiskFiles files = new DiskFiles();
        Path directory = persistence.directory();
        return new NodeTime(clocks, KeptTime.read(files, directory), engine.time(), isMember, kept -> {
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
    static AccessTracking tracking(EvictionPolicy policy) {
        return policy == EvictionPolicy.ALLKEYS_LFU ? AccessTracking.LFU : AccessTracking.LRU;
    }

    private static PersistenceOptions options(SynapConfig config, Following following) {
        PersistenceConfig settings = config.persistence();
        DirectMemory direct = DirectMemory.of(config);
        LogOptions log = new LogOptions(
                settings.fsync(),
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
        node.notices().enable(config.pubsub().notices());
        node.budget().change(config.memoryLimitBytes(), policy);
        if (persistence != null) {
            persistence.snapshots().change(snapshotOptions(config));
            persistence.log().holds().limit(config.replication().logBytesMax());
        }
    }

    /** The replicated log; null outside a cluster. */
    @Nullable
    AgreedLog agreed() {
        return agreed;
    }

    Engine engine() {
        return engine;
    }

    Node node() {
        return node;
    }

    @Override
    public @Nullable Persistence persistence() {
        return persistence;
    }

    @Override
    public @Nullable Source source() {
        return source;
    }

    @Override
    public @Nullable Replicas replicas() {
        return replicas;
    }

    @Override
    public Following following() {
        return following;
    }

    @Override
    public void change(Following changed) throws IOException {
        if (persistence != null) {
            changed.keep(new DiskFiles(), persistence.directory());
        }
        following = changed;
    }

    @Override
    public long operations() {
        return SequenceVector.applied(engine).total();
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
            if (agreed != null) {
                agreed.freeMemory();
            }
        }
    }

    /** As {@link #close}, but keeps the memory. A thread that still read it after it was freed would end the process. */
    void closeFiles() throws IOException {
        node.records().close();
        if (persistence != null) {
            persistence.close();
        }
    }
}
