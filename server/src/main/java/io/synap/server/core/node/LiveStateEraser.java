package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.stream.RoomConsumerGroups;
import io.synap.engine.stream.ShardHistory;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.scheduler.Deadline;
import io.synap.replication.tiering.DiskHistoryFileStore;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Logs the operations after which the state of a primary refers to no deleted data, so that no later snapshot contains
 * any. It removes expired items, reseals the history files that have removed events, and overwrites the values in
 * idempotency sessions. Confined to one thread, which it blocks. It holds a shard's lock for one operation at a time.
 */
public final class LiveStateEraser {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
    private static final int EXPIRY_BATCH = 256;

    /** The target for checking whether a reseal is due, without executing it. */
    private static final HistoryFileId ANY_FILE = new HistoryFileId(0, 0);

    private final DataNode node;
    private final ShardAccessor access;
    private final RoomSealer sealer;
    private final DiskHistoryFileStore store;
    private final Duration patience;

    /** The history file that the next reseal would read, and the one that was verified for that. */
    private @Nullable HistoryFileId nextSource;

    private @Nullable HistoryFileId verifiedSource;

    /** @param patience the longest time for which a step may make no progress */
    public LiveStateEraser(DataNode node, Duration patience) {
        this.node = node;
        this.access = node.newAccessor();
        this.sealer = node.history().sealer();
        this.store = Objects.requireNonNull(node.history().store());
        this.patience = patience;
    }

    /**
     * Erases in all shards that this node serves.
     *
     * @throws IOException with the obstacle
     * @throws io.synap.protocol.error.SynapException if the node does not accept writes
     */
    public void erase() throws IOException, InterruptedException {
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            if (node.shard(index).placement().isOwned()) {
                eraseShard(index);
            }
        }
    }

    private void eraseShard(int index) throws IOException, InterruptedException {
        long startMillis = timeOf(index);
        repeatWhile(
                () -> inspect(index, shard -> hasExpiredItems(shard, startMillis)),
                () -> access.expireDueItems(index, EXPIRY_BATCH).number() > 0 || removeExpiredRoom(index),
                "the expired items of shard " + index + " are not removed, because the shard is busy");

        // The retention has just removed events too.
        long removedBefore = timeOf(index) + 1;
        repeatWhile(
                () -> inspect(index, shard -> hasRemovedEvents(shard.streams().history(), removedBefore)),
                () -> reseal(index, removedBefore),
                "a history file of shard " + index + " cannot be rewritten, because it is damaged or a disk is full");

        Deadline deadline = node.scheduler().deadline(patience);
        while (!runInBatch(() -> sealer.withLockedShard(index, access, this::forgetCachedValues) > 0)) {
            pause(deadline, "shard " + index + " is busy");
        }
    }

    /** @param step logs operations, and returns whether it has made progress */
    private void repeatWhile(BooleanSupplier hasWork, BooleanSupplier step, String obstacle)
            throws IOException, InterruptedException {
        Deadline deadline = node.scheduler().deadline(patience);
        while (hasWork.getAsBoolean()) {
            if (runInBatch(step)) {
                deadline = node.scheduler().deadline(patience);
            } else {
                pause(deadline, obstacle);
            }
        }
    }

    private void pause(Deadline deadline, String obstacle) throws IOException, InterruptedException {
        if (deadline.isExpired()) {
            throw new IOException(obstacle);
        }
        node.scheduler().sleep(POLL_INTERVAL);
    }

    private boolean runInBatch(BooleanSupplier step) throws InterruptedException {
        if (node.scheduler().isStopping()) {
            throw new InterruptedException("the task was stopped");
        }
        access.awaitLogSpace(ExpiryOperationBuilder.OPERATION_BYTES_MAX);
        access.refreshClockAndBudget();
        access.requireCanLogWrite();
        try {
            return step.getAsBoolean();
        } finally {
            access.endBatch();
            // No client reply depends on these writes.
            access.discardAwaitedPosition();
        }
    }

    private long timeOf(int index) {
        return Math.max(node.time().now(), inspect(index, Shard::time));
    }

    private static boolean hasExpiredItems(Shard shard, long millis) {
        StreamRoom room = shard.streams().roomIndex().firstToExpire();
        return shard.nextDeadline() <= millis || (room != null && room.isExpired(millis));
    }

    private boolean removeExpiredRoom(int index) {
        // The transaction would fail at a shard that a script holds.
        return sealer.withLockedShard(index, access, _ -> 1) > 0
                && access.rooms().removeFirstExpiredRoom(index);
    }

    private static boolean hasRemovedEvents(ShardHistory history, long removedBefore) {
        return history.resealable().stream()
                .anyMatch(room -> history.nextReseal(room, removedBefore, ANY_FILE) != null);
    }

    /** Verifies the source of the next reseal, or executes the reseal. A damaged file keeps its id for a repair. */
    private boolean reseal(int index, long removedBefore) {
        if (!node.history().canSeal() && !store.canResealInReserve()) {
            return false;
        }
        nextSource = null;
        if (sealer.reseal(index, removedBefore, this::isVerified, access)) {
            return true;
        }
        HistoryFileId source = nextSource;
        if (source == null || source.equals(verifiedSource)) {
            return false;
        }
        store.verify(source);
        verifiedSource = source;
        return true;
    }

    private boolean isVerified(HistoryFileId source) {
        nextSource = source;
        return source.equals(verifiedSource);
    }

    private long forgetCachedValues(Shard shard) {
        var operation = new ShardControlOperation.ForgetCachedValues();
        long encoded = access.scratch(OperationCodec.encodedLengthMax(operation));
        var _ = OperationCodec.encode(operation, encoded);
        access.applyControlOperation(shard.index(), encoded);
        return 1;
    }

    /** Returns the names of at most this many rooms whose groups keep trimmed events as dead letters. */
    public List<byte[]> roomsWithTrimmedDeadLetters(int countMax) {
        List<byte[]> names = new ArrayList<>();
        for (int index = 0; index < HashSlots.SHARDS && names.size() < countMax; index++) {
            names.addAll(inspect(
                    index,
                    shard -> shard.streams().roomIndex().all().stream()
                            .filter(LiveStateEraser::hasTrimmedDeadLetters)
                            .limit(countMax - (long) names.size())
                            .map(StreamRoom::name)
                            .toList()));
        }
        return names;
    }

    private static boolean hasTrimmedDeadLetters(StreamRoom room) {
        RoomConsumerGroups groups = room.groups();
        return groups != null && groups.hasRetainedEvents();
    }

    private <T> T inspect(int index, Function<Shard, T> reader) {
        Shard shard = node.shard(index);
        // Let requests that are waiting for this shard's lock run first.
        shard.shardLock().yieldToParked();
        shard.lockForInspection();
        try {
            return reader.apply(shard);
        } finally {
            shard.unlock();
        }
    }
}
