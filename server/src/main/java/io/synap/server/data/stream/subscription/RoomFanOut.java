package io.synap.server.data.stream.subscription;

import io.netty.util.concurrent.EventExecutor;
import io.synap.engine.family.DataTypeStore;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.core.node.BlockedClientRegistry;
import io.synap.server.core.node.HistoryMissException;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.data.stream.event.RoomIdentity;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Fans out appended events of a room to the subscribers of one event loop. Confined to that loop.
 *
 * <p>When the room grows, the fan-out reads and encodes each event once, and gives it to all subscribers that have
 * received the previous ones. A subscriber without capacity for an event falls behind: it keeps only its offset, reads
 * the room itself when it has capacity, and joins the fan-out again at the end. So slow subscribers need no buffers.
 */
final class RoomFanOut {
    /** Slices that are read before the event loop serves other connections. */
    private static final int TURN_SLICES = 4;
    /**
     * The fan-out's pause per subscriber after a delivery. This is about the time of a socket write, so
     * a room with many subscribers uses at most half of the event loop. Events that arrive during the pause are sent together.
     */
    private static final long THROTTLE_NANOS_EACH = 20_000;

    private static final long THROTTLE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(20);
    /** A shorter pause is not worth a timer. */
    private static final long THROTTLE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(1);

    private final RoomFanOutRegistry tails;
    private final RoomSliceReader reader;
    private final Bytes key;
    private final byte[] name;
    private final RoomIdentity label;
    private final EventExecutor loop;
    private final BlockedClientRegistry.Waiter waiter;
    /** First the subscriptions that have reached {@link #position}, then those that are behind it. */
    private final List<RoomSubscription> all = new ArrayList<>(1);

    private int caughtUp;
    private long position;
    private long throttledUntilNanos = System.nanoTime();
    private boolean throttled;
    private boolean awaitsScript;
    private boolean ended;

    /** @throws io.synap.protocol.error.SynapException OVERLOADED when there are too many waiters */
    RoomFanOut(
            RoomFanOutRegistry tails,
            RoomSliceReader reader,
            BlockedClientRegistry waiters,
            Bytes key,
            RoomIdentity label,
            EventExecutor loop) {
        this.tails = tails;
        this.reader = reader;
        this.key = key;
        this.name = key.toArray();
        this.label = label;
        this.loop = loop;
        this.waiter = waiters.add(DataTypeStore.Kind.ROOM, List.of(name), loop, this::woken);
    }

    Bytes key() {
        return key;
    }

    RoomIdentity label() {
        return label;
    }

    RoomSliceReader reader() {
        return reader;
    }

    /** Returns false to remain registered. */
    private boolean woken() {
        long left = throttledUntilNanos - System.nanoTime();
        if (left <= 0) {
            turn();
        } else if (!throttled) {
            throttled = true;
            var _ = loop.schedule(this::throttleEnded, left, TimeUnit.NANOSECONDS);
        }
        return false;
    }

    private void throttleEnded() {
        throttled = false;
        turn();
    }

    private void throttle() {
        long rest = Math.min(THROTTLE_NANOS_MAX, caughtUp * THROTTLE_NANOS_EACH);
        if (rest >= THROTTLE_NANOS_MIN) {
            throttledUntilNanos = System.nanoTime() + rest;
        }
    }

    private void turn() {
        for (int slices = 0; !ended && slices < TURN_SLICES; slices++) {
            int most = caughtUp == 0 ? 0 : RoomSliceReader.SLICE_EVENTS;
            try {
                if (!read(position, most)) {
                    return;
                }
            } catch (SynapException sealed) {
                fallBehind();
                return;
            }
            long awaited = reader.takeAwaited();
            if (most == 0) {
                return;
            }
            throttle();
            deliver(awaited);
            if (!reader.more()) {
                reader.clear();
                return;
            }
        }
        if (!ended) {
            EventLoopTimeSlices.next(loop, this::turn);
        }
    }

    /** Events were sealed before the fan-out has read them. Each subscription waits for them itself, so that none at the end does. */
    private void fallBehind() {
        List<RoomSubscription> behind = List.copyOf(all.subList(0, caughtUp));
        caughtUp = 0;
        behind.forEach(RoomSubscription::resume);
    }

    /**
     * Reads a slice into the reader. Returns false, and ends all subscriptions, if the room is not here any more. It also returns false
     * while a script holds the shard; all subscriptions are resumed after that.
     *
     * @throws SynapException as {@link io.synap.server.core.node.HistoryReader}
     */
    boolean read(long from, int most) {
        try {
            if (reader.read(name, label, from, most)) {
                return true;
            }
            gone();
        } catch (HistoryMissException miss) {
            throw miss;
        } catch (ShardBusyException busy) {
            if (!awaitsScript) {
                awaitsScript = true;
                busy.whenFree(loop, this::afterScript);
            }
        } catch (ShardNotServedException away) {
            end();
            List.copyOf(all).forEach(each -> each.end(away));
        }
        return false;
    }

    private void afterScript() {
        awaitsScript = false;
        turn();
        List.copyOf(all).forEach(RoomSubscription::resume);
    }

    private void deliver(long awaited) {
        position = reader.next();
        // Backwards, because a subscription that leaves or falls behind is exchanged with the last one.
        for (int i = caughtUp - 1; i >= 0; i--) {
            if (i < caughtUp) {
                all.get(i).take(reader, awaited);
            }
        }
    }

    void add(RoomSubscription subscription) {
        subscription.listIndex(all.size());
        all.add(subscription);
    }

    boolean isCaughtUp(RoomSubscription subscription) {
        return subscription.listIndex() < caughtUp;
    }

    /** A subscription that was behind has reached the end of the room. */
    void caughtUp(RoomSubscription subscription) {
        if (caughtUp == 0) {
            position = subscription.next();
        }
        exchange(subscription.listIndex(), caughtUp++);
    }

    /** A subscription that was at the end of the room has no capacity for the next event. */
    void fellBehind(RoomSubscription subscription) {
        exchange(subscription.listIndex(), --caughtUp);
    }

    private void exchange(int left, int right) {
        RoomSubscription one = all.get(left);
        RoomSubscription other = all.get(right);
        all.set(left, other);
        all.set(right, one);
        other.listIndex(left);
        one.listIndex(right);
    }

    void remove(RoomSubscription subscription) {
        if (isCaughtUp(subscription)) {
            fellBehind(subscription);
        }
        exchange(subscription.listIndex(), all.size() - 1);
        all.removeLast();
        if (all.isEmpty()) {
            end();
        }
    }

    /** Ends all subscriptions because the room was deleted. */
    void gone() {
        if (ended) {
            return;
        }
        end();
        long awaited = reader.takeAwaited();
        for (RoomSubscription each : List.copyOf(all)) {
            each.deleted(awaited);
        }
    }

    private void end() {
        if (!ended) {
            ended = true;
            waiter.cancel();
            tails.ended(this);
        }
    }
}
