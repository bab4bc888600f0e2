package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.queue.Queue;
import io.synap.engine.queue.QueueMessageState;
import io.synap.engine.stream.RoomConsumerGroups;
import io.synap.engine.stream.SharedConsumerGroup;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.protocol.oplog.SharedGroupOperation;
import io.synap.server.core.value.NativeByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lifts the limit of 100,000 dead letters that version 1.2 stored as its default in each queue and shared group. It
 * runs whenever the node becomes a primary or receives a shard, and logs ordinary configure operations, which members of 1.2 understand.
 * A stored setting changes only once its dead letters accumulate, so a run lasts while any queue or group has that limit.
 * Thread-safe.
 *
 * <p>The state does not tell a default from a choice. So the first request that asks for exactly this limit stores a
 * system record, which ends the upgrade for the shard group. Other data never gets the record.
 */
public final class DeadLetterLimitUpgrade implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DeadLetterLimitUpgrade.class);
    private static final String RECORD = "dead-letter-limit-chosen";
    private static final long FORMER_DEFAULT = 100_000;
    private static final int UNLIMITED = Integer.MAX_VALUE;
    private static final long LIFTED_FROM_DEAD_LETTERS = 1_000;
    private static final long SCAN_INTERVAL_SECONDS = 1;
    private static final int OPERATION_BYTES_MAX = 4096;

    @SuppressWarnings("ArrayRecordComponent") // It is never compared.
    private record Group(int database, byte[] room, byte[] name) {}

    private final DataNode node;
    private final long deadLettersMin;
    private final CountDownLatch closed = new CountDownLatch(1);

    /** The shards that a run has yet to take up; bit i is shard i. */
    private final AtomicLong requestedShards = new AtomicLong(ShardTransaction.ALL_SHARDS);

    /** One waiting run covers all requests before its start. */
    private final ThreadPoolExecutor executor = new ThreadPoolExecutor(
            0,
            1,
            0,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(1),
            Thread.ofPlatform().name("synap-upgrade").daemon().factory(),
            new ThreadPoolExecutor.DiscardPolicy());

    // Confined to the thread of a run.
    private final OperationBatch batch = new OperationBatch();
    private final NativeByteString name = new NativeByteString();
    private @Nullable ShardAccessor accessor;

    public DeadLetterLimitUpgrade(DataNode node) {
        this(node, LIFTED_FROM_DEAD_LETTERS);
    }

    /** @param deadLettersMin the number of dead letters from which the limit of a queue or group is lifted */
    public DeadLetterLimitUpgrade(DataNode node, long deadLettersMin) {
        this.node = node;
        this.deadLettersMin = deadLettersMin;
    }

    /** Runs now if the node is a primary, and after each change of its role or of a shard's placement. */
    public void start() {
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            long shard = 1L << index;
            node.onRoleOrPlacementChange(index, () -> {
                var _ = requestedShards.updateAndGet(shards -> shards | shard);
                schedule();
            });
        }
        schedule();
    }

    /** Call before a request sets a limit of dead letters, so that no run takes it for the former default. */
    public static void onLimitRequested(ShardAccessor access, long limit) {
        if (limit == FORMER_DEFAULT) {
            access.requireWritableRole();
            // The record is written on another thread. A crash before that write lifts the chosen limit.
            var _ = access.node.records().put(RECORD, Bytes.utf8("1"), 0).whenComplete((_, failure) -> {
                if (failure != null
                        && !(failure instanceof SynapException e && e.code() == ErrorCode.VERSION_MISMATCH)) {
                    LOG.warn("the next primary may lift the chosen limit of 100000 dead letters", failure);
                }
            });
        }
    }

    private void schedule() {
        if (node.role() == ReplicationRole.PRIMARY) {
            executor.execute(this::liftOnce);
        }
    }

    /** Makes one run on the caller's thread. It must not overlap another run. */
    public void liftOnce() {
        try {
            long shards = 0;
            while (node.role() == ReplicationRole.PRIMARY && node.records().get(RECORD) == null) {
                shards = liftShards(shards | requestedShards.getAndSet(0));
                if (shards == 0 || closed.await(SCAN_INTERVAL_SECONDS, TimeUnit.SECONDS)) {
                    return;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns those of the shards that must be scanned again; bit i is shard i. */
    private long liftShards(long shards) throws InterruptedException {
        long remaining = shards;
        for (int index = 0; index < HashSlots.SHARDS && closed.getCount() > 0; index++) {
            try {
                if ((shards & 1L << index) != 0 && liftShard(index)) {
                    remaining &= ~(1L << index);
                }
            } catch (SynapException e) {
                // The shard is busy or migrating, or the node accepts no writes.
                LOG.debug("the dead-letter limits of shard {} cannot be lifted yet", index, e);
            }
        }
        return remaining;
    }

    /** Returns whether no queue or group of the shard keeps the former default. */
    private boolean liftShard(int index) throws InterruptedException {
        List<byte[]> queues = new ArrayList<>();
        List<Group> groups = new ArrayList<>();
        boolean isComplete = true;
        Shard shard = node.shard(index);
        shard.lockForInspection();
        try {
            if (!shard.isServed()) {
                return true;
            }
            for (Queue queue : shard.queues().queuesAfter(null)) {
                if (hasFormerDefault(queue) && queue.count(QueueMessageState.DEAD) >= deadLettersMin) {
                    queues.add(queue.name());
                } else {
                    isComplete &= !hasFormerDefault(queue);
                }
            }
            for (StreamRoom room : shard.streams().roomIndex().all()) {
                isComplete &= addGroups(room, groups);
            }
        } finally {
            shard.unlock();
        }
        for (byte[] queue : queues) {
            write(index, 0, () -> liftQueue(shard, queue));
        }
        for (Group group : groups) {
            write(index, group.database(), () -> liftGroup(shard, group));
        }
        return isComplete;
    }

    /** A queue that drops or expires messages has this limit also when it is new. */
    private static boolean hasFormerDefault(Queue queue) {
        return queue.setting(QueueSetting.DEAD_LETTERS_MAX) == FORMER_DEFAULT
                && queue.setting(QueueSetting.OVERFLOW) == 0
                && queue.setting(QueueSetting.MESSAGE_TTL_MILLIS) == 0;
    }

    /** Adds the groups that are due. Returns whether no other group of the room has the former default. */
    private boolean addGroups(StreamRoom room, List<Group> due) {
        boolean isComplete = true;
        RoomConsumerGroups groups = room.groups();
        if (groups != null) {
            for (SharedConsumerGroup group : groups.all()) {
                boolean hasFormerDefault = group.config().deadLettersMax() == FORMER_DEFAULT;
                if (hasFormerDefault && group.deadLetterCount() >= deadLettersMin) {
                    due.add(new Group(room.database(), room.name(), group.name()));
                } else {
                    isComplete &= !hasFormerDefault;
                }
            }
        }
        return isComplete;
    }

    /** Reads and writes in one transaction, because a client may have changed the settings since the scan. */
    private void write(int index, int database, Supplier<Optional<Operation>> change) throws InterruptedException {
        // A request can choose the limit during a run. The record is in another shard, so it is read before the lock.
        if (node.records().get(RECORD) != null) {
            return;
        }
        ShardAccessor access = accessor == null ? node.newAccessor() : accessor;
        accessor = access;
        access.refreshClockAndBudget();
        access.awaitLogSpace(OPERATION_BYTES_MAX);
        access.selectDatabase(database);
        access.begin(1L << index);
        try {
            change.get().ifPresent(operation -> {
                batch.clear();
                batch.add(operation);
                var _ = access.write(batch.operation(0), ShardAccessor.noSink());
            });
        } finally {
            access.commit();
            access.endBatch();
            access.discardAwaitedPosition();
        }
    }

    private Optional<Operation> liftQueue(Shard shard, byte[] queue) {
        NativeRange key = name.set(queue);
        return Optional.ofNullable(shard.queues().find(key.address(), key.length()))
                .filter(DeadLetterLimitUpgrade::hasFormerDefault)
                .map(_ -> new QueueOperation.Configure(
                        Bytes.of(key), QueueOperation.ConfigureMode.UPDATE, Map.of(QueueSetting.DEAD_LETTERS_MAX, (long)
                                UNLIMITED)));
    }

    private Optional<Operation> liftGroup(Shard shard, Group group) {
        shard.selectDatabase(group.database());
        NativeRange room = name.set(group.room());
        Bytes roomName = Bytes.of(room);
        Optional<RoomConsumerGroups> groups = Optional.ofNullable(
                        shard.streams().find(room.address(), room.length()))
                .map(StreamRoom::groups);
        NativeRange key = name.set(group.name());
        return groups.map(all -> all.find(key.address(), key.length()))
                .map(SharedConsumerGroup::config)
                .filter(config -> config.deadLettersMax() == FORMER_DEFAULT)
                .map(config -> new SharedGroupOperation.Configure(roomName, Bytes.of(key), withoutLimit(config)));
    }

    private static SharedGroupOperation.Config withoutLimit(SharedGroupOperation.Config config) {
        return new SharedGroupOperation.Config(
                config.leaseMillis(),
                config.deliveriesMax(),
                config.backoffMinMillis(),
                config.backoffMaxMillis(),
                config.retainsUnprocessed(),
                UNLIMITED,
                config.pendingMax(),
                config.keepsDeadLetters());
    }

    /** Waits until a running upgrade has finished its current shard. */
    @Override
    public void close() {
        closed.countDown();
        // The interrupt ends a wait for log space.
        var _ = executor.shutdownNow();
        executor.close();
    }
}
