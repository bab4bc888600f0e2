package io.synap.server.data.stream.subscription;

import io.netty.util.concurrent.EventExecutor;
import io.synap.engine.family.DataTypeStore;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.node.BlockedClientRegistry;
import io.synap.server.core.node.HistoryMissException;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.core.socket.FanOutBudget;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.data.stream.event.RoomIdentity;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Fans out the appended events of a room to the subscribers on one event loop. Confined to that loop.
 *
 * <p>The fan-out registers one waiter for the room, and is woken when the room grows. Each {@link RoomSubscription} is
 * in one of two states:
 *
 * <ul>
 *   <li>Caught up: it has received everything before the fan-out's position. The fan-out reads and encodes each further
 *       event once, and sends it to all of these subscriptions.
 *   <li>Lagging: it has just been opened, or its sink had no capacity. It keeps only its offset, reads the room itself
 *       when it has capacity, and rejoins the fan-out at the end of the room.
 * </ul>
 *
 * <p>A slow subscriber therefore needs no buffer and delays no other. If retention removes events before it reads them,
 * it gets a gap event. The fan-out never waits for sealed events; its subscriptions fall behind and load them.
 *
 * <p>A <em>pass</em> visits each caught-up subscription once, and yields to the event loop whenever it has used its
 * {@link FanOutBudget}. It then reads the room again, so the remaining subscriptions get later events in the same write.
 * If retention overtakes the pass, all subscriptions get a copy of the last slice at once, so yielding causes no gap.
 *
 * <p>With many subscribers the fan-out pauses between passes, which batches events. It ends when the last
 * subscription leaves, the room is deleted, or this node stops serving the shard.
 */
final class RoomFanOut {
    /** The number of slices (batches of events) that are read before the event loop serves other connections. */
    private static final int SLICES_PER_ITERATION = 4;
    /**
     * The minimum interval between the starts of two passes, per subscriber. This is about twice the time of a socket
     * write. Events that arrive in the interval are sent together.
     */
    private static final long THROTTLE_NANOS_PER_SUBSCRIBER = 20_000;

    private static final long THROTTLE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(20);
    /** A shorter pause is not worth a timer. */
    private static final long THROTTLE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(1);

    private final RoomFanOutRegistry registry;
    private final RoomSliceReader reader;
    private final Bytes key;
    private final byte[] name;
    private final RoomIdentity identity;
    private final EventExecutor loop;
    private final BlockedClientRegistry.Waiter waiter;
    /** The first {@link #caughtUpCount} elements are the caught-up subscriptions, and the rest are lagging. */
    private final List<RoomSubscription> subscriptions = new ArrayList<>(1);

    private int caughtUpCount;

    /** The current pass has yet to visit this many subscriptions, which are the first in the list. */
    private int unvisitedCount;

    /** The offset at which the current pass reads. */
    private long passStart;

    /** A copy of the last slice while some caught-up subscriptions lack it, in case the room is trimmed or deleted. */
    private @Nullable Bytes savedSlice;

    /** The offset after {@link #savedSlice}. */
    private long savedSliceEnd;

    /** The offset at which the next pass reads. */
    private long position;

    private boolean continuationScheduled;

    private long throttledUntilNanos = System.nanoTime();
    private boolean throttleTimerScheduled;

    /** Whether the fan-out waits for a long-running Lua script to release the room's shard. */
    private boolean awaitsScript;

    private boolean ended;

    /**
     * Creates the fan-out and registers its waiter.
     *
     * @param key the room's name
     * @throws io.synap.protocol.error.SynapException OVERLOADED when there are too many waiters
     */
    RoomFanOut(
            RoomFanOutRegistry registry,
            RoomSliceReader reader,
            BlockedClientRegistry waiters,
            Bytes key,
            RoomIdentity identity,
            EventExecutor loop) {
        this.registry = registry;
        this.reader = reader;
        this.key = key;
        this.name = key.toArray();
        this.identity = identity;
        this.loop = loop;
        this.waiter = waiters.add(DataTypeStore.Kind.ROOM, List.of(name), loop, this::onWakeUp);
    }

