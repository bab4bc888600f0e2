package io.synap.server.core.node;

import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.SystemRecordOperation;
import io.synap.replication.files.FeatureLevelFile;
import java.lang.ref.Reference;
import java.nio.charset.StandardCharsets;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The format version that all cluster members support, for rolling upgrades. Thread-safe.
 *
 * <p>A release that introduces operations or data that earlier releases cannot read has a higher {@link #MAX}, and uses
 * them only if {@link #allows} returns true. A node outside a cluster runs at {@link #MAX}. In a cluster, the leader
 * raises the level when all members support a higher one. The level never decreases.
 *
 * <p>The level is stored twice. A system record carries it to followers and replicas, in the order of the log, and only
 * a primary writes that record. {@link FeatureLevelFile} makes an earlier release refuse the data before it parses it.
 * Data that began on a standalone server has only the file, so that a new server has no operation and counts as empty.
 */
public final class FeatureLevel {
    /** The lowest level at which this release runs. Its features need no check. */
    public static final int MIN = OperationType.FEATURE_LEVEL_MIN;

    /** The highest level that this release supports. Tests set the property to simulate other releases. */
    public static final int MAX = Integer.getInteger("synap.feature_level", 9);

    /** The level from which a recovered shard starts an incarnation, and shard groups tell each other of it. */
    public static final int INCARNATIONS = 9;

    /** The level from which settings are replicated, and shard groups share their function libraries. */
    public static final int SHARED_STATE = 4;

    /** The level from which the partitions and consumer groups of a topic can be in several shard groups. */
    public static final int SHARED_TOPICS = 6;

    /** The level from which members keep a connection to the leader, and serve their own clients. */
    public static final int MEMBER_LINK = 6;

    /** The level from which members apply a stored correction of the cluster clock. */
    public static final int CLOCK_CORRECTION = 9;

    /** The level from which a follower tells the leader that a forwarded client uses the external RESP port. */
    public static final int EXTERNAL_CLIENTS = 9;

    /** The level from which members start an election as soon as a majority has lost the leader. */
    public static final int FORCED_ELECTIONS = 6;

    /** The level from which members expect more than four uncommitted Raft entries. */
    public static final int DEEP_PIPELINE = 9;

    /** The level from which a leader reports a lost forwarded write, so that its followers can bypass it safely. */
    public static final int DIRECT_ROUTES = 9;

    /** The level from which a shard group handles the rebalancing RPCs. */
    public static final int REBALANCE = 6;

    /** The level from which the target of a shard migration accepts several chunks at a time. */
    public static final int MIGRATION_WINDOW = 9;

    /** The level from which rooms can keep their history on disk. */
    public static final int HISTORY = 7;

    /** The level from which small rooms are sealed whole, and members know the default {@code memory_bytes}. */
    public static final int SMALL_ROOM_HISTORY = 8;

    /** The level from which small history files are merged. */
    public static final int HISTORY_MERGES = 9;

    /** The level from which members know volatile-lru, volatile-lfu, volatile-random and allkeys-random. */
    public static final int EVICTION_POLICIES = 7;

    /** The level from which a recreated shared consumer group continues the delivery numbering of the deleted group. */
    public static final int CONTINUED_DELIVERIES = 7;

    /** The level from which no leader serves its stale copy of a shard that another shard group has taken over. */
    public static final int SUPERSEDED_SHARDS = 7;

    /**
     * The level from which a member forwards requests within a session on the leader, which fences requests of older
     * session epochs.
     */
    public static final int MEMBER_SESSIONS = 8;

    /** The level from which a shard group executes commands, reports subscriptions and stores access records for others. */
    public static final int REMOTE_COMMANDS = 8;

    /** The level from which shard groups read each other's change feed, and members accept its cursors. */
    public static final int CLUSTER_FEED = 8;

    /** The level from which a shard group searches its events for other groups. */
    public static final int EVENT_SEARCH = 8;

    /** The level from which a member tells the leader its own ID of each Redis connection that it relays. */
    public static final int RELAYED_CLIENT_IDS = 8;

    /** The level from which an idempotency session also remembers the requests that changed nothing. */
    public static final int REMEMBERED_NO_OPS = 8;

    /** The level from which members know the action {@code watch} in accounts and tokens. */
    public static final int WATCH_GRANTS = 8;

    /** The level from which members know token revocations, and grants on the sessions resource. */
    public static final int TOKEN_REVOCATIONS = 8;

    /** The level from which topics can be altered and deduplicate publishes, and compaction covers existing events. */
    public static final int TOPIC_CHANGES = 8;

    /** The level from which a schedule can skip ticks that overlap. The jobs extension has a copy of this number. */
    public static final int SCHEDULE_OVERLAP = 9;

    /** The level from which queues limit deliveries across consumers, and postpone and promote messages. */
    public static final int QUEUE_LIMITS = 9;

    private static final Logger LOG = LoggerFactory.getLogger(FeatureLevel.class);

    /** The system record that stores the level. */
    public static final String RECORD_NAME = FeatureLevelFile.RECORD_NAME;

    private final SystemRecordService records;

    private volatile int level = MIN;

    /** The highest level that the listener has received, which can be below {@link #MIN}. Guarded by this. */
    private int reportedLevel;

    /** The level that all members have confirmed, which the leader may use before it is committed; initially 0. */
    private volatile int confirmedLevel;

    FeatureLevel(SystemRecordService records) {
        this.records = records;
    }

    /** Whether the features of this level may be used. */
    public boolean allows(int requiredLevel) {
        return requiredLevel <= level;
    }

    /**
     * Must be called before data of this level is stored.
     *
     * @throws SynapException FEATURE_NOT_READY if another member of the cluster may not support the level
     */
    public void use(int requiredLevel) {
        if (!allows(requiredLevel) && requiredLevel > confirmedLevel) {
            throw new SynapException(ErrorCode.FEATURE_NOT_READY);
        }
    }

    /** As {@link #use(int)}. */
    public void use(int requiredLevel, boolean isMember) {
        use(requiredLevel);
    }

    /** Lets a leader {@link #use} a level that all members have confirmed, while its record is being committed. */
    public void confirm(int supportedLevel) {
        confirmedLevel = supportedLevel;
    }

    /** The present level. */
    public int get() {
        return level;
    }

    /** The highest level that the data can have: the present one, or a {@linkplain #confirm confirmed} one. */
    public int inUse() {
        return Math.max(level, confirmedLevel);
    }

    /** The level in the system record, which an earlier release can have left below {@link #MIN}; 0 without one. */
    public int recorded() {
        SystemRecordState record = records.get(RECORD_NAME);
        return record == null ? 0 : Integer.parseInt(new String(record.value().toArray(), StandardCharsets.UTF_8));
    }

    /** Stores a higher level, which all members must support. Only the leader calls it, and repeats it after a failure. */
    public void raise(int next) {
        records.put(RECORD_NAME, encode(next), SystemRecordService.ANY_VERSION).exceptionally(failed -> {
            LOG.warn("the feature level stays {}: {}", level, failed.getMessage());
            return 0L;
        });
    }

    /** Logs the record of a level. The accessor must have locked the record's shard. */
    static void logRecord(int level, ShardAccessor access) {
        Bytes name = Bytes.utf8(RECORD_NAME);
        OperationBatch batch = new OperationBatch();
        try {
            batch.add(new SystemRecordOperation.Put(name, encode(level), SystemRecordOperation.ANY_VERSION));
            access.applyControlOperation(HashSlots.shardOf(name.toArray()), batch.operation(0));
        } finally {
            // The operation is in the batch's memory, which is released when the batch is unreachable.
            Reference.reachabilityFence(batch);
        }
    }

    private static Bytes encode(int level) {
        return Bytes.utf8(Integer.toString(level));
    }

    /**
     * Starts tracking the system record.
     *
     * @param listener called with each level that exceeds all earlier ones, before it takes effect
     */
    public void watch(IntConsumer listener) {
        watch(0, listener);
    }

    /** As {@link #watch(IntConsumer)}, for a node that has at least this level, whatever its record says. */
    public void watch(int initialLevel, IntConsumer listener) {
        records.onChange(name -> {
            if (name.equals(RECORD_NAME)) {
                adopt(recorded(), listener);
            }
        });
        adopt(Math.max(initialLevel, recorded()), listener);
    }

    /** Ignores lower levels, which arrive from old Raft entries and from primaries of release 1.2. */
    private synchronized void adopt(int next, IntConsumer listener) {
        if (next > reportedLevel) {
            listener.accept(next);
            reportedLevel = next;
            level = Math.max(MIN, next);
        }
    }
}
