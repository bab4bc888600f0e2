package io.synap.server.core.node;

import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.OperationType;
import io.synap.replication.files.FeatureLevelFile;
import java.nio.charset.StandardCharsets;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The format version that all cluster members support, for rolling upgrades. Thread-safe.
 *
 * <p>A release that introduces operations or data that earlier releases cannot read has a higher {@link #MAX}, and uses
 * them only if {@link #allows} returns true. The leader raises the level when all members support a higher one. The
 * level is stored with the data, and never decreases.
 */
public final class FeatureLevel {
    /** The lowest level at which this release runs. Its features need no check. */
    public static final int MIN = 9;

    /** The highest level that this release supports. Tests set the property to simulate other releases. */
    public static final int MAX = Integer.getInteger("synap.feature_level", 9);

    /** The level from which a recovered shard starts an incarnation, and shard groups tell each other of it. */
    public static final int INCARNATIONS = OperationType.INCARNATION_LEVEL;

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
    public static final int HISTORY_MERGES = OperationType.HISTORY_MERGE_LEVEL;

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
    public static final int TOPIC_CHANGES = OperationType.TOPIC_CHANGES_LEVEL;

    /** The level from which a schedule can skip ticks that overlap. The jobs extension has a copy of this number. */
    public static final int SCHEDULE_OVERLAP = 9;

    /** The level from which queues limit deliveries across consumers, and postpone and promote messages. */
    public static final int QUEUE_LIMITS = OperationType.QUEUE_LIMITS_LEVEL;

    private static final Logger LOG = LoggerFactory.getLogger(FeatureLevel.class);

    /** The system record that stores the level. */
    public static final String RECORD_NAME = FeatureLevelFile.RECORD_NAME;

    private final SystemRecordService records;

    /**
     * The highest level that {@link #use} has requested. The initial value disables automatic raises until
     * {@link #raiseAtFirstUse} is called. Guarded by this.
     */
    private int requestedLevel = Integer.MAX_VALUE;

    private volatile int level = MIN;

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
     * Must be called before data of this level is stored. A standalone server raises its level if necessary.
     *
     * @throws SynapException FEATURE_NOT_READY if this is a cluster member, and another member may not support the
     *     level
     */
    public void use(int requiredLevel, boolean isMember) {
        if (allows(requiredLevel) || requiredLevel <= confirmedLevel) {
            return;
        }
        if (isMember) {
            throw new SynapException(ErrorCode.FEATURE_NOT_READY);
        }
        synchronized (this) {
            if (requiredLevel > Math.max(requestedLevel, level)) {
                requestedLevel = requiredLevel;
                raise(requiredLevel);
            }
        }
    }

    /**
     * Makes a standalone server raise the level only when a feature is first used. Until then, an earlier release can
     * still open its data.
     */
    public synchronized void raiseAtFirstUse() {
        requestedLevel = 0;
    }

    /** Lets a leader {@link #use} a level that all members have confirmed, while its {@link #raise} is being committed. */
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

    /**
     * Stores a higher level, which all members must support. Only the leader or a standalone server calls it. If the
     * write fails, the requested level is reset, so that the next use retries.
     */
    public void raise(int next) {
        records.put(RECORD_NAME, Bytes.utf8(Integer.toString(next)), SystemRecordService.ANY_VERSION)
                .exceptionally(failed -> {
                    LOG.warn("the feature level stays {}: {}", level, failed.getMessage());
                    raiseAtFirstUse();
                    return 0L;
                });
    }

    /**
     * Starts tracking the stored level.
     *
     * @param listener called with the stored level, if there is one, and with each later level before it takes effect
     */
    public void watch(IntConsumer listener) {
        records.onChange(name -> {
            if (name.equals(RECORD_NAME)) {
                loadStoredLevel(listener);
            }
        });
        loadStoredLevel(listener);
    }

    private void loadStoredLevel(IntConsumer listener) {
        SystemRecordState record = records.get(RECORD_NAME);
        if (record != null) {
            int next = Math.max(MIN, Integer.parseInt(new String(record.value().toArray(), StandardCharsets.UTF_8)));
            listener.accept(next);
            level = next;
        }
    }
}