    Bytes key() {
        return key;
    }

    RoomIdentity identity() {
        return identity;
    }

    RoomSliceReader reader() {
        return reader;
    }

    /** Called when the room has changed. Always returns false, so that the waiter stays registered. */
    private boolean onWakeUp() {
        long remainingNanos = throttledUntilNanos - System.nanoTime();
        if (remainingNanos <= 0) {
            fanOutEvents();
        } else if (!throttleTimerScheduled) {
            throttleTimerScheduled = true;
            var _ = loop.schedule(this::throttleEnded, remainingNanos, TimeUnit.NANOSECONDS);
        }
        return false;
    }

    private void throttleEnded() {
        throttleTimerScheduled = false;
        fanOutEvents();
    }

    private void throttle() {
        long pauseNanos = Math.min(THROTTLE_NANOS_MAX, caughtUpCount * THROTTLE_NANOS_PER_SUBSCRIBER);
        if (pauseNanos >= THROTTLE_NANOS_MIN) {
            throttledUntilNanos = System.nanoTime() + pauseNanos;
        }
    }

    private void fanOutEvents() {
        if (continuationScheduled) {
            return;
        }
        for (int slices = 0; !ended && slices < SLICES_PER_ITERATION; slices++) {
            // Without caught-up subscribers, an empty read still detects that the room was deleted.
            int countMax = caughtUpCount == 0 ? 0 : RoomSliceReader.SLICE_EVENTS;
            long from = unvisitedCount > 0 ? passStart : position;
            try {
                if (!read(from, countMax)) {
                    return;
                }
            } catch (SynapException e) {
                markAllLagging();
                return;
            }
            long logPositionToSync = reader.takeAwaited();
            if (savedSlice != null && reader.trimmedTo() > from) {
                deliverToAll(savedSlice, logPositionToSync);
                continue;
            }
            if (unvisitedCount == 0 && !startPass()) {
                return;
            }
            position = Math.min(position, reader.next());
            deliver(FanOutBudget.subscribers(reader.estimatedBytes()), logPositionToSync);
            saveSliceIfUndelivered();
            if (unvisitedCount > 0) {
                break;
            }
            if (!reader.hasMore()) {
                reader.clear();
                if (position < reader.next()) {
                    // The room has grown during the pass.
                    EventLoopTimeSlices.scheduleNext(loop, this::onWakeUp);
                }
                return;
            }
        }
        reader.clear();
        if (!ended) {
            continuationScheduled = true;
            EventLoopTimeSlices.scheduleNext(loop, () -> {
                continuationScheduled = false;
                fanOutEvents();
            });
        }
    }

    private void saveSliceIfUndelivered() {
        if (unvisitedCount == 0 && position >= reader.next()) {
            savedSlice = null;
        } else if (savedSlice == null || savedSliceEnd != reader.next()) {
            savedSlice = reader.save();
            savedSliceEnd = reader.next();
        }
    }

    /** Ends the pass by sending the saved slice without yielding. Subscriptions skip the events that they have. */
    private void deliverToAll(Bytes saved, long logPositionToSync) {
        savedSlice = null;
        reader.restore(identity, saved);
        position = Math.max(position, reader.next());
        unvisitedCount = caughtUpCount;
        deliver(unvisitedCount, logPositionToSync);
        reader.clear();
    }

    /** Starts a pass with the reader's slice. Returns false if there is nothing to send. */
    private boolean startPass() {
        savedSlice = null;
        if (caughtUpCount == 0 || reader.next() == position) {
            return false;
        }
        throttle();
        unvisitedCount = caughtUpCount;
        passStart = Math.max(position, reader.trimmedTo());
        position = reader.next();
        return true;
    }

