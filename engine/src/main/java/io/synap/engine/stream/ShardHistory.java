package io.synap.engine.stream;

import io.synap.engine.tiering.SealedRun;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationBodyReader;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.operation.StreamOperation.Reseal;
import io.synap.protocol.operation.StreamOperation.Seal;
import io.synap.protocol.tiering.RunCacheMissException;
import io.synap.protocol.tiering.RunId;
import io.synap.protocol.tiering.RunStore;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The sealed events of a shard's rooms. Confined to its shard's lock, except where noted.
 *
 * <p>Sealing moves the fields of a room's oldest chunks to a {@link RunStore}, and keeps an outline of each event: its offset, id, time
 * and size. Operations need only outlines, so the state never depends on the store.
 */
public final class ShardHistory {
    /** Fewer bytes of events are not sealed. */
    public static final int RUN_BYTES_MIN = 256 << 10;

    /** A run ends with the chunk that reaches this size. */
    public static final int RUN_BYTES_MAX = 4 << 20;

    private static final RunId ANY_RUN = new RunId(0, 0);

    private final ShardStreamStore space;
    private final ShardRunTable table;
    private final LongSupplier shardTime;
    private final OperationBodyReader body = new OperationBodyReader();

    ShardHistory(ShardStreamStore space, ShardRunTable table, LongSupplier shardTime) {
        this.shardTime = shardTime;
        this.space = space;
        this.table = table;
    }

    /** Sets the store. Without one, sealing or restoring a run throws an {@link IllegalStateException}. */
    public void useStore(RunStore store) {
        table.references.use(store);
    }

    /** @throws IllegalStateException if there is none */
    public RunStore store() {
        return table.references.store();
    }

    /** The runs that rooms and dead letters refer to, with the lengths of their content. */
    public Map<RunId, Integer> runs() {
        return table.references.runs();
    }

    /** The number of runs in rooms. From any thread. */
    public long runCount() {
        return table.runCount.get();
    }

    /** The number of sealed events in rooms. From any thread. */
    public long sealedEvents() {
        return table.events.get();
    }

    /** Their size, as retention counts it. From any thread. */
    public long sealedBytes() {
        return table.bytes.get();
    }

    /** The logical bytes of their outlines, which are a part of the used memory. From any thread. */
    public long outlineBytes() {
        return table.outlineBytes.get();
    }

    /** Sets the listener that is called, under the lock, when {@link #isSealDue} becomes true. */
    public void onSealDue(Runnable listener) {
        table.candidates.onDue(listener);
    }

    /** Sets the listener that is called, under the lock, at once and when {@link #hasSealable} has changed. */
    public void onSealableChange(Runnable listener) {
        table.candidates.onSealableChange(listener);
    }

    /** Whether a sealable room may be above its {@code memoryBytes}. Only {@link #sealable} resets it. From any thread. */
    public boolean isSealDue() {
        return table.candidates.isDue();
    }

    /** False if {@link #sealable} is empty. From any thread. */
    public boolean hasSealable() {
        return table.candidates.hasSealable();
    }

    /** False if {@link #resealable} is empty. From any thread. */
    public boolean hasResealable() {
        return table.candidates.hasResealable();
    }

    /** The rooms of all databases that have opted in and have enough events in memory for a run, even below their limit. */
    public List<StreamRoom> sealable() {
        return table.candidates.sealable();
    }

    /** The rooms of all databases with a run that contains the fields of removed events. */
    public List<StreamRoom> resealable() {
        return table.candidates.resealable(room -> nextReseal(room, SealedRun.NEVER, ANY_RUN) != null);
    }

    /** The operation that seals a room's next run; null if it has at most {@code keepBytes} in memory, or too few for a run. */
    public @Nullable Seal nextSeal(StreamRoom room, long keepBytes, RunId run) {
        return RoomSealExecutor.nextSeal(room, keepBytes, run);
    }

    /**
     * The operation that reseals a room's next run; null if none is due. A run that only dead letters refer to is due at once.
     *
     * @param removedBefore a run is due if one of its events was removed before this time of the shard
     */
    public @Nullable Reseal nextReseal(StreamRoom room, long removedBefore, RunId run) {
        return nextReseal(room, removedBefore, _ -> true, run);
    }

    /** As {@link #nextReseal(StreamRoom, long, RunId)}, but it skips the runs that cannot be read. */
    public @Nullable Reseal nextReseal(StreamRoom room, long removedBefore, Predicate<RunId> isReadable, RunId run) {
        return RoomSealExecutor.nextReseal(room, removedBefore, isReadable, run);
    }

    /**
     * While this is true, the fields of every sealed event are a miss, whatever the cache holds, and {@link #stage} lowers no count. Reset
     * it before unlocking.
     */
    public void refuseFields(boolean refuses) {
        table.fields.refuses = refuses;
    }

    /**
     * Copies the sealed fields that a group's read or claim will deliver, so that no miss can occur while it changes the state. Call it
     * directly before the operation is applied, under the same lock and with the same time. Without it, the sink receives outlines. The
     * operation must be one that {@linkplain OperationType#deliversEvents delivers events}.
     *
     * <p>It lowers the count in the encoded operation if about as much is cached as a miss asks for. A claim by ids has no count, and needs all of its events.
     *
     * @throws RunCacheMissException if fields must be loaded first; nothing has changed
     */
    public void stage(long operation, long now) {
        if (table.references.isEmpty()) {
            return;
        }
        table.fields.unstage();
        StreamRoom room = space.tables()
                .of(EncodedOperation.database(operation))
                .rooms
                .find(EncodedOperation.key(operation), EncodedOperation.keyLength(operation));
        RoomConsumerGroups groups = room == null ? null : room.groups;
        SharedConsumerGroup group =
                groups == null ? null : groups.find(body.of(operation).bytes(), body.bytesLength());
        if (groups != null && group != null && (group.room.runs != null || groups.keepsEvents())) {
            new GroupDeliveryStager(table.fields, group, body)
                    .stage(EncodedOperation.type(operation), Math.max(now, shardTime.getAsLong()));
        }
    }
}
