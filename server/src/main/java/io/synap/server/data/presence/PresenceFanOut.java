package io.synap.server.data.presence;

import io.synap.protocol.oplog.BinaryNameEscaper;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.core.socket.FanOutBudget;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Sends a room's changes to the subscribers of one event loop, and encodes each change once. Confined to that loop,
 * except for {@link #enqueue}.
 *
 * <p>Changes are sent in batches. A slice sends the whole batch to some of the subscribers, with one write for each. If
 * changes arrive faster, some are dropped and all subscribers receive the member count instead.
 */
final class PresenceFanOut {
    /** Maximum number of queued changes. */
    static final int QUEUED_CHANGES_MAX = 16_384;
    /** The size at which a batch takes no further change. */
    private static final int BATCH_BYTES = 32 * 1024;

    /** @param missed whether changes were dropped, so that the member count follows the events */
    private record Batch(
            List<SubscriptionEvent> events,
            boolean missed,
            Iterator<PresenceEventSender> remaining,
            int sendersPerSlice) {}

    private final PresenceService presence;
    private final Bytes name;
    private final String displayName;
    private final Executor loop;
    private final PresenceService.Registration watch;
    private final Set<PresenceEventSender> senders = new LinkedHashSet<>();

    /** Guarded by itself, as are the next two fields. */
    private final ArrayDeque<PresenceChange> queue = new ArrayDeque<>();

    private boolean isDrainScheduled;
    private boolean hasOverflowed;

    PresenceFanOut(PresenceService presence, Bytes name, Executor loop) {
        this.presence = presence;
        this.name = name;
        this.displayName = BinaryNameEscaper.escape(name);
        this.loop = loop;
        this.watch = presence.watch(name, this::enqueue);
    }

    private void enqueue(PresenceChange change) {
        synchronized (queue) {
            if (queue.size() < QUEUED_CHANGES_MAX) {
                queue.add(change);
            } else {
                hasOverflowed = true;
            }
            if (isDrainScheduled) {
                return;
            }
            isDrainScheduled = true;
        }
        loop.execute(this::drain);
    }

    private void drain() {
        List<SubscriptionEvent> events = new ArrayList<>();
        int bytes = 0;
        for (PresenceChange change; bytes < BATCH_BYTES && (change = poll()) != null; ) {
            events.add(new PresenceEvent(displayName, change));
            bytes += events.getLast().json().length;
        }
        sendSlice(new Batch(events, takeOverflow(), List.copyOf(senders).iterator(), FanOutBudget.subscribers(bytes)));
    }

    private @Nullable PresenceChange poll() {
        synchronized (queue) {
            return queue.poll();
        }
    }

    /** Returns true once after an overflow, when all queued changes have been taken. */
    private boolean takeOverflow() {
        synchronized (queue) {
            boolean missed = hasOverflowed && queue.isEmpty();
            hasOverflowed &= !missed;
            return missed;
        }
    }

    private void sendSlice(Batch batch) {
        for (int i = 0; i < batch.sendersPerSlice && batch.remaining.hasNext(); i++) {
            PresenceEventSender sender = batch.remaining.next();
            batch.events.forEach(sender::send);
            sender.endBatch(batch.missed);
        }
        if (batch.remaining.hasNext()) {
            EventLoopTimeSlices.scheduleNext(loop, () -> sendSlice(batch));
            return;
        }
        synchronized (queue) {
            if (senders.isEmpty()) {
                queue.clear();
            }
            isDrainScheduled = !queue.isEmpty();
            if (isDrainScheduled) {
                EventLoopTimeSlices.scheduleNext(loop, this::drain);
            }
        }
    }

    Bytes name() {
        return name;
    }

    void add(PresenceEventSender sender) {
        senders.add(sender);
    }

    /** Removes a subscriber. Returns true if it was the last one, which ends this fan-out. */
    boolean remove(PresenceEventSender sender) {
        senders.remove(sender);
        if (senders.isEmpty()) {
            watch.close();
            return true;
        }
        return false;
    }

    SubscriptionEvent missedEvent() {
        return new PresenceEvent.Missed(displayName, presence.memberCount(name));
    }
}