    /**
     * Handles events that were sealed (moved to disk) before the fan-out read them. Each subscription loads them
     * itself, so that the fan-out never waits for the disk.
     */
    private void markAllLagging() {
        List<RoomSubscription> behind = List.copyOf(subscriptions.subList(0, caughtUpCount));
        caughtUpCount = 0;
        unvisitedCount = 0;
        savedSlice = null;
        behind.forEach(RoomSubscription::resume);
    }

    /**
     * Reads a slice into the reader. Returns false and ends all subscriptions if the room was deleted or its shard is
     * no longer served here. Also returns false while a script holds the shard; all subscriptions are resumed
     * afterwards.
     *
     * @throws SynapException as described in {@link io.synap.server.core.node.HistoryReader}
     */
    boolean read(long from, int countMax) {
        try {
            if (reader.read(name, identity, from, countMax)) {
                return true;
            }
            onRoomDeleted();
        } catch (HistoryMissException e) {
            throw e;
        } catch (ShardBusyException e) {
            if (!awaitsScript) {
                awaitsScript = true;
                e.whenFree(loop, this::afterScript);
            }
        } catch (ShardNotServedException e) {
            end();
            List.copyOf(subscriptions).forEach(subscription -> subscription.end(e));
        }
        return false;
    }

    private void afterScript() {
        awaitsScript = false;
        fanOutEvents();
        List.copyOf(subscriptions).forEach(RoomSubscription::resume);
    }

    /**
     * Sends the reader's slice to the next subscriptions of the pass.
     *
     * @param logPositionToSync the write-ahead log position that must be durable before clients see the events
     */
    private void deliver(int subscriptionsMax, long logPositionToSync) {
        for (int i = 0; i < subscriptionsMax && unvisitedCount > 0; i++) {
            subscriptions.get(--unvisitedCount).deliver(reader, logPositionToSync);
        }
    }

    void add(RoomSubscription subscription) {
        subscription.setListIndex(subscriptions.size());
        subscriptions.add(subscription);
    }

    boolean isCaughtUp(RoomSubscription subscription) {
        return subscription.listIndex() < caughtUpCount;
    }

    /** Moves a lagging subscription that has reached the end of the room into the fan-out. */
    void markCaughtUp(RoomSubscription subscription) {
        if (caughtUpCount == 0) {
            position = subscription.nextOffset();
        }
        swap(subscription.listIndex(), caughtUpCount++);
    }

    /** Takes a caught-up subscription out of the fan-out, because it has no capacity for the next event. */
    void markLagging(RoomSubscription subscription) {
        if (subscription.listIndex() < unvisitedCount) {
            swap(subscription.listIndex(), --unvisitedCount);
        }
        swap(subscription.listIndex(), --caughtUpCount);
    }

    private void swap(int left, int right) {
        RoomSubscription first = subscriptions.get(left);
        RoomSubscription second = subscriptions.get(right);
        subscriptions.set(left, second);
        subscriptions.set(right, first);
        second.setListIndex(left);
        first.setListIndex(right);
    }

    void remove(RoomSubscription subscription) {
        if (isCaughtUp(subscription)) {
            markLagging(subscription);
        }
        swap(subscription.listIndex(), subscriptions.size() - 1);
        subscriptions.removeLast();
        if (subscriptions.isEmpty()) {
            end();
        }
    }

    /** Ends all subscriptions because the room was deleted. */
    void onRoomDeleted() {
        if (ended) {
            return;
        }
        end();
        long logPositionToSync = reader.takeAwaited();
        if (savedSlice != null) {
            deliverToAll(savedSlice, logPositionToSync);
        }
        for (RoomSubscription subscription : List.copyOf(subscriptions)) {
            subscription.onRoomDeleted(logPositionToSync);
        }
    }

    private void end() {
        if (!ended) {
            ended = true;
            waiter.cancel();
            registry.remove(this);
        }
    }
}
