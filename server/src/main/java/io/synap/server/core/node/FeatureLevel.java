package io.synap.server.core.node;

import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The format version that all cluster members support, for rolling upgrades. Thread-safe.
 *
 * <p>A version that adds something to the operations or to the data, which earlier ones cannot read, has a higher {@link #MAX}, and
 * adds it only if {@link #allows} says so. The leader raises the level when all members understand a higher one. The level is part of
 * the data, and never falls.
 */
public final class FeatureLevel {
    /** The highest level that this version understands. Tests set the property, to have several versions. */
    public static final int MAX = Integer.getInteger("synap.feature_level", 8);

    /** The level from which settings are replicated, and shard groups share their function libraries. */
    public static final int SHARED_STATE = 4;

    /** The level from which the partitions and consumer groups of a topic can be in several shard groups. */
    public static final int SHARED_TOPICS = 6;

    /** The level from which members have a link to the leader, and serve their own clients. */
    public static final int MEMBER_LINK = 6;

    /** The level from which members start an election as soon as a majority has lost the leader. */
    public static final int FORCED_ELECTIONS = 6;

    /** The level from which a shard group answers the RPCs for rebalancing. */
    public static final int REBALANCE = 6;

    /** The level from which rooms can keep their history on disk. */
    public static final int HISTORY = 7;

    /** The level from which members know volatile-lru, volatile-lfu, volatile-random and allkeys-random. */
    public static final int EVICTION_POLICIES = 7;

    /** The level from which a shared group continues the delivery numbers of a deleted one. */
    public static final int CONTINUED_DELIVERIES = 7;

    /** The level from which no leader serves a superseded copy of a shard. */
    public static final int SUPERSEDED_SHARDS = 7;

    /** The level from which a node forwards only within its session on a leader, which refuses requests of an older epoch. */
    public static final int MEMBER_SESSIONS = 8;

    /** The level from which a member tells the leader its own ID of each Redis connection that it relays. */
    public static final int RELAYED_CLIENT_IDS = 8;

    /** The level from which an idempotency session also remembers the requests that changed nothing. */
    public static final int REMEMBERED_NO_OPS = 8;

    private static final Logger LOG = LoggerFactory.getLogger(FeatureLevel.class);
    private static final String RECORD = "feature-level";

    private final SystemRecordService records;

    /** The highest level that a use has asked for. Guarded by this. No use raises the level before {@link #raiseAtFirstUse}. */
    private int requestedLevel = Integer.MAX_VALUE;

    private volatile int level = 1;

    /** See {@link #confirm}. */
    private volatile int confirmed;

    FeatureLevel(SystemRecordService records) {
        this.records = records;
    }

    /** Whether the features of this level may be used. */
    public boolean allows(int wanted) {
        return wanted <= level;
    }

    /**
     * Called before something of this level is stored.
     *
     * @throws SynapException FEATURE_NOT_READY if this is a member of a cluster, and another one may not understand it
     */
    public void use(int wanted, boolean isMember) {
        if (allows(wanted) || wanted <= confirmed) {
            return;
        }
        if (isMember) {
            throw new SynapException(ErrorCode.FEATURE_NOT_READY);
        }
        synchronized (this) {
            if (wanted > Math.max(requestedLevel, level)) {
                requestedLevel = wanted;
                raise(wanted);
            }
        }
    }

    /** For a server without a cluster. Until it stores something of a higher level, an earlier version can still open its data. */
    public synchronized void raiseAtFirstUse() {
        requestedLevel = 0;
    }

    /** Lets a leader {@link #use} a level that all members have confirmed, while its {@link #raise} is being committed. */
    public void confirm(int understood) {
        confirmed = understood;
    }

    /** The present level. */
    public int get() {
        return level;
    }

    /** The highest level that the data can have: the present one, or a {@linkplain #confirm confirmed} one. */
    public int inUse() {
        return Math.max(level, confirmed);
    }

    /** Lets all members use a level that they understand. Only for the leader, or a server without a cluster. */
    public void raise(int next) {
        records.put(RECORD, Bytes.utf8(Integer.toString(next)), SystemRecordService.ANY_VERSION)
                .exceptionally(failed -> {
                    LOG.warn("the feature level stays {}: {}", level, failed.getMessage());
                    raiseAtFirstUse();
                    return 0L;
                });
    }

    /**
     * Follows the level of the data.
     *
     * @param listener is called at once, and with each other level before that is used
     */
    public void watch(IntConsumer listener) {
        records.onChange(name -> {
            if (name.equals(RECORD)) {
                read(listener);
            }
        });
        read(listener);
    }

    private void read(IntConsumer listener) {
        SystemRecordState record = records.get(RECORD);
        if (record != null) {
            int next = Integer.parseInt(new String(record.value().toArray(), StandardCharsets.UTF_8));
            listener.accept(next);
            level = next;
        }
    }
}
